// A service on the Serf library. Messages are user events, and each member keeps one value in a tag.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/hashicorp/serf/serf"

	"service/shared"
)

var statuses = map[serf.MemberStatus]string{
	serf.StatusAlive: "alive", serf.StatusLeaving: "left", serf.StatusLeft: "left", serf.StatusFailed: "dead",
}

func main() {
	events := make(chan serf.Event, 1024)
	cluster := shared.Must(serf.Create(configure(events)))
	go join(cluster)
	http.HandleFunc("GET /members", func(w http.ResponseWriter, _ *http.Request) {
		members := map[string]string{}
		for _, member := range cluster.Members() {
			members[member.Name] = statuses[member.Status]
		}
		json.NewEncoder(w).Encode(map[string]any{"members": members})
	})
	serveEvents(cluster, events)
	serveTags(cluster)
	shared.Serve()
	if err := cluster.Leave(); err != nil {
		log.Printf("[WARN] cannot leave: %v", err)
	}
	cluster.Shutdown()
}

func configure(events chan serf.Event) *serf.Config {
	config := serf.DefaultConfig()
	config.NodeName = shared.Name
	config.EventCh = events
	config.ReconnectInterval = shared.Duration("reconnectIntervalMs")
	config.ReapInterval = shared.Duration("reapIntervalMs")
	config.BroadcastTimeout = shared.Duration("broadcastTimeoutMs")
	stored, _ := os.ReadFile("value")
	config.Tags = map[string]string{"value": string(stored)}
	gossip := config.MemberlistConfig
	gossip.BindAddr = shared.Host
	gossip.ProbeInterval = shared.Duration("probeIntervalMs")
	gossip.ProbeTimeout = shared.Duration("probeTimeoutMs")
	gossip.GossipInterval = shared.Duration("gossipIntervalMs")
	gossip.GossipToTheDeadTime = shared.Duration("gossipToTheDeadMs")
	gossip.PushPullInterval = shared.Duration("pushPullIntervalMs")
	gossip.TCPTimeout = shared.Duration("tcpTimeoutMs")
	return config
}

func join(cluster *serf.Serf) {
	for {
		_, err := cluster.Join(shared.Peers, true)
		if err == nil {
			return
		}
		log.Print("[INFO] no peer answers yet")
		time.Sleep(time.Second)
	}
}

func serveEvents(cluster *serf.Serf, events chan serf.Event) {
	var mutex sync.Mutex
	subscribers := map[http.ResponseWriter]bool{}
	go func() {
		for event := range events {
			if message, ok := event.(serf.UserEvent); ok {
				mutex.Lock()
				for w := range subscribers {
					fmt.Fprintf(w, "%s\n", message.Payload)
					w.(http.Flusher).Flush()
				}
				mutex.Unlock()
			}
		}
	}()
	http.HandleFunc("GET /messages", func(w http.ResponseWriter, r *http.Request) {
		mutex.Lock()
		subscribers[w] = true
		w.(http.Flusher).Flush()
		mutex.Unlock()
		<-r.Context().Done()
		mutex.Lock()
		delete(subscribers, w)
		mutex.Unlock()
	})
	http.HandleFunc("POST /messages", func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err == nil {
			err = cluster.UserEvent("message", body, false)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})
}

func serveTags(cluster *serf.Serf) {
	http.HandleFunc("GET /kv/{member}", func(w http.ResponseWriter, r *http.Request) {
		for _, member := range cluster.Members() {
			if member.Name == r.PathValue("member") {
				io.WriteString(w, member.Tags["value"])
			}
		}
	})
	var writing sync.Mutex
	http.HandleFunc("PUT /kv/"+shared.Name, func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		writing.Lock()
		defer writing.Unlock()
		if err == nil {
			err = os.WriteFile("value.new", body, 0o600)
		}
		if err == nil {
			err = os.Rename("value.new", "value")
		}
		if err == nil {
			err = cluster.SetTags(map[string]string{"value": string(body)})
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
}
