package hearsay

import (
	"encoding/json"
	"errors"
	"math/rand"
	"time"
)

// Action is a use of the library's API. A search calls a random subset of the actions, also concurrently and during faults.
type Action struct {
	Name string
	// MaxCount and MaxSize are the largest Count and Size of a call. Leave out what the action does not use.
	MaxCount, MaxSize int
	// Timeout is how long a call may take, whatever the faults. It defaults to 30 s.
	Timeout time.Duration
	// Needs names the flags that a plan with this action switches on.
	Needs []string
	// IsDisruptive means that other calls may fail, and their messages be lost, during this one.
	IsDisruptive bool
	// IsLocal means that a call involves no other member. It must then succeed unless a fault affects processes or their machines.
	IsLocal bool
	// Run must succeed on a healthy cluster, or return Rejected.
	Run func(Call) error
}

// Call has the arguments of one call of an action.
type Call struct {
	// Id is unique in the run.
	Id int
	// Peer is the name of another member, which may be down. In a cluster of one, it is this member.
	Peer string
	// Count is at least 1. Both tend to lie around powers of two and the action's maximum.
	Count, Size int
	// Random is seeded by the plan.
	Random *rand.Rand
}

// Rejected is the error of a call that the library refused as documented, such as one with too large a payload.
type Rejected string

func (r Rejected) Error() string { return string(r) }

const defaultTimeout = 30 * time.Second

var actions = map[string]Action{}

// Declare makes actions available. Declare all at start-up, whatever the options; earlier calls wait until then.
func Declare(declared ...Action) {
	update(func() {
		for _, action := range declared {
			if action.Timeout == 0 {
				action.Timeout = defaultTimeout
			}
			actions[action.Name] = action
		}
	})
}

// HasCalls reports whether the plan calls any action. Otherwise glue can do without watchers and other costly checks.
func HasCalls() bool { return Start(nil).HasCalls }

// describe reports the actions and options that have been declared.
func describe() {
	described := map[string]any{}
	var values json.RawMessage
	update(func() {
		for name, action := range actions {
			described[name] = map[string]any{
				"maxCount": action.MaxCount, "maxSize": action.MaxSize, "timeoutMs": action.Timeout.Milliseconds(),
				"needs": append([]string{}, action.Needs...),
			}
		}
		values = Must(json.Marshal(options))
	})
	Observe(map[string]any{"kind": "api", "actions": described, "options": values})
}

func awaitAction(name string) Action {
	lock.Lock()
	defer lock.Unlock()
	for actions[name].Run == nil {
		changed.Wait()
	}
	return actions[name]
}

func runAction(arguments json.RawMessage) {
	var planned struct {
		Call
		Action string
		Seed   int64
	}
	Check(json.Unmarshal(arguments, &planned))
	action, call := awaitAction(planned.Action), planned.Call
	for _, flag := range action.Needs {
		// Shrinking may have removed it.
		if _, isOn := self.Options[flag]; !isOn {
			return
		}
	}
	call.Random = rand.New(rand.NewSource(planned.Seed))
	Observe(map[string]any{"kind": "call", "call": call.Id, "action": action.Name, "peer": call.Peer, "isDisruptive": action.IsDisruptive, "isLocal": action.IsLocal})
	end := func(outcome, reason string) {
		Observe(map[string]any{"kind": "return", "call": call.Id, "outcome": outcome, "error": truncate(reason)})
	}
	var err error
	withDeadline(action.Timeout, func() { err = action.Run(call) }, func() { end("timeout", "no return within "+action.Timeout.String()) })
	if err == nil {
		end("ok", "")
	} else if errors.As(err, new(Rejected)) {
		end("rejected", err.Error())
	} else {
		end("error", err.Error())
	}
}
