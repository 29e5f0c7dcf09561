// Failures of dskit's ring on its memberlist store, with the public API and on loopback only.
// In each test the subtests named "control" pass, and the others fail as long as dskit has the defect.
package faults

import (
	"crypto/rand"
	"fmt"
	"testing"
	"time"

	"github.com/grafana/dskit/ring"
)

// An instance that stopped while JOINING should become ACTIVE at its next start.
func TestRestartAfterJoining(t *testing.T) {
	for name, c := range map[string]struct {
		store  string
		stopAs ring.InstanceState
	}{
		"stopped while JOINING":        {"memberlist", ring.JOINING},
		"control stopped while ACTIVE": {"memberlist", ring.ACTIVE},
		"control in-memory store":      {"inmemory", ring.JOINING},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			store, id := startStore(t), rand.Text() // The in-memory store outlives a test.
			// Keeping the entry at shutdown leaves the ring as a crash does.
			flags := []string{"-ring.store=" + c.store, "-ingester.observe-period=3s", "-ingester.unregister-on-shutdown=false"}
			first := startInstance(t, store, id, flags...)
			await(t, "the first start", func() bool { return stateIn(first.KVStore, id) == c.stopAs.String() })
			check(t, stop(first))

			for start := 2; start <= 3; start++ {
				next := startInstance(t, store, id, flags...)
				await(t, "the restart", func() bool { return stateIn(next.KVStore, id) == "ACTIVE" || next.FailureCase() != nil })
				if err := stop(next); err != nil {
					t.Errorf("start %d: %v", start, err)
				}
			}
		})
	}
}

// An instance that is stopped cleanly should unregister, however briefly it ran.
func TestStopWhilePending(t *testing.T) {
	for name, c := range map[string]struct {
		joinAfter string
		stopAs    ring.InstanceState
	}{
		"stopped while it picks tokens":          {"0s", ring.PENDING},
		"control stopped before it picks tokens": {"1h", ring.PENDING},
		"control stopped while ACTIVE":           {"0s", ring.ACTIVE},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			store := startStore(t)
			// The second write waits only if it falls into the same second as the first.
			time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second)))
			instance := startInstance(t, store, "a", "-ingester.join-after="+c.joinAfter)
			await(t, "the start", func() bool { return stateIn(instance.KVStore, "a") == c.stopAs.String() })
			time.Sleep(200 * time.Millisecond)
			err := stop(instance)
			if state := stateIn(instance.KVStore, "a"); state != absent {
				t.Errorf("the stopped instance is still in the ring, as %s: %v", state, err)
			}
		})
	}
}

// An instance that has left should stay out of the ring when a partition heals.
func TestLeaveDuringPartition(t *testing.T) {
	for name, tombstones := range map[string]string{
		"partition outlasts the tombstone":         "2s",
		"control tombstone outlasts the partition": "1h",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			link := &link{}
			timeout := "-memberlist.left-ingesters-timeout=" + tombstones
			near := link.startStore(t, timeout)
			far := link.startStore(t, timeout, fmt.Sprintf("-memberlist.join=127.0.0.1:%d", near.GetListeningPort()))
			a, b, leaver := startInstance(t, near, "a"), startInstance(t, far, "b"), startInstance(t, near, "leaver")
			await(t, "gossip", func() bool { return stateIn(b.KVStore, "leaver") == "ACTIVE" })

			link.isDown.Store(true)
			check(t, stop(leaver))
			time.Sleep(6 * time.Second)
			if here, there := stateIn(a.KVStore, "leaver"), stateIn(b.KVStore, "leaver"); here != absent || there != "ACTIVE" {
				t.Fatalf("the partition had no effect: the leaver is %s on its side and %s on the other", here, there)
			}
			link.isDown.Store(false)

			await(t, "agreement", func() bool { return stateIn(a.KVStore, "leaver") == stateIn(b.KVStore, "leaver") })
			time.Sleep(3 * time.Second)
			if state := stateIn(a.KVStore, "leaver"); state != absent {
				t.Errorf("the instance that left is in both rings again, as %s", state)
			}
		})
	}
}

// After one heartbeat from a clock that was ahead, an instance that has shut down should not count as healthy.
func TestClockWasAhead(t *testing.T) {
	for name, ahead := range map[string]time.Duration{
		"by an hour":          time.Hour,
		"control by a second": time.Second,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			own := startStore(t)
			other := startStore(t, fmt.Sprintf("-memberlist.join=127.0.0.1:%d", own.GetListeningPort()))
			a, b := startInstance(t, own, "a"), startInstance(t, other, "b")
			await(t, "gossip", func() bool { return stateIn(b.KVStore, "a") == "ACTIVE" })

			heartbeatAhead(t, a, ahead)
			check(t, stop(a))

			const heartbeatTimeout = 4 * time.Second
			time.Sleep(2 * heartbeatTimeout)
			if entry, ok := entryIn(b.KVStore, "a"); ok && entry.IsHealthy(ring.Write, heartbeatTimeout, time.Now()) {
				t.Errorf("two heartbeat timeouts after its clean shutdown, the instance is %s and healthy", entry.State)
			}
		})
	}
}

// After one heartbeat from a clock that was ahead, an instance should be able to restart at another address.
func TestRestartAfterClockWasAhead(t *testing.T) {
	for name, ahead := range map[string]time.Duration{
		"by an hour":          time.Hour,
		"control by a second": time.Second,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			own := startStore(t)
			other := startStore(t, fmt.Sprintf("-memberlist.join=127.0.0.1:%d", own.GetListeningPort()))
			first := startInstance(t, own, "a")
			await(t, "the first start", func() bool { return stateIn(first.KVStore, "a") == "ACTIVE" })
			heartbeatAhead(t, first, ahead)
			check(t, stop(first))

			// A new process gets its ring from the others.
			next := startInstance(t, other, "a", "-ingester.lifecycler.port=1")
			await(t, "the restart", func() bool {
				entry, _ := entryIn(next.KVStore, "a")
				return entry.Addr == next.Addr || next.FailureCase() != nil
			})
			check(t, next.FailureCase())
		})
	}
}

// A test cannot set the clock, so this writes the heartbeat that such a clock would cause, and waits for gossip.
func heartbeatAhead(t *testing.T, instance *ring.Lifecycler, ahead time.Duration) {
	check(t, instance.KVStore.CAS(t.Context(), ringKey, func(in any) (any, bool, error) {
		desc := in.(*ring.Desc)
		entry := desc.Ingesters[instance.ID]
		entry.Timestamp = time.Now().Add(ahead).Unix()
		desc.Ingesters[instance.ID] = entry
		return desc, true, nil
	}))
	time.Sleep(2 * time.Second)
}
