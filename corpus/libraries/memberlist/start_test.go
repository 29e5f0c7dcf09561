package faults

import (
	"io"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
)

// startHooks runs onMeta inside Create, and is slow to admit the first alive message about b.
type startHooks struct {
	memberlist.Delegate
	onMeta    func()
	admitting chan struct{}
	once      sync.Once
	events    chan memberlist.NodeEvent
}

func (h *startHooks) NodeMeta(int) []byte {
	h.onMeta()
	return nil
}

func (h *startHooks) NotifyAlive(node *memberlist.Node) error {
	if node.Name == "b" {
		h.once.Do(func() {
			close(h.admitting)
			time.Sleep(200 * time.Millisecond)
		})
	}
	return nil
}

func (*startHooks) GetBroadcasts(int, int) [][]byte { return nil }
func (*startHooks) LocalState(bool) []byte          { return nil }

func createAt(t *testing.T, name string, port uint16, hooks *startHooks) *memberlist.Memberlist {
	config := memberlist.DefaultLANConfig()
	config.Name, config.BindAddr, config.BindPort, config.LogOutput = name, "127.0.0.1", int(port), io.Discard
	if hooks != nil {
		config.Delegate, config.Alive = hooks, hooks
		config.Events = &memberlist.ChannelEventDelegate{Ch: hooks.events}
	}
	list, err := memberlist.Create(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { list.Shutdown() })
	return list
}

func pushPull(t *testing.T, from *memberlist.Memberlist, address string) {
	if _, err := from.Join([]string{address}); err != nil {
		t.Fatal(err)
	}
}

// restart restarts b. If isContacted, a does a push-pull with it during Create, which continues after the wait.
func restart(t *testing.T, isContacted bool, wait time.Duration) (a, b *memberlist.Memberlist, events chan memberlist.NodeEvent) {
	a, b = createAt(t, "a", 0, nil), createAt(t, "b", 0, nil)
	old := *b.LocalNode()
	pushPull(t, a, old.Address())
	b.Shutdown()
	hooks := &startHooks{admitting: make(chan struct{}), events: make(chan memberlist.NodeEvent, 100)}
	hooks.onMeta = func() {
		if isContacted {
			pushPull(t, a, old.Address())
			<-hooks.admitting
			time.Sleep(wait)
		}
	}
	return a, createAt(t, "b", old.Port, hooks), hooks.events
}

func TestPushPullDuringCreate(t *testing.T) {
	withControl(t, func(t *testing.T, isControl bool) {
		a, b, _ := restart(t, !isControl, 0)
		address := b.LocalNode().Address()
		for range 10 {
			pushPull(t, a, address)
			time.Sleep(time.Second)
		}
		if a.NumMembers() != 2 || b.NumMembers() != 2 {
			t.Errorf("both run; a lists %v, and b lists %v", a.Members(), b.Members())
		}
	})
}

func TestOwnJoinDuringCreate(t *testing.T) {
	withControl(t, func(t *testing.T, isControl bool) {
		a, b, events := restart(t, !isControl, time.Second)
		pushPull(t, b, a.LocalNode().Address())
		joins := 0
		for len(events) > 0 {
			if event := <-events; event.Event == memberlist.NodeJoin && event.Node.Name == "b" {
				joins++
			}
		}
		if joins != 1 {
			t.Errorf("b was notified of its own join %d times", joins)
		}
	})
}
