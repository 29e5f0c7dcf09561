// Package hearsay connects a Go service in the simulator to the checkers: it reports what the member believes, and receives client
// operations. The service itself uses package net as usual.
package hearsay

import (
	"encoding/json"
	"errors"
	"os"
	"sync"
)

// Member describes this process. Every member's name is also its host name. The name "members" resolves to all of them, and "seeds" to
// those to join through.
type Member struct {
	Name    string
	Address string
	// Life starts at 1, and increases with each restart without state.
	Life int
	// Place is the member's index in Members.
	Place int
	// Members has the names of all members of the plan, including those that are added later.
	Members []string
	// Seeds are the names of the members to join through. A discovery fault can make them wrong.
	Seeds []string
	// IsBack is set if the working directory has the files of an earlier process.
	IsBack bool
	// IsForeign is set if this is the only member of a second cluster.
	IsForeign bool
	// TracksRetention is set if the run checks for ghosts. Then report `entry` or `forget` observations, as Watch does.
	TracksRetention bool
	Settings        json.RawMessage
	// Read these with Option and HasCalls.
	Options  map[string]json.RawMessage
	HasCalls bool
}

// Operation is a client's request. `hearsay list WORKLOAD` shows F and Value.
type Operation struct {
	Id    int
	F     string
	Value json.RawMessage
}

// Failed is the error of an operation that certainly had no effect. Any other error leaves its outcome indeterminate.
type Failed string

func (f Failed) Error() string { return string(f) }

// Mismatch is the error of a compare-and-set that found another value. Unlike other failures, it does not count as an outage.
const Mismatch = Failed("the key held another value")

// CONTROL_FD in extensions/go/services/descriptors.ts. It carries JSON lines in both directions.
const controlFD = 1 << 20

var (
	start   sync.Once
	self    Member
	control *os.File

	lock        sync.Mutex
	changed     = sync.NewCond(&lock)
	onOperation func(Operation) (any, error)
	onLeave     func()
	// watched is the latest view of Watch.
	watched any
)

// Start returns this member, and decodes the protocol's settings into `settings` unless it is nil.
func Start(settings any) Member {
	start.Do(func() {
		if json.Unmarshal([]byte(os.Getenv("HEARSAY_MEMBER")), &self) != nil {
			panic("this program has hearsay's glue, and runs only in its simulator")
		}
		control = os.NewFile(controlFD, "hearsay")
		go listen()
	})
	if settings != nil {
		Check(json.Unmarshal(self.Settings, settings))
	}
	return self
}

func tell(message map[string]any) {
	Start(nil)
	Must(control.Write(append(Must(json.Marshal(message)), '\n')))
}

func listen() {
	for requests := json.NewDecoder(control); ; {
		var request struct{ Operation *Operation }
		Check(requests.Decode(&request))
		switch operation := request.Operation; {
		case operation == nil:
			go func() {
				onLeave()
				tell(map[string]any{"hasLeft": true})
			}()
		case operation.F == "describe-api":
			go describe()
		case operation.F == "call-api":
			go runAction(operation.Value)
		default:
			go operate(*operation)
		}
	}
}

// operate waits until the program can handle the operation. Watch responds to `members`.
func operate(operation Operation) {
	lock.Lock()
	for onOperation == nil && (operation.F != "members" || watched == nil) {
		changed.Wait()
	}
	handle, value := onOperation, watched
	lock.Unlock()
	var err error
	if operation.F != "members" || value == nil {
		value, err = handle(operation)
	}
	outcome := map[string]any{"type": "ok", "value": value}
	if errors.Is(err, Mismatch) {
		outcome = map[string]any{"type": "fail", "error": err.Error(), "nothingToDo": true}
	} else if errors.As(err, new(Failed)) {
		outcome = map[string]any{"type": "fail", "error": err.Error()}
	} else if err != nil {
		outcome = map[string]any{"type": "info", "error": err.Error()}
	}
	tell(map[string]any{"reply": operation.Id, "outcome": outcome})
}

func update(change func()) {
	Start(nil)
	lock.Lock()
	defer lock.Unlock()
	change()
	changed.Broadcast()
}

// OnOperation sets the handler of client operations and operator steps. Each runs in a goroutine of its own.
func OnOperation(handle func(Operation) (any, error)) { update(func() { onOperation = handle }) }

// OnLeave sets what the member does before SIGTERM if it will not return with its state. `leave` must return, and not exit.
func OnLeave(leave func()) {
	update(func() { onLeave = leave })
	tell(map[string]any{"canLeave": true})
}

// Observe records an event in the history: a `kind` and its fields, as in docs/reference/files.md.
func Observe(observation any) { tell(map[string]any{"observe": observation}) }

// View reports the member's current view. Converged members have equal views.
func View(view any) { tell(map[string]any{"view": view}) }

// Check crashes the member if there is an error.
func Check(err error) {
	if err != nil {
		panic(err)
	}
}

// Must returns the value, or crashes the member if there is an error.
func Must[T any](value T, err error) T {
	Check(err)
	return value
}
