// A key-value store on HashiCorp Raft. The first member bootstraps the cluster, and the others ask to become voters.
package main

import (
	"log"
	"net/http"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"service/shared"
)

var address = shared.Host + ":7000"

func main() {
	config := configure()
	state := &store{values: snapshot{}}
	logs := shared.Must(raftboltdb.NewBoltStore("raft.db"))
	cache := shared.Must(raft.NewLogCache(512, logs))
	snapshots := shared.Must(raft.NewFileSnapshotStore(".", 2, os.Stderr))
	transport := shared.Must(raft.NewTCPTransport(address, nil, 3, shared.Duration("tcpTimeoutMs"), os.Stderr))
	isNew := !shared.Must(raft.HasExistingState(logs, logs, snapshots))
	node := shared.Must(raft.NewRaft(config, state, cache, logs, snapshots, transport))
	serve(node, state)
	if isNew && os.Getenv("IS_FIRST") == "true" && !changeVoter(http.MethodPut) {
		self := raft.Server{ID: config.LocalID, Address: transport.LocalAddr()}
		shared.Must(node, node.BootstrapCluster(raft.Configuration{Servers: []raft.Server{self}}).Error())
	}
	go join(node)

	isLeaving := shared.Serve() == syscall.SIGINT
	if node.State() == raft.Leader {
		if err := node.LeadershipTransfer().Error(); err != nil {
			log.Printf("[WARN] cannot hand over leadership: %v", err)
		}
	}
	for attempt := 0; isLeaving && attempt < 10 && !changeVoter(http.MethodDelete); attempt++ {
		time.Sleep(200 * time.Millisecond)
	}
	shared.Must(node, node.Shutdown().Error())
}

func configure() *raft.Config {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(shared.Name)
	config.LogLevel = "INFO"
	config.HeartbeatTimeout = shared.Duration("electionTimeoutMs")
	config.ElectionTimeout = config.HeartbeatTimeout
	config.LeaderLeaseTimeout = config.HeartbeatTimeout / 2
	config.SnapshotInterval = shared.Duration("snapshotIntervalMs")
	config.SnapshotThreshold = uint64(shared.Number("snapshotThreshold"))
	config.TrailingLogs = uint64(shared.Number("trailingLogs"))
	return config
}

func voters(node *raft.Raft) map[string]string {
	addresses := map[string]string{}
	if future := node.GetConfiguration(); future.Error() == nil {
		for _, server := range future.Configuration().Servers {
			addresses[string(server.ID)] = string(server.Address)
		}
	}
	return addresses
}

// join also announces a new address.
func join(node *raft.Raft) {
	for voters(node)[shared.Name] != address && !changeVoter(http.MethodPut) {
		time.Sleep(200 * time.Millisecond)
	}
}

// changeVoter asks the peers to add or remove this member, and reports whether one did.
func changeVoter(method string) bool {
	for _, peer := range shared.Peers {
		url := "http://" + peer + ":8080/voters/" + shared.Name
		if response, err := client.Do(shared.Must(http.NewRequest(method, url, strings.NewReader(address)))); err == nil {
			response.Body.Close()
			if response.StatusCode == http.StatusOK {
				return true
			}
		}
	}
	return false
}
