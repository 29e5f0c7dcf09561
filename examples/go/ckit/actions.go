package main

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/grafana/ckit"
	"github.com/grafana/ckit/peer"
	"github.com/prometheus/client_golang/prometheus"

	"hearsay.example/hearsay"
)

// Start waits for lookups and for earlier calls of it. ChangeState and CurrentState wait for a broadcast, which needs a peer.
const slowTimeout = 10 * time.Minute

func declareActions(node *ckit.Node, config ckit.Config) {
	hearsay.Declare(
		hearsay.Action{Name: "Start", Timeout: slowTimeout, Run: func(call hearsay.Call) error { return join(node, call) }},
		hearsay.Action{Name: "ChangeState", Timeout: slowTimeout, Run: func(hearsay.Call) error {
			err := node.ChangeState(context.Background(), peer.StateViewer)
			hearsay.Assert(errors.As(err, new(ckit.StateTransitionError)), "no node becomes a viewer again", err)
			return nil
		}},
		hearsay.Action{Name: "Peers", MaxCount: 20, Run: repeated(func(hearsay.Call) { checkPeers(node.Peers(), config) })},
		hearsay.Action{Name: "Metrics", MaxCount: 10, Run: repeated(func(hearsay.Call) { checkMetrics(node) })},
		hearsay.Action{Name: "Observe", MaxCount: 20, Run: repeated(func(hearsay.Call) { observeOnce(node) })},
		hearsay.Action{Name: "Lookup", MaxCount: 20, Run: repeated(func(call hearsay.Call) { checkSharder(node, config.Sharder, call) })},
		hearsay.Action{Name: "SetPeers", MaxCount: 40, MaxSize: 256, Run: shardManyPeers},
		hearsay.Action{Name: "local-cluster", MaxCount: 5, MaxSize: maxNameLength, Timeout: slowTimeout, Run: useLocalCluster},
	)
	if hearsay.HasCalls() {
		go observe(node).check()
	}
}

const pollInterval = 100 * time.Millisecond

// repeated spreads calls over time, so that they overlap with the node's own work.
func repeated(use func(hearsay.Call)) func(hearsay.Call) error {
	return func(call hearsay.Call) error {
		for range call.Count {
			use(call)
			time.Sleep(pollInterval)
		}
		return nil
	}
}

// localTime is how soon the parts of one node agree, even if goroutines are preempted.
const localTime = 5 * time.Second

// eventually counts polls instead of reading the clock, so that a pause of the process does not use up the time.
func eventually(within time.Duration, holds func() bool) bool {
	for range within / pollInterval {
		if holds() {
			return true
		}
		time.Sleep(pollInterval)
	}
	return holds()
}

// join may also get no peers, one twice, the node itself, or a port that is closed.
func join(node *ckit.Node, call hearsay.Call) error {
	address, own := call.Peer+":80", hearsay.Start(nil).Address
	err := node.Start(oneOf(call, nil, []string{address}, []string{address, address}, []string{own + ":80"}, []string{own + ":1", address}))
	if errors.Is(err, ckit.ErrStopped) && isLeaving.Load() {
		return hearsay.Rejected(err.Error())
	}
	return err
}

func checkPeers(peers []peer.Peer, config ckit.Config) {
	var names []string
	for _, other := range peers {
		hearsay.Assert(!slices.Contains(names, other.Name), "peers have distinct names", other)
		hearsay.Assert(other.Self == (other.Name == config.Name), "only the node itself is marked as Self", other)
		names = append(names, other.Name)
		var decoded peer.Peer
		hearsay.Assert(json.Unmarshal(hearsay.Must(json.Marshal(other)), &decoded) == nil && decoded == other, "a peer can be encoded as JSON", other)
	}
}

// gauges returns the sum of each of the node's gauges.
func gauges(node *ckit.Node) map[string]int {
	registry, sums := prometheus.NewPedanticRegistry(), map[string]int{}
	registry.MustRegister(node.Metrics())
	families, err := registry.Gather()
	hearsay.Assert(err == nil, "metrics can be gathered", err)
	for _, family := range families {
		for _, metric := range family.GetMetric() {
			hearsay.Assert(metric.GetGauge().GetValue() >= 0, "no gauge is negative", family.GetName())
			sums[family.GetName()] += int(metric.GetGauge().GetValue())
		}
	}
	return sums
}

func checkMetrics(node *ckit.Node) {
	hearsay.Assert(eventually(localTime, func() bool {
		sums, peers := gauges(node), len(node.Peers())
		return sums["cluster_node_peers"] == peers && sums["cluster_node_gossip_alive_peers"] == peers
	}), "the metrics count the peers")
}
