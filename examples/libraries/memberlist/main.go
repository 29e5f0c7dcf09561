// One member of a cluster of HashiCorp's memberlist, or of Serf, which is built on it. Both run unmodified on hearsay's network.
package main

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"net"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/go-metrics"
	"github.com/hashicorp/memberlist"

	"hearsay.example/sim"
)

var stderr = os.Stderr

// settings mirrors harness/subjects/libraries/memberlist.ts. Times are in ms.
type settings struct {
	Library                string  `json:"library"`
	Profile                string  `json:"profile"`
	ProbeIntervalMs        float64 `json:"probeIntervalMs"`
	ProbeTimeoutMs         float64 `json:"probeTimeoutMs"`
	IndirectProbes         int     `json:"indirectProbes"`
	FallbackProbe          bool    `json:"fallbackProbe"`
	SuspicionMultiplier    int     `json:"suspicionMultiplier"`
	SuspicionMaxMultiplier int     `json:"suspicionMaxMultiplier"`
	RetransmitMultiplier   int     `json:"retransmitMultiplier"`
	GossipIntervalMs       float64 `json:"gossipIntervalMs"`
	GossipNodes            int     `json:"gossipNodes"`
	GossipToTheDeadMs      float64 `json:"gossipToTheDeadMs"`
	PushPullIntervalMs     float64 `json:"pushPullIntervalMs"`
	AwarenessMax           int     `json:"awarenessMax"`
	DeadNodeReclaimMs      float64 `json:"deadNodeReclaimMs"`
	Label                  bool    `json:"label"`
	TcpTimeoutMs           float64 `json:"tcpTimeoutMs"`
	ReconnectIntervalMs    float64 `json:"reconnectIntervalMs"`
	ReconnectTimeoutMs     float64 `json:"reconnectTimeoutMs"`
	TombstoneTimeoutMs     float64 `json:"tombstoneTimeoutMs"`
	JoinRetryMs            float64 `json:"joinRetryMs"`
	Rejoin                 bool    `json:"rejoin"`
}

func ms(value float64) time.Duration { return time.Duration(value * float64(time.Millisecond)) }

func (s settings) config(member sim.Member) *memberlist.Config {
	made := memberlist.DefaultLANConfig()
	made.Name = member.Name
	made.ProbeInterval = ms(s.ProbeIntervalMs)
	made.ProbeTimeout = ms(s.ProbeTimeoutMs)
	made.IndirectChecks = s.IndirectProbes
	made.DisableTcpPings = !s.FallbackProbe
	made.SuspicionMult = s.SuspicionMultiplier
	made.SuspicionMaxTimeoutMult = s.SuspicionMaxMultiplier
	made.RetransmitMult = s.RetransmitMultiplier
	made.GossipInterval = ms(s.GossipIntervalMs)
	made.GossipNodes = s.GossipNodes
	made.GossipToTheDeadTime = ms(s.GossipToTheDeadMs)
	made.PushPullInterval = ms(s.PushPullIntervalMs)
	made.AwarenessMaxMultiplier = s.AwarenessMax
	made.TCPTimeout = ms(s.TcpTimeoutMs)
	made.DeadNodeReclaimTime = ms(s.DeadNodeReclaimMs)
	if s.Label && member.IsForeign {
		made.Label = member.Name
	} else if s.Label {
		made.Label = "hearsay"
	}
	return made
}

// transport implements memberlist's network interface.
type transport struct {
	network *sim.Network
	self    int
	packets chan *memberlist.Packet
}

func newTransport(network *sim.Network, self int) *transport {
	t := &transport{network, self, make(chan *memberlist.Packet)}
	go func() {
		for packet := range network.Packets {
			t.packets <- &memberlist.Packet{Buf: packet.Bytes, From: packet.From, Timestamp: time.Now()}
		}
	}()
	return t
}

func (t *transport) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	return sim.IP(t.self), 7946, nil
}
func (t *transport) PacketCh() <-chan *memberlist.Packet { return t.packets }
func (t *transport) StreamCh() <-chan net.Conn           { return t.network.Connections }
func (t *transport) Shutdown() error                     { return nil }
func (t *transport) WriteTo(bytes []byte, address string) (time.Time, error) {
	return time.Now(), t.network.Send(bytes, address)
}
func (t *transport) DialTimeout(address string, timeout time.Duration) (net.Conn, error) {
	return t.network.Dial(address, timeout)
}

