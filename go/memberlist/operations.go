package main

import (
	"encoding/json"
	"slices"
	"time"

	"hearsay.example/hearsay"
)

// operate handles a client's read of the view, an operator step, or the request to preload the state.
func operate(operation hearsay.Operation, node *node, watch *watch) (any, error) {
	var arguments struct {
		Member     string `json:"member"`
		Keys       int    `json:"keys"`
		ValueBytes int    `json:"valueBytes"`
	}
	// A read of the view has no arguments.
	json.Unmarshal(operation.Value, &arguments)
	switch operation.F {
	case "preload":
		return watch.state.preload(arguments.Keys, arguments.ValueBytes), nil
	case "force-leave", "prune":
		return nil, forceLeave(node, arguments.Member, operation.F == "prune")
	default:
		return watch.view(), nil
	}
}

// forceLeave fails unless the step took effect. Serf accepts any name, and erases an entry in the background.
func forceLeave(node *node, name string, prune bool) error {
	isListed := func() bool {
		return slices.ContainsFunc(node.beliefs(), func(held belief) bool { return held.Subject == name })
	}
	wasListed := isListed()
	if err := node.forceLeave(name, prune); err != nil {
		return hearsay.Failed(err.Error())
	}
	if !wasListed {
		return hearsay.Failed("serf does not list " + name)
	}
	for deadline := time.Now().Add(10 * time.Second); prune && isListed(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			return hearsay.Failed("serf still lists " + name)
		}
	}
	return nil
}
