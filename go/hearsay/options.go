package hearsay

import (
	"encoding/json"
	"fmt"
)

// options has the values of each declared option, apart from the usual one.
var options = map[string]any{}

// Option declares an option, and returns its value in this run, which is the same at all members. A search gives a random subset of the
// options one of their other values. Declare all at start-up. No value may invalidate the protocol's claims or bounds.
func Option[T any](name string, usual T, others ...T) T {
	if len(others) > 0 {
		// Go would encode a slice of bytes as one string.
		values := make([]any, len(others))
		for index, other := range others {
			values[index] = other
		}
		update(func() { options[name] = values })
	}
	planned, isPlanned := Start(nil).Options[name]
	if !isPlanned {
		return usual
	}
	var value T
	if json.Unmarshal(planned, &value) != nil {
		panic(fmt.Sprintf("the plan's option %s is not of type %T: %s", name, usual, planned))
	}
	return value
}

// Flag declares an option that is usually off.
func Flag(name string) bool { return Option(name, false, true) }
