// A primary-backup store with one shard. Members send their whole state to each other as heartbeats, and redirect
// writes to the primary. The first live member of a majority replaces a dead primary, and a lasting minority shuts
// down. The flag -bug seeds one flaw; ../primary-backup.bugs.testkit.ts describes them.
package main

import (
	"encoding/json"
	"flag"
	"io"
	"log"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	port     = ":8080"
	interval = 250 * time.Millisecond
	timeout  = time.Second
)

var (
	name      = flag.String("name", "", "this member's unique name")
	cluster   = flag.String("cluster", "", "the cluster's name")
	addresses = flag.String("peers", "", "the addresses of all other members, separated by spaces")
	downAfter = flag.Duration("down-after", time.Minute, "how long a member runs without a majority")
	bug       = flag.String("bug", "none", "the seeded flaw")
)

// A Versioned value replaces those with a lower version.
type Versioned struct {
	Version int64
	Value   string
}

func (v Versioned) newer(other Versioned) Versioned {
	if other.Version > v.Version || other.Version == v.Version && other.Value > v.Value {
		return other
	}
	return v
}

type Heartbeat struct {
	Cluster, Name string
	Primary       Versioned
	Keys          map[string]Versioned
}

type Peer struct {
	host    string
	heardAt time.Time
}

var (
	mu           sync.Mutex
	peers        = map[string]Peer{}
	keys         = map[string]Versioned{}
	primary      Versioned
	firstPrimary string
	serves       bool
	majorityAt   time.Time // zero until this member has joined
)

func main() {
	flag.Parse()
	socket, err := net.ListenPacket("udp", port)
	if err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("GET /status", status)
	http.HandleFunc("GET /keys/{key}", read)
	http.HandleFunc("PUT /keys/{key}", write)
	go func() { log.Fatal(http.ListenAndServe(port, nil)) }()
	go listen(socket)
	for range time.Tick(interval) {
		heartbeat := tick()
		for _, host := range hosts() {
			if to, err := net.ResolveUDPAddr("udp", host+port); err == nil {
				socket.WriteTo(heartbeat, to)
			}
		}
	}
}

// hosts returns the configured addresses, and those at which peers have appeared since.
func hosts() []string {
	mu.Lock()
	defer mu.Unlock()
	all := strings.Fields(*addresses)
	for _, peer := range peers {
		all = append(all, peer.host)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func alive() []string {
	names := []string{*name}
	for other, peer := range peers {
		if time.Since(peer.heardAt) <= timeout {
			names = append(names, other)
		}
	}
	slices.Sort(names)
	return names
}

// tick acts on this member's view, and returns its next heartbeat.
func tick() []byte {
	mu.Lock()
	defer mu.Unlock()
	live, size := alive(), len(strings.Fields(*addresses))+1
	hasMajority, hasJoined := 2*len(live) > size, !majorityAt.IsZero()
	serves = hasMajority && (serves || !hasJoined || *bug != "stays-fenced")

	votes := len(live)
	if *bug == "omits-own-vote" {
		votes--
	}
	if 2*votes > size {
		majorityAt = time.Now()
	} else if hasJoined && time.Since(majorityAt) > *downAfter {
		log.Fatal("shutting down: in a minority")
	}

	isSuccessor := live[0] == *name
	if *bug == "elects-dead" {
		for other := range peers {
			isSuccessor = isSuccessor && *name < other
		}
	}
	mayElect := hasMajority || *bug == "elects-alone"
	// The first election waits for all members, so that its outcome does not depend on the order of their starts.
	if primary.Value == "" {
		mayElect = len(live) == size
	}
	if mayElect && isSuccessor && !slices.Contains(live, primary.Value) {
		primary = Versioned{primary.Version + 1, *name}
	}
	heartbeat, _ := json.Marshal(Heartbeat{*cluster, *name, primary, keys})
	return heartbeat
}

func listen(socket net.PacketConn) {
	buffer := make([]byte, 1<<16)
	for {
		n, from, err := socket.ReadFrom(buffer)
		var heartbeat Heartbeat
		if err == nil && json.Unmarshal(buffer[:n], &heartbeat) == nil {
			receive(heartbeat, from.(*net.UDPAddr).IP.String())
		}
	}
}

func receive(heartbeat Heartbeat, host string) {
	if heartbeat.Cluster != *cluster && *bug != "ignores-cluster-name" {
		return
	}
	mu.Lock()
	defer mu.Unlock()
	if peer, isKnown := peers[heartbeat.Name]; *bug == "locks-twice" && isKnown && time.Since(peer.heardAt) > timeout {
		mu.Lock()
	}
	peers[heartbeat.Name] = Peer{host, time.Now()}
	primary = primary.newer(heartbeat.Primary)
	for key, value := range heartbeat.Keys {
		keys[key] = keys[key].newer(value)
	}
	if firstPrimary == "" {
		firstPrimary = primary.Value
	}
}

func status(w http.ResponseWriter, _ *http.Request) {
	mu.Lock()
	defer mu.Unlock()
	view := map[string]string{}
	for other := range peers {
		view[other] = "dead"
	}
	for _, other := range alive() {
		view[other] = "alive"
	}
	json.NewEncoder(w).Encode(map[string]any{"view": view, "primary": primary.Value, "serves": serves})
}

func read(w http.ResponseWriter, r *http.Request) {
	mu.Lock()
	defer mu.Unlock()
	io.WriteString(w, keys[r.PathValue("key")].Value)
}

// write stores the value, or redirects the client to the primary.
func write(w http.ResponseWriter, r *http.Request) {
	value, err := io.ReadAll(r.Body)
	mu.Lock()
	defer mu.Unlock()
	target := primary.Value
	if *bug == "keeps-route" && target != *name {
		target = firstPrimary
	}
	switch {
	case err != nil || !serves || target != *name && peers[target].host == "":
		http.Error(w, "unavailable", http.StatusServiceUnavailable)
	case target == *name:
		keys[r.PathValue("key")] = Versioned{time.Now().UnixNano(), string(value)}
	default:
		http.Error(w, peers[target].host, http.StatusMisdirectedRequest)
	}
}