// node is what the two libraries have in common.
type node struct {
	beliefs func() []belief
	join    func(address string) error
	leave   func() error
	// Only Serf has this.
	forceLeave func(name string, prune bool) error
}

// delegate announces a member's current life to its peers, and exchanges the user state.
type delegate struct {
	*userState
	life string
}

func (d delegate) NodeMeta(int) []byte           { return []byte(d.life) }
func (delegate) NotifyMsg([]byte)                {}
func (delegate) GetBroadcasts(_, _ int) [][]byte { return nil }

func startMemberlist(made *memberlist.Config, member sim.Member, state *userState) (*node, error) {
	made.Delegate = delegate{state, fmt.Sprint(member.Life)}
	list, err := memberlist.Create(made)
	if err != nil {
		return nil, err
	}
	return &node{
		beliefs: func() []belief { return beliefsOf(list) },
		join: func(address string) error {
			_, err := list.Join([]string{address})
			return err
		},
		leave: func() error { return list.Leave(time.Second) },
	}, nil
}

func main() {
	network, member := sim.Start()
	var s settings
	if err := json.Unmarshal(member.Settings, &s); err != nil {
		panic(err)
	}
	made := s.config(member)
	made.Transport = newTransport(network, slices.Index(member.Members, member.Name))
	watch := newWatch(member.Name)
	watch.state.onChange = func() {
		// The state is random, and trying to compress it would take seconds in each exchange.
		made.EnableCompression = false
		sim.View(watch.view())
	}
	made.LogOutput = watch
	metrics.NewGlobal(&metrics.Config{FilterDefault: true, TimerGranularity: time.Millisecond}, watch)
	var node *node
	var err error
	if s.Library == "serf" {
		node, err = startSerf(made, member, s, watch)
	} else {
		node, err = startMemberlist(made, member, &watch.state)
	}
	if err != nil {
		panic(err)
	}
	network.OnLeave = func() {
		if err := node.leave(); err != nil {
			fmt.Fprintln(stderr, err)
		}
	}
	network.OnOperation = func(operation sim.Operation) { operate(operation, node, watch) }
	if member.TracksRetention {
		watch.entries = &entryReporter{}
		go watch.lookEvery(time.Second)
	}
	go watch.run(node)
	if s.Rejoin {
		go join(node, network, member, ms(s.JoinRetryMs))
	} else {
		go joinOnce(node, network, ms(s.JoinRetryMs))
	}
	if s.Rejoin && s.Library != "serf" {
		go reconnect(node, watch, ms(s.ReconnectIntervalMs))
	}
	select {}
}

// joinOnce looks up the seeds once, and tries them until one responds. The rest is left to the library.
func joinOnce(node *node, network *sim.Network, every time.Duration) {
	seeds, _ := network.LookUpSeeds()
	for ; len(seeds) > 0; time.Sleep(every) {
		hasJoined := false
		for _, seed := range seeds {
			hasJoined = node.join(sim.Address(seed)) == nil || hasJoined
		}
		if hasJoined {
			return
		}
	}
}

// join keeps looking up the seeds, and contacts those that this member does not know yet.
func join(node *node, network *sim.Network, member sim.Member, every time.Duration) {
	for ; ; time.Sleep(every) {
		seeds, _ := network.LookUpSeeds()
		known := map[string]bool{}
		for _, belief := range node.beliefs() {
			known[belief.Subject] = true
		}
		for _, seed := range seeds {
			if !known[member.Members[seed]] {
				node.join(sim.Address(seed))
			}
		}
	}
}

// reconnect joins one dead member at a time at its last known address, so that the sides of a partition merge. memberlist leaves this to applications.
func reconnect(node *node, watch *watch, every time.Duration) {
	time.Sleep(time.Duration(rand.Int63n(int64(every))))
	for ; ; time.Sleep(every) {
		if failed := watch.failed(); len(failed) > 0 {
			node.join(failed[rand.Intn(len(failed))])
		}
	}
}
