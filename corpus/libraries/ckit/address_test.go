package faults

import (
	"slices"
	"testing"
	"time"

	"github.com/grafana/ckit/peer"
)

// b restarts at a new address and joins a, which should list it there from then on.
func TestNewAddress(t *testing.T) {
	for name, leaves := range map[string]bool{"b crashes": false, "control b leaves": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			network := &network{}
			a := network.start(t, "a", nil, nil)
			old := network.start(t, "b", []string{a.address}, nil)
			time.Sleep(3 * time.Second)
			if leaves {
				old.Stop()
			}
			network.failed.Store(old.address)
			time.Sleep(3 * time.Second)
			b := network.start(t, "b", []string{a.address}, nil)

			var missing, outdated int
			for range 80 {
				time.Sleep(time.Second)
				peers := a.Peers()
				if index := slices.IndexFunc(peers, func(other peer.Peer) bool { return other.Name == "b" }); index < 0 {
					missing++
				} else if peers[index].Addr != b.address {
					outdated++
				}
			}
			if missing+outdated > 0 {
				t.Errorf("a listed the running b at its old address for %d s, and not at all for %d s", outdated, missing)
			}
		})
	}
}
