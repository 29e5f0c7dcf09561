package main

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

// member is a memberlist in a loopback cluster, and its delegates.
type member struct {
	*memberlist.Memberlist
	node     *memberlist.Node
	config   *memberlist.Config
	meta     atomic.Value
	received journal[string]
	// calls has those of the delegates, apart from messages and events.
	calls  journal[string]
	events chan memberlist.NodeEvent
	// broadcasts is nil, or implements GetBroadcasts.
	broadcasts atomic.Pointer[func(overhead, limit int) [][]byte]
	// busy blocks the delivery of messages.
	busy sync.Mutex
}

// never is a ProbeInterval. With 0, a suspicion would expire at once.
const never = time.Hour

func withoutProbes() fields { return fields{"ProbeInterval": never} }

// silent members send nothing of their own accord.
func silent() fields { return fields{"ProbeInterval": never, "GossipInterval": 0} }

func (l *loopback) start(name string, own ...fields) *member {
	config := l.config(name, own...)
	l.connect(config)
	return l.create(config)
}

func (l *loopback) create(config *memberlist.Config) *member {
	// No scenario has as many events.
	m := &member{config: config, events: make(chan memberlist.NodeEvent, 1024)}
	m.meta.Store("")
	config.Delegate, config.Conflict, config.Ping, config.Events = m, m, m, &memberlist.ChannelEventDelegate{Ch: m.events}
	list, err := memberlist.Create(config)
	succeed("Create", err)
	l.onEnd(func() { list.Shutdown() })
	node := *list.LocalNode()
	m.Memberlist, m.node = list, &node
	return m
}

func (m *member) join(other *member) error { return errorOf(m.Join([]string{other.node.Address()})) }

// grow adds members, each through a random earlier one.
func (l *loopback) grow(members []*member, count int, own ...fields) []*member {
	for range count {
		added := l.start(names[len(members)], own...)
		if len(members) > 0 {
			succeed("Join", added.join(pick(l.Random, members...)))
		}
		members = append(members, added)
		await("all members learn of a join", func() bool { return every(members, func(m *member) bool { return m.NumMembers() == len(members) }) })
	}
	return members
}

func (l *loopback) pair(own ...fields) (a, b *member) {
	members := l.grow(nil, 2, own...)
	return members[0], members[1]
}

// lists returns whether a member has this status for the name.
func lists(name, status string) func(*member) bool {
	return func(m *member) bool { return statusOf(m.Memberlist, name) == status }
}

// takeEvents drops the events about other members.
func (m *member) takeEvents(name string) (events []string) {
	kinds := map[memberlist.NodeEventType]string{memberlist.NodeJoin: "join", memberlist.NodeLeave: "leave", memberlist.NodeUpdate: "update"}
	for len(m.events) > 0 {
		if event := <-m.events; event.Node.Name == name {
			events = append(events, kinds[event.Event])
		}
	}
	return events
}

// delivers reports whether a message arrives.
func delivers(send sender, to *member, payload []byte) bool {
	before := len(to.received.all())
	send(to.node, payload)
	return happens(pollInterval, func() bool { return slices.Contains(to.received.all()[before:], string(payload)) })
}

func (m *member) wasCalled(words ...any) bool {
	return slices.Contains(m.calls.all(), fmt.Sprint(words))
}
func (m *member) record(words ...any) { m.calls.add(fmt.Sprint(words)) }

func (m *member) NotifyMsg(message []byte) {
	m.received.add(string(message))
	m.busy.Lock()
	defer m.busy.Unlock()
}

func (m *member) GetBroadcasts(overhead, limit int) [][]byte {
	if broadcasts := m.broadcasts.Load(); broadcasts != nil {
		return (*broadcasts)(overhead, limit)
	}
	return nil
}

func (m *member) NodeMeta(int) []byte           { return []byte(m.meta.Load().(string)) }
func (m *member) AckPayload() []byte            { return []byte(m.config.Name) }
func (m *member) LocalState(isJoin bool) []byte { return fmt.Append(nil, m.config.Name, " ", isJoin) }
func (m *member) MergeRemoteState(state []byte, isJoin bool) {
	m.record("state", string(state), isJoin)
}

func (m *member) NotifyConflict(existing, other *memberlist.Node) {
	m.record("conflict", existing.Address(), other.Address())
}

func (m *member) NotifyPingComplete(other *memberlist.Node, rtt time.Duration, payload []byte) {
	m.record("ack", other.Name, string(payload), rtt > 0 && rtt < m.config.ProbeTimeout)
}
