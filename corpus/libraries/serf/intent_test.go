package faults

import (
	"testing"
	"time"

	"github.com/hashicorp/serf/serf"
)

// b leaves, and restarts without seeds. c contacts it, and should list it as alive.
func TestBufferedLeaveIntent(t *testing.T) {
	for name, hasKnownB := range map[string]bool{
		"c joins while b is away":         false,
		"control c joins before b leaves": true,
	} {
		t.Run(name, func(t *testing.T) {
			join := func(member, seed *serf.Serf) {
				if _, err := member.Join([]string{seed.Memberlist().LocalNode().Address()}, false); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Second)
			}
			a, _ := start(t, "a", time.Second)
			b, _ := start(t, "b", time.Second)
			c, _ := start(t, "c", time.Second)
			join(a, b)
			if hasKnownB {
				join(c, a)
			}
			if err := b.Leave(); err != nil {
				t.Fatal(err)
			}
			b.Shutdown()
			join(c, a)

			b, _ = start(t, "b", time.Second)
			// Each join is a push-pull, which should repair any difference.
			for range 3 {
				join(c, b)
				join(c, a)
			}
			if status := statusOf(c, "b"); status != serf.StatusAlive {
				t.Errorf("b runs; a lists it as %v, and c as %v", statusOf(a, "b"), status)
			}
		})
	}
}
