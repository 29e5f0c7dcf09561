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
	}
	list, err := memberlist.Create(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { list.Shutdown() })
	return list
}

// b restarts, and a does a push-pull with it during Create. In the control, b has merged that before it announces itself.
func TestPushPullDuringCreate(t *testing.T) {
	for name, wait := range map[string]time.Duration{"control": time.Second, "failure": 0} {
		t.Run(name, func(t *testing.T) {
			a, b := createAt(t, "a", 0, nil), createAt(t, "b", 0, nil)
			old := *b.LocalNode()
			pushPull := func() {
				if _, err := a.Join([]string{old.Address()}); err != nil {
					t.Fatal(err)
				}
			}
			pushPull()
			b.Shutdown()
			hooks := &startHooks{admitting: make(chan struct{})}
			hooks.onMeta = func() {
				pushPull()
				<-hooks.admitting
				time.Sleep(wait)
			}
			b = createAt(t, "b", old.Port, hooks)
			for range 10 {
				pushPull()
				time.Sleep(time.Second)
			}
			if a.NumMembers() != 2 || b.NumMembers() != 2 {
				t.Errorf("both run; a lists %v, and b lists %v", a.Members(), b.Members())
			}
		})
	}
}
