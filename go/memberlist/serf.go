//go:build !noserf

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

// agent is a user of Serf, which reconnects by itself.
type agent struct {
	node
	serf       *serf.Serf
	serfConfig *serf.Config
	// members is the list that follows from the events. It is nil without calls, and with coalescing, which drops a second join.
	members *serfEventView
}

// serfActions has the actions that do not use this member's own instance. Their files add them.
var serfActions []hearsay.Action

func init() { startSerf = startAgent }

func startAgent(inner *memberlist.Config, s settings, watch *watch) *node {
	events := make(chan serf.Event, 64)
	config := serf.DefaultConfig()
	config.NodeName = self.Name
	config.Tags = ownTags()
	config.MemberlistConfig = inner
	config.EventCh = events
	config.LogOutput = inner.LogOutput
	set(config, "Logger", inner.Logger)
	config.ReconnectInterval = ms(s.ReconnectIntervalMs)
	// Stored plans may omit these settings.
	config.ReconnectTimeout = cmp.Or(ms(s.ReconnectTimeoutMs), config.ReconnectTimeout)
	config.TombstoneTimeout = cmp.Or(ms(s.TombstoneTimeoutMs), config.TombstoneTimeout)
	applySerfOptions(config)
	a := &agent{serf: hearsay.Must(serf.Create(config)), serfConfig: config}
	a.node = node{
		list:     a.serf.Memberlist(),
		config:   inner,
		beliefs:  a.readBeliefs,
		joinAll:  func(addresses []string) (int, error) { return a.serf.Join(addresses, true) },
		leave:    a.serf.Leave,
		shutDown: a.serf.Shutdown,
		forceLeave: func(name string, prune bool) error {
			// A running member refutes this within moments, so report the view as soon as it changes.
			go watch.look()
			return removeFailed(a.serf, name, prune)
		},
	}
	if hearsay.HasCalls() && config.CoalescePeriod == 0 {
		a.members = &serfEventView{states: map[string]string{}}
	}
	// Serf shuts itself down if it loses a name conflict, and its agent then exits.
	go func() {
		<-a.serf.ShutdownCh()
		if !isShuttingDown.Load() {
			fmt.Fprintln(os.Stderr, "error: Serf shut itself down after a name conflict")
			os.Exit(1)
		}
	}()
	go func() {
		for event := range events {
			watch.look()
			if hearsay.HasCalls() {
				a.handle(event)
			}
		}
	}()
	hearsay.Declare(slices.Concat(serfActions, a.actions())...)
	return &a.node
}

func ownTags() map[string]string { return map[string]string{"life": fmt.Sprint(self.Life)} }

func (a *agent) readBeliefs() (beliefs []belief) {
	for _, other := range a.serf.Members() {
		life, _ := strconv.Atoi(other.Tags["life"])
		address := fmt.Sprintf("%v:%d", other.Addr, other.Port)
		beliefs = append(beliefs, belief{"status", other.Name, life, serfStatus[other.Status], 0, address})
	}
	slices.SortFunc(beliefs, func(a, b belief) int { return strings.Compare(a.Subject, b.Subject) })
	return beliefs
}

func removeFailed(instance *serf.Serf, name string, prune bool) error {
	if !prune {
		return instance.RemoveFailedNode(name)
	}
	if pruner, canPrune := any(instance).(interface{ RemoveFailedNodePrune(string) error }); canPrune {
		return pruner.RemoveFailedNodePrune(name)
	}
	return hearsay.Rejected("this version of Serf cannot prune")
}
