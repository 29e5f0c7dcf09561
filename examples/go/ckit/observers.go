package main

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/grafana/ckit"
	"github.com/grafana/ckit/peer"

	"hearsay.example/hearsay"
)

// observers has what two observers of a node have last heard.
type observers struct {
	node              *ckit.Node
	lock              sync.Mutex
	all, participants []peer.Peer
}

// observe must be called before the node starts.
func observe(node *ckit.Node) *observers {
	o := &observers{node: node}
	node.Observe(ckit.FuncObserver(func(peers []peer.Peer) bool {
		// Observers may call the node, and may be slow.
		node.Peers()
		time.Sleep(10 * time.Millisecond)
		o.lock.Lock()
		defer o.lock.Unlock()
		hearsay.Assert(!slices.Equal(peers, o.all), "an observer hears only of changes")
		o.all = slices.Clone(peers)
		return true
	}))
	node.Observe(ckit.ParticipantObserver(ckit.FuncObserver(func(peers []peer.Peer) bool {
		o.lock.Lock()
		defer o.lock.Unlock()
		participants := inState(peers, peer.StateParticipant)
		hearsay.Assert(slices.Equal(peers, o.all), "observers get all peers, in the order of their registration")
		hearsay.Assert(!slices.Equal(participants, o.participants), "ParticipantObserver hears only of changed participants")
		o.participants = participants
		return true
	})))
	return o
}

func (o *observers) areCurrent() bool {
	peers := o.node.Peers()
	o.lock.Lock()
	defer o.lock.Unlock()
	return slices.Equal(o.all, peers) && slices.Equal(o.participants, inState(peers, peer.StateParticipant))
}

func (o *observers) check() {
	for range time.Tick(time.Second) {
		hearsay.Assert(eventually(localTime, o.areCurrent) || isLeaving.Load(), "observers hear of what Peers returns")
	}
}

func observeOnce(node *ckit.Node) {
	var hasEnded atomic.Bool
	node.Observe(ckit.FuncObserver(func([]peer.Peer) bool {
		hearsay.Assert(!hasEnded.Swap(true), "an observer that returns false is removed")
		return false
	}))
}

func inState(peers []peer.Peer, states ...peer.State) []peer.Peer {
	return slices.DeleteFunc(slices.Clone(peers), func(other peer.Peer) bool { return !slices.Contains(states, other.State) })
}
