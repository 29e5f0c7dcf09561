// One member of a cluster of HashiCorp's memberlist, or of Serf, which is built on it. Both run unmodified, with memberlist's NetTransport.
package main

import (
	"fmt"
	"os"
	"time"

	"github.com/hashicorp/go-metrics"
	"github.com/hashicorp/memberlist"

	"hearsay.example/hearsay"
)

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

func (s settings) config(member hearsay.Member) *memberlist.Config {
	made := memberlist.DefaultLANConfig()
	made.Name = member.Name
	made.AdvertiseAddr = member.Address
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

func startMemberlist(made *memberlist.Config, member hearsay.Member, state *userState) *node {
	made.Delegate = delegate{state, fmt.Sprint(member.Life)}
	list := hearsay.Must(memberlist.Create(made))
	return &node{
		beliefs: func() []belief { return beliefsOf(list) },
		join: func(address string) error {
			_, err := list.Join([]string{address})
			return err
		},
		leave: func() error { return list.Leave(time.Second) },
	}
}

func main() {
	var s settings
	member := hearsay.Start(&s)
	made := s.config(member)
	watch := newWatch(member.Name)
	watch.state.onChange = func() {
		// The state is random, and trying to compress it would take seconds in each exchange.
		made.EnableCompression = false
		hearsay.View(watch.view())
	}
	made.LogOutput = watch
	metrics.NewGlobal(&metrics.Config{FilterDefault: true, TimerGranularity: time.Millisecond}, watch)
	var node *node
	if s.Library == "serf" {
		node = startSerf(made, member, s, watch)
	} else {
		node = startMemberlist(made, member, &watch.state)
	}
	hearsay.OnLeave(func() {
		if err := node.leave(); err != nil {
			fmt.Fprintln(os.Stderr, err)
		}
	})
	hearsay.OnOperation(func(operation hearsay.Operation) (any, error) { return operate(operation, node, watch) })
	if member.TracksRetention {
		watch.entries = &entryReporter{}
		go watch.lookEvery(time.Second)
	}
	go watch.run(node)
	if s.Rejoin {
		go join(node, ms(s.JoinRetryMs))
	} else {
		go joinOnce(node, ms(s.JoinRetryMs))
	}
	if s.Rejoin && s.Library != "serf" {
		go reconnect(node, watch, ms(s.ReconnectIntervalMs))
	}
	select {}
}
