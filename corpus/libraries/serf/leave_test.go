// A failure of Serf's graceful leave, with the public API and on loopback only.
// The subtest named "control" passes, and the other fails as long as Serf has the defect.
package faults

import (
	"io"
	"log"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"
)

// A member that was marked failed, and then leaves gracefully, should end as left.
func TestLeaveAfterFailure(t *testing.T) {
	for name, isIntentFirst := range map[string]bool{
		"leave intent arrives before the refutation": true,
		"control refutation arrives first":           false,
	} {
		t.Run(name, func(t *testing.T) {
			a, fromA := start(t, "a", 100*time.Millisecond)
			// b never probes, as if it were paused.
			b, _ := start(t, "b", 0)
			pushPull := func() {
				if _, err := a.Memberlist().Join([]string{b.Memberlist().LocalNode().Address()}); err != nil {
					t.Fatal(err)
				}
			}
			await := func(status serf.MemberStatus) {
				for deadline := time.Now().Add(10 * time.Second); statusOf(a, "b") != status; time.Sleep(5 * time.Millisecond) {
					if time.Now().After(deadline) {
						t.Fatalf("a lists b as %v, and never as %v", statusOf(a, "b"), status)
					}
				}
			}
			pushPull()
			await(serf.StatusAlive)

			fromA.isDown.Store(true)
			await(serf.StatusFailed)
			// b hears that it was marked failed, and refutes that.
			refute := func() {
				fromA.isDown.Store(false)
				pushPull()
				await(serf.StatusAlive)
			}

			if !isIntentFirst {
				refute()
			}
			done := make(chan error)
			go func() { done <- b.Leave() }()
			if isIntentFirst {
				await(serf.StatusLeft)
				refute()
			}
			if err := <-done; err != nil {
				t.Fatal(err)
			}
			if status := statusOf(a, "b"); status != serf.StatusLeft {
				t.Errorf("b has left, and a lists it as %v", status)
			}
		})
	}
}

// A transport sends nothing while it is down.
type transport struct {
	memberlist.Transport
	isDown atomic.Bool
}

func (t *transport) WriteTo(packet []byte, address string) (time.Time, error) {
	if t.isDown.Load() {
		return time.Now(), nil
	}
	return t.Transport.WriteTo(packet, address)
}

func (t *transport) DialTimeout(address string, timeout time.Duration) (net.Conn, error) {
	if t.isDown.Load() {
		return nil, net.ErrClosed
	}
	return t.Transport.DialTimeout(address, timeout)
}

func start(t *testing.T, name string, probeInterval time.Duration) (*serf.Serf, *transport) {
	logger := log.New(io.Discard, "", 0)
	sockets, err := memberlist.NewNetTransport(&memberlist.NetTransportConfig{BindAddrs: []string{"127.0.0.1"}, Logger: logger})
	if err != nil {
		t.Fatal(err)
	}
	config, link := serf.DefaultConfig(), &transport{Transport: sockets}
	config.NodeName, config.Logger = name, logger
	gossip := config.MemberlistConfig
	gossip.Transport, gossip.Logger = link, logger
	gossip.AdvertiseAddr, gossip.AdvertisePort = "127.0.0.1", sockets.GetAutoBindPort()
	gossip.ProbeInterval, gossip.ProbeTimeout = probeInterval, probeInterval/2
	member, err := serf.Create(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { member.Shutdown() })
	return member, link
}

func statusOf(observer *serf.Serf, name string) serf.MemberStatus {
	for _, member := range observer.Members() {
		if member.Name == name {
			return member.Status
		}
	}
	return serf.StatusNone
}
