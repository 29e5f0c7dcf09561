package faults

import (
	"fmt"
	"io"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
)

type named string

func (n named) Name() string                                { return string(n) }
func (n named) Message() []byte                             { return []byte(n) }
func (n named) Invalidates(other memberlist.Broadcast) bool { return other == n }
func (named) Finished()                                     {}

func queueOf(names ...named) *memberlist.TransmitLimitedQueue {
	queue := &memberlist.TransmitLimitedQueue{RetransmitMult: 1, NumNodes: func() int { return 2 }}
	for _, name := range names {
		queue.QueueBroadcast(name)
	}
	return queue
}

// withControl runs the steps without the trigger, and with it.
func withControl(t *testing.T, steps func(t *testing.T, isControl bool)) {
	for _, name := range []string{"control", "failure"} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if thrown := recover(); thrown != nil {
					t.Error("panic:", thrown)
				}
			}()
			steps(t, name == "control")
		})
	}
}

func TestQueueKeepsBroadcasts(t *testing.T) {
	withControl(t, func(t *testing.T, isControl bool) {
		queue := queueOf("a", "a", "b", "c")
		if isControl {
			queue = queueOf("a", "b", "a", "c")
		}
		if got := queue.GetBroadcasts(0, 100); len(got) != 3 {
			t.Errorf("got %s, expected a, b and c", got)
		}
	})
}

func TestPruneUnusedQueue(t *testing.T) {
	withControl(t, func(_ *testing.T, isControl bool) {
		queue := queueOf()
		if isControl {
			queue = queueOf("a")
		}
		queue.Prune(10)
	})
}

type delegate struct {
	*memberlist.TransmitLimitedQueue
	received atomic.Int32
}

func (d *delegate) NotifyMsg([]byte)            { d.received.Add(1) }
func (*delegate) NodeMeta(int) []byte           { return nil }
func (*delegate) LocalState(bool) []byte        { return nil }
func (*delegate) MergeRemoteState([]byte, bool) {}

func start(t *testing.T, name string) (*memberlist.Memberlist, *delegate) {
	own, config := &delegate{TransmitLimitedQueue: queueOf()}, memberlist.DefaultLANConfig()
	config.Name, config.BindAddr, config.BindPort, config.LogOutput, config.Delegate = name, "127.0.0.1", 0, io.Discard, own
	config.UDPBufferSize, config.GossipInterval, config.GossipToTheDeadTime = 4096, 0, time.Second
	list, err := memberlist.Create(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { list.Shutdown() })
	return list, own
}

func TestProbeCarriesBroadcasts(t *testing.T) {
	withControl(t, func(t *testing.T, isControl bool) {
		count := int32(300)
		if isControl {
			count = 200
		}
		a, sender := start(t, "a")
		b, recipient := start(t, "b")
		for index := range count {
			sender.QueueBroadcast(named(fmt.Sprint(index)))
		}
		if _, err := a.Join([]string{b.LocalNode().Address()}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Second)
		if got := recipient.received.Load(); got != count {
			t.Errorf("%d of %d broadcasts arrived", got, count)
		}
	})
}

func TestLocalNodeAfterLeave(t *testing.T) {
	withControl(t, func(t *testing.T, isControl bool) {
		list, _ := start(t, "a")
		list.Leave(time.Second)
		if !isControl {
			time.Sleep(4 * time.Second)
		}
		t.Log(list.LocalNode().Name)
	})
}
