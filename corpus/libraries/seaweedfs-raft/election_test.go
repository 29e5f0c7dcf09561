// A failure of seaweedfs/raft's elections, with the public API and an in-memory transport.
// The subtest named "control" passes, and the other fails as long as the library has the defect.
package faults

import (
	"sync"
	"testing"
	"time"

	"github.com/seaweedfs/raft"
)

// Two connected servers of three should elect a leader, whatever their logs hold.
func TestMajorityElectsLeader(t *testing.T) {
	for name, uncommitted := range map[string]int{
		"old leader has the longer log":          5,
		"control old leader has the shorter log": 0,
	} {
		t.Run(name, func(t *testing.T) {
			network := &network{}
			old, b, c := network.start(t, "a"), network.start(t, "b"), network.start(t, "c")
			if _, err := old.Do(&raft.DefaultJoinCommand{Name: "a"}); err != nil {
				t.Fatal(err)
			}
			if !await(func() bool { return b.CommitIndex() >= 2 && c.CommitIndex() >= 2 }) {
				t.Fatal("the cluster did not form")
			}

			network.isolated.Store("a", true)
			for range uncommitted {
				go old.Do(raft.NOPCommand{})
			}
			before := old.CommitIndex()
			if !await(func() bool { return b.CommitIndex() > before && c.CommitIndex() > before }) {
				t.Fatal("b and c committed nothing in a new term")
			}

			next, follower := b, c
			if c.State() == raft.Leader {
				next, follower = c, b
			}
			network.isolated.Store(next.Name(), true)
			network.isolated.Delete("a")
			before = follower.CommitIndex()
			if !await(func() bool { return old.CommitIndex() > before && follower.CommitIndex() > before }) {
				t.Errorf("no new leader after 20 s: a is %s with %d entries, and %s is %s with %d",
					old.State(), len(old.LogEntries()), follower.Name(), follower.State(), len(follower.LogEntries()))
			}
		})
	}
}

// A network delivers requests between servers that are not isolated. The tests take no snapshots.
type network struct {
	raft.Transporter
	servers, isolated sync.Map
}

func (n *network) start(t *testing.T, name string) raft.Server {
	server, err := raft.NewServer(name, t.TempDir(), n, nil, nil, "")
	if err != nil {
		t.Fatal(err)
	}
	server.SetElectionTimeout(500 * time.Millisecond)
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	for _, peer := range []string{"a", "b", "c"} {
		server.AddPeer(peer, "")
	}
	n.servers.Store(name, server)
	t.Cleanup(func() {
		n.isolated.Store(name, true)
		server.Stop()
	})
	return server
}

func (n *network) reach(from raft.Server, to *raft.Peer) (raft.Server, bool) {
	_, isSenderCut := n.isolated.Load(from.Name())
	_, isReceiverCut := n.isolated.Load(to.Name)
	server, _ := n.servers.Load(to.Name)
	return server.(raft.Server), !isSenderCut && !isReceiverCut
}

func (n *network) SendVoteRequest(from raft.Server, to *raft.Peer, request *raft.RequestVoteRequest) *raft.RequestVoteResponse {
	if server, ok := n.reach(from, to); ok {
		return server.RequestVote(request)
	}
	return nil
}

func (n *network) SendAppendEntriesRequest(from raft.Server, to *raft.Peer, request *raft.AppendEntriesRequest) *raft.AppendEntriesResponse {
	if server, ok := n.reach(from, to); ok {
		return server.AppendEntries(request)
	}
	return nil
}

func await(isDone func() bool) bool {
	for deadline := time.Now().Add(20 * time.Second); !isDone(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}
