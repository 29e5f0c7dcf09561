package main

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/grafana/ckit"
	"github.com/grafana/ckit/peer"
	"github.com/grafana/ckit/shard"

	"hearsay.example/hearsay"
)

var sharders = []string{"ring", "small-ring", "rendezvous", "multiprobe"}

func newSharder(kind string) shard.Sharder {
	switch kind {
	case "ring":
		return shard.Ring(512)
	case "small-ring":
		return shard.Ring(1)
	case "rendezvous":
		return shard.Rendezvous()
	case "multiprobe":
		return shard.Multiprobe()
	}
	return nil
}

func checkSharder(node *ckit.Node, sharder shard.Sharder, call hearsay.Call) {
	if sharder != nil {
		key := shard.Key(call.Random.Uint64())
		hearsay.Assert(eventually(localTime, func() bool { return shards(sharder, node.Peers(), key) }), "a node's sharder has its peers")
	}
}

// shards reports whether exactly the eligible ones of the sorted peers can own a key.
func shards(sharder shard.Sharder, peers []peer.Peer, key shard.Key) bool {
	readable := inState(peers, peer.StateParticipant, peer.StateTerminating)
	for op, eligible := range map[shard.Op][]peer.Peer{shard.OpRead: readable, shard.OpReadWrite: inState(peers, peer.StateParticipant)} {
		owners, err := sharder.Lookup(key, len(eligible), op)
		_, tooFew := sharder.Lookup(key, len(eligible)+1, op)
		slices.SortFunc(owners, func(a, b peer.Peer) int { return cmp.Compare(a.Name, b.Name) })
		if err != nil || tooFew == nil || !slices.Equal(owners, eligible) {
			return false
		}
	}
	return slices.Equal(sharder.Peers(), readable)
}

// shardManyPeers compares a sharder with one that lacks a peer, and gets the others in another order.
func shardManyPeers(call hearsay.Call) error {
	var peers []peer.Peer
	for index := range call.Count {
		peers = append(peers, peer.Peer{Name: fmt.Sprintf("peer-%03d", index), State: oneOf(call, peer.AllStates[:]...)})
	}
	kind, others := oneOf(call, sharders...), slices.Clone(peers[1:])
	slices.Reverse(others)
	whole, reduced, builder := newSharder(kind), newSharder(kind), shard.NewKeyBuilder()
	whole.SetPeers(peers)
	reduced.SetPeers(others)
	keys := []shard.Key{0, math.MaxUint64}
	for index := range 16 {
		builder.Reset()
		builder.Write(call.Payload(index))
		hearsay.Assert(builder.Key() == shard.StringKey(string(call.Payload(index))), "KeyBuilder and StringKey agree")
		keys = append(keys, builder.Key())
	}
	for _, key := range keys {
		hearsay.Assert(shards(whole, peers, key), "exactly the eligible peers own keys", kind)
		if before, err := whole.Lookup(key, 1, shard.OpRead); err == nil && before[0] != peers[0] {
			after, _ := reduced.Lookup(key, 1, shard.OpRead)
			hearsay.Assert(slices.Equal(before, after), "only the keys of a removed peer move", kind)
		}
	}
	return nil
}
