package main

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"

	"hearsay.example/hearsay"
)

var serfStatus = map[serf.MemberStatus]string{
	serf.StatusAlive: "alive", serf.StatusLeaving: "left", serf.StatusLeft: "left", serf.StatusFailed: "dead",
}

// startSerf runs Serf over memberlist. It reconnects by itself.
func startSerf(made *memberlist.Config, member hearsay.Member, s settings, watch *watch) *node {
	events := make(chan serf.Event, 64)
	config := serf.DefaultConfig()
	config.NodeName = member.Name
	config.Tags = map[string]string{"life": fmt.Sprint(member.Life)}
	config.MemberlistConfig = made
	config.EventCh = events
	config.LogOutput = watch
	config.ReconnectInterval = ms(s.ReconnectIntervalMs)
	// Stored plans may omit these settings.
	config.ReconnectTimeout = cmp.Or(ms(s.ReconnectTimeoutMs), config.ReconnectTimeout)
	config.TombstoneTimeout = cmp.Or(ms(s.TombstoneTimeoutMs), config.TombstoneTimeout)
	agent := hearsay.Must(serf.Create(config))
	// Serf shuts itself down if it loses a name conflict, and its agent then exits.
	go func() {
		<-agent.ShutdownCh()
		fmt.Fprintln(os.Stderr, "error: Serf shut itself down after a name conflict")
		os.Exit(1)
	}()
	go func() {
		for range events {
			watch.look()
		}
	}()
	return &node{
		beliefs: func() []belief {
			var beliefs []belief
			for _, other := range agent.Members() {
				life, _ := strconv.Atoi(other.Tags["life"])
				address := fmt.Sprintf("%v:%d", other.Addr, other.Port)
				beliefs = append(beliefs, belief{"status", other.Name, life, serfStatus[other.Status], 0, address})
			}
			slices.SortFunc(beliefs, func(a, b belief) int { return strings.Compare(a.Subject, b.Subject) })
			return beliefs
		},
		join: func(address string) error {
			_, err := agent.Join([]string{address}, true)
			return err
		},
		leave: agent.Leave,
		forceLeave: func(name string, prune bool) error {
			// A running member refutes this within moments, so report the view as soon as it changes.
			go watch.look()
			if prune {
				return agent.RemoveFailedNodePrune(name)
			}
			return agent.RemoveFailedNode(name)
		},
	}
}
