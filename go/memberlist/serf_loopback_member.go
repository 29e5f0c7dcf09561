//go:build !noserf

package main

import (
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"
)

// serfMember is a Serf in a loopback cluster. It echoes the queries named "echo".
type serfMember struct {
	*serf.Serf
	node   *memberlist.Node
	config *serf.Config
	events journal[serf.Event]
}

func (l *loopback) serfConfig(name string, own ...fields) *serf.Config {
	config := serf.DefaultConfig()
	config.NodeName, config.Tags, config.LogOutput = name, map[string]string{"role": name}, io.Discard
	config.ReapInterval, config.BroadcastTimeout, config.QueryTimeoutMult = gossipInterval, quietTime, 8
	set(config, "LeavePropagateDelay", gossipInterval)
	config.MemberlistConfig = l.config(name)
	configure(config, own...)
	l.connect(config.MemberlistConfig)
	return config
}

// at makes a member use the address that another had.
func (l *loopback) at(old *serfMember) fields {
	return fields{"MemberlistConfig": l.config(old.node.Name, fields{"BindPort": old.node.Port})}
}

func (l *loopback) startSerf(name string, own ...fields) *serfMember {
	m := &serfMember{config: l.serfConfig(name, own...)}
	// Serf may flush events after Shutdown has returned.
	events := make(chan serf.Event, 256)
	m.config.EventCh = events
	instance, err := serf.Create(m.config)
	succeed("Create", err)
	l.onEnd(func() { instance.Shutdown() })
	node := *instance.Memberlist().LocalNode()
	m.Serf, m.node = instance, &node
	go m.consume(events)
	return m
}

func (m *serfMember) consume(events <-chan serf.Event) {
	for {
		select {
		case event := <-events:
			m.events.add(event)
			if query, isQuery := event.(*serf.Query); isQuery && query.Name == "echo" {
				query.Respond(query.Payload)
			}
		case <-m.ShutdownCh():
			return
		}
	}
}

func (m *serfMember) join(other *serfMember, ignoresOld bool) error {
	return errorOf(m.Join([]string{other.node.Address()}, ignoresOld))
}

// growSerf adds members, each through a random earlier one, and waits until their intents have spread.
func (l *loopback) growSerf(members []*serfMember, count int, own ...fields) []*serfMember {
	for range count {
		added := l.startSerf(names[len(members)], own...)
		if len(members) > 0 {
			succeed("Join", added.join(pick(l.Random, members...), false))
		}
		members = append(members, added)
		awaitStatus(members, added.node.Name, "alive")
	}
	awaitQuiet(members...)
	return members
}

func (l *loopback) serfPair(own ...fields) (a, b *serfMember) {
	members := l.growSerf(nil, 2, own...)
	return members[0], members[1]
}

func awaitQuiet(members ...*serfMember) {
	await("the queues drain", func() bool {
		return every(members, func(m *serfMember) bool {
			stats := m.Stats()
			return statOf(stats, "intent_queue")+statOf(stats, "event_queue")+statOf(stats, "query_queue") == 0
		})
	})
}

// entry has the status "none" if the name is not listed.
func (m *serfMember) entry(name string) serf.Member {
	for _, member := range m.Members() {
		if member.Name == name {
			return member
		}
	}
	return serf.Member{}
}

func awaitStatus(members []*serfMember, name, status string) time.Duration {
	return await("all members have the status "+status+" for another, also in Stats", func() bool {
		return every(members, func(m *serfMember) bool {
			return m.entry(name).Status.String() == status && reflect.DeepEqual(countsOf(m.Serf))
		})
	})
}

func eventsOf[T serf.Event](m *serfMember) (events []T) {
	for _, event := range m.events.all() {
		if typed, isOfType := event.(T); isOfType {
			events = append(events, typed)
		}
	}
	return events
}

// expectEvents takes the types without "member-", separated by spaces.
func expectEvents(members []*serfMember, name, want string) {
	time.Sleep(pollInterval)
	for _, m := range members {
		var got []string
		for _, event := range eventsOf[serf.MemberEvent](m) {
			expectEqual("an event's name", event, event.EventType())
			if slices.ContainsFunc(event.Members, func(member serf.Member) bool { return member.Name == name }) {
				got = append(got, strings.TrimPrefix(event.String(), "member-"))
			}
		}
		expectEqual("events about a member", strings.Join(got, " "), want)
	}
}

// expectPayloads compares the user events in any order.
func (m *serfMember) expectPayloads(what string, want ...string) {
	time.Sleep(pollInterval)
	var got []string
	for _, event := range eventsOf[serf.UserEvent](m) {
		got = append(got, string(event.Payload))
	}
	expectEqual(what, sorted(got), sorted(want))
}

// emit sends user events, and returns their payloads.
func (m *serfMember) emit(name string, count int, coalesces bool) (payloads []string) {
	for index := range count {
		payloads = append(payloads, fmt.Sprint(name, index))
		succeed("UserEvent", m.UserEvent(name, []byte(payloads[index]), coalesces))
	}
	return payloads
}
