package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/grafana/dskit/kv/memberlist"
	"github.com/grafana/dskit/services"

	"hearsay.example/hearsay"
)

const (
	loopback = "127.0.0.1"
	// Nothing else runs on a simulated host.
	unusedAddress = loopback + ":1"
)

// localFlags would invalidate the ring's claims under faults.
var localFlags = []flagValues{
	{"memberlist.randomize-node-name", []string{"false"}},
	{"memberlist.abort-if-join-fails", []string{"true"}},
	{"memberlist.abort-if-fast-join-fails", []string{"true"}},
	{"memberlist.abort-if-fast-join-fails-min-nodes", []string{"0"}},
	{"memberlist.max-join-backoff", []string{"2s"}},
	{"memberlist.rejoin-interval", []string{"2s"}},
	{"memberlist.stream-timeout", []string{"10s"}},
	{"memberlist.packet-dial-timeout", []string{"500ms"}},
	{"memberlist.max-concurrent-writes", []string{"0", "1"}},
	{"memberlist.acquire-writer-timeout", []string{"10ms", "1s"}},
	{"memberlist.gossip-nodes", []string{"1", "8"}},
	{"memberlist.retransmit-factor", []string{"1", "2"}},
	{"memberlist.received-messages-queue-size", []string{"1", "8"}},
	{"memberlist.processed-messages-queue-size", []string{"1", "8"}},
	{"memberlist.watch-prefix-buffer-size", []string{"1"}},
	{"memberlist.left-ingesters-timeout", []string{"0s"}},
}

// localCluster is a cluster on loopback that lives for one call. It is for uses that would disturb the members' own ring, and shows what a
// stopped store leaves behind.
type localCluster []*member

// localAction runs one cluster at a time, of two to maxStores stores.
func localAction(action hearsay.Action, maxStores int, use func(hearsay.Call, localCluster) error) {
	action.Timeout = 5 * time.Minute
	action.Run = func(call hearsay.Call) error {
		if hasLocalCluster.Swap(true) {
			return hearsay.Rejected("another local cluster is running")
		}
		defer hasLocalCluster.Store(false)
		configs, err := localConfigs(call, 2+call.Random.Intn(maxStores-1))
		if err != nil {
			return err
		}
		// The first store may still be trying to join while the others use it as their seed.
		if oneOf(call, false, true) {
			configs[0].set("memberlist.join", unusedAddress)
			configs[0].set("memberlist.abort-if-fast-join-fails", false)
		}
		var cluster localCluster
		for _, c := range configs {
			for _, seed := range cluster {
				c.set("memberlist.join", fmt.Sprint(loopback, ":", seed.store.GetListeningPort()))
			}
			m := &member{config: c, store: memberlist.NewKV(c.gossip, logger, newResolver(), nil)}
			c.ring.RingConfig.KVStore.MemberlistKV = func() (*memberlist.KV, error) { return m.store, nil }
			defer stop(m.store)
			if err := services.StartAndAwaitRunning(context.Background(), m.store); err != nil {
				return err
			}
			cluster = append(cluster, m)
		}
		return use(call, cluster)
	}
	parts = append(parts, func(*member) { hearsay.Declare(action) })
}

var hasLocalCluster atomic.Bool

// localConfigs gives each store its own random flags.
func localConfigs(call hearsay.Call, count int) (configs []*config, _ error) {
	zones, label := oneOf(call, zoneNames...), strings.Repeat("x", oneOf(call, 0, oneOf(call, labelLengths...)))
	// TLS is rare because each packet has a handshake.
	hasZones, hasTLS := oneOf(call, false, true), count == 2 && call.Random.Intn(8) == 0
	for index := range count {
		c := newConfig()
		c.isLocal = true
		fraction := oneOf(call, 0, 0.25, 0.5, 0.75)
		for _, option := range slices.Concat(safeFlags, localFlags) {
			if call.Random.Float64() < fraction {
				c.set(option.name, oneOf(call, option.values...))
			}
		}
		c.set("ring.store", "memberlist")
		c.set("memberlist.bind-addr", loopback)
		c.set("memberlist.bind-port", 0)
		c.set("memberlist.broadcast-timeout-for-local-updates-on-shutdown", 2*time.Second)
		c.gossip.NodeName, c.gossip.ClusterLabel = fmt.Sprint("local-", index), label
		c.gossip.PushPullInterval, c.gossip.LeaveTimeout = time.Second, time.Second
		c.ring.ID, c.ring.Addr, c.ring.Port = c.gossip.NodeName, loopback, index+1
		if hasZones {
			c.setZone(oneOf(call, zones...), oneOf(call, "", "member", "bridge", "bridge"))
		}
		configs = append(configs, c)
	}
	if hasTLS {
		return configs, enableTLS(call, configs)
	}
	return configs, nil
}

// await returns an error unless something comes to hold at all stores. It is no assertion, since faults of the host affect loopback too.
func (cluster localCluster) await(what string, holds func(*member) bool) error {
	for _, m := range cluster {
		if !eventually(20*time.Second, func() bool { return holds(m) }) {
			return errors.New("a local cluster never had " + what)
		}
	}
	return nil
}
