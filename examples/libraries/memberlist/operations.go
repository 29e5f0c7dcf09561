package main

import (
	"encoding/json"
	"slices"
	"time"

	"hearsay.example/sim"
)

// operate handles a client's read of the view, an operator step, or the request to preload the state.
func operate(operation sim.Operation, node *node, watch *watch) {
	var arguments struct {
		Member     string `json:"member"`
		Keys       int    `json:"keys"`
		ValueBytes int    `json:"valueBytes"`
	}
	// A read of the view has no arguments.
	json.Unmarshal(operation.Value, &arguments)
	switch operation.F {
	case "preload":
		sim.Reply(operation.Id, watch.state.preload(arguments.Keys, arguments.ValueBytes))
	case "force-leave", "prune":
		if problem := forceLeave(node, arguments.Member, operation.F == "prune"); problem != "" {
			sim.Refuse(operation.Id, problem)
		} else {
			sim.Reply(operation.Id, nil)
		}
	default:
		sim.Reply(operation.Id, watch.view())
	}
}

// forceLeave returns why the step did not take effect, or nothing. Serf accepts any name, and erases an entry in the background.
func forceLeave(node *node, name string, prune bool) string {
	isListed := func() bool {
		return slices.ContainsFunc(node.beliefs(), func(held belief) bool { return held.Subject == name })
	}
	wasListed := isListed()
	if err := node.forceLeave(name, prune); err != nil {
		return err.Error()
	}
	if !wasListed {
		return "serf does not list " + name
	}
	for deadline := time.Now().Add(10 * time.Second); prune && isListed(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			return "serf still lists " + name
		}
	}
	return ""
}
