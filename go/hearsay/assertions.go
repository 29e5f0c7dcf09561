package hearsay

import (
	"fmt"
	"strings"
	"sync"
	"time"
)

type assertion struct {
	name  string
	holds bool
}

// reported limits the history to the first pass and the first failure of each assertion in a process.
var reported sync.Map

// Assert checks an invariant that holds whatever the faults. `name` states it, and must be a constant: failures are grouped by it.
func Assert(holds bool, name string, details ...any) {
	if holds && !HasCalls() {
		return
	}
	if _, isReported := reported.LoadOrStore(assertion{name, holds}, true); isReported {
		return
	}
	observation := map[string]any{"kind": "assert", "name": name, "holds": holds}
	if !holds {
		observation["details"] = truncate(strings.TrimSpace(fmt.Sprintln(details...)))
	}
	Observe(observation)
}

// MustReturn makes a call outside an action, and asserts that it returns in time.
func MustReturn(name string, timeout time.Duration, call func()) {
	withDeadline(timeout, call, func() { Assert(false, name+" returns", "it did not within", timeout) })
	Assert(true, name+" returns")
}

// withDeadline counts the timeout in slices, of which a pause of the process uses up only one.
func withDeadline(timeout time.Duration, call, onTimeout func()) {
	const slices = 20
	done := make(chan struct{})
	defer close(done)
	go func() {
		ticker := time.NewTicker(timeout/slices + 1)
		defer ticker.Stop()
		for slice := 0; slice <= slices; slice++ {
			select {
			case <-done:
				return
			case <-ticker.C:
			}
		}
		onTimeout()
	}()
	call()
}

func truncate(text string) string {
	const maxBytes = 300
	return strings.ToValidUTF8(text[:min(len(text), maxBytes)], "")
}
