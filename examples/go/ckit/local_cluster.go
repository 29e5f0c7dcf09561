package main

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/grafana/ckit"
	"github.com/grafana/ckit/peer"

	"hearsay.example/hearsay"
)

const (
	// maxNameLength gives a few nodes the state of thousands. memberlist gossips up to two names in a message of at most 64 KiB.
	maxNameLength = 30_000
	// spreadTime allows for several full state exchanges, and for a leave that must be detected as a failure.
	spreadTime = 3 * time.Minute
)

// enableTLS is replaced if this version of ckit supports TLS.
var enableTLS = func(hearsay.Call, *ckit.Config) *tls.Config { return nil }

// localCluster is for uses that would invalidate the claims about the members' own cluster, and shows what a stopped node leaves behind.
type localCluster []*localNode

// useLocalCluster takes nodes through their states, and restarts one.
func useLocalCluster(call hearsay.Call) error {
	common := ckit.Config{AdvertiseAddr: "127.0.0.1:0", Label: fmt.Sprint("local-", call.Id)}
	var tlsConfig *tls.Config
	if call.Random.Intn(4) == 0 {
		tlsConfig = enableTLS(call, &common)
	}
	var cluster localCluster
	defer func() {
		for _, node := range cluster {
			node.close()
		}
	}()
	add := func(config ckit.Config) error {
		config.Sharder = newSharder(oneOf(call, sharders...))
		node, err := newLocalNode(config, tlsConfig)
		if err != nil {
			return err
		}
		seeds := cluster.addresses()
		cluster = append(cluster, node)
		switch oneOf(call, "viewer", "early", "late", "late") {
		case "early":
			return errors.Join(node.change(peer.StateParticipant), node.Start(seeds))
		case "late":
			return errors.Join(node.Start(seeds), node.change(peer.StateParticipant))
		}
		return node.Start(seeds)
	}
	for index := range max(call.Count, 2) {
		common.Name = string(call.Payload(index))
		if err := add(common); err != nil {
			return err
		}
	}
	if err := cmp.Or(cluster.await(call, "the joins"), cluster.checkLabel(common, tlsConfig)); err != nil {
		return err
	}
	first := cluster[0]
	if first.CurrentState() == peer.StateParticipant && oneOf(call, false, true) {
		if err := cmp.Or(first.change(peer.StateTerminating), cluster.await(call, "a change to terminating")); err != nil {
			return err
		}
	}
	cluster = cluster[1:]
	first.close()
	hearsay.Assert(first.Stop() == nil, "a node can be stopped twice")
	if err := cmp.Or(cluster.await(call, "a leave"), add(first.config)); err != nil {
		return err
	}
	return cluster.await(call, "a restart")
}

func (cluster localCluster) addresses() (addresses []string) {
	for _, node := range cluster {
		addresses = append(addresses, node.config.AdvertiseAddr)
	}
	return addresses
}

// await returns an error unless all nodes come to list each other. It is no assertion, since faults of the host affect loopback too.
func (cluster localCluster) await(call hearsay.Call, event string) error {
	for _, node := range cluster {
		isRight := eventually(spreadTime, func() bool {
			peers := node.Peers()
			return len(peers) == len(cluster) && node.observers.areCurrent() && !slices.ContainsFunc(cluster, func(other *localNode) bool {
				return !slices.Contains(peers, peer.Peer{Name: other.config.Name, Addr: other.config.AdvertiseAddr, Self: other == node, State: other.CurrentState()})
			})
		})
		if !isRight {
			return errors.New("a local cluster did not converge after " + event)
		}
		checkSharder(node.Node, node.config.Sharder, call)
	}
	return nil
}

func (cluster localCluster) checkLabel(config ckit.Config, tlsConfig *tls.Config) error {
	config.Name, config.Label = "stranger", "another"
	stranger, err := newLocalNode(config, tlsConfig)
	if err == nil {
		defer stranger.close()
		hearsay.Assert(stranger.Start(cluster[:1].addresses()) != nil, "a node with another label cannot join")
	}
	return err
}
