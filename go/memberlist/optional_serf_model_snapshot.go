//go:build !noserf

package main

import (
	"fmt"
	"io"
	"log"
	"math/rand"
	"net"
	"os"
	"time"

	"github.com/hashicorp/serf/serf"

	"hearsay.example/hearsay"
)

func init() {
	serfActions = append(serfActions, hearsay.Action{Name: "model-snapshot", MaxSize: 2048, IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(compareSnapshots)})
}

// snapshotModel is what a Snapshotter must recover.
type snapshotModel struct {
	alive                         map[string]string
	clock, eventClock, queryClock serf.LamportTime
}

// next applies a random event, and returns it.
func (m *snapshotModel) next(random *rand.Rand) serf.Event {
	// Some arrive late.
	around := func(clock *serf.LamportTime) serf.LamportTime {
		at := max(*clock, 1) - 1 + serf.LamportTime(random.Intn(4))
		*clock = max(*clock, at)
		return at
	}
	member := serf.Member{Name: pick(random, "a", "b", "with space"), Addr: net.IPv4(127, 0, 0, 1), Port: uint16(1 + random.Intn(9))}
	kind := pick(random, serf.EventUser, serf.EventQuery, serf.EventMemberJoin, serf.EventMemberJoin, serf.EventMemberLeave, serf.EventMemberFailed, serf.EventMemberUpdate)
	switch kind {
	case serf.EventUser:
		return serf.UserEvent{LTime: around(&m.eventClock)}
	case serf.EventQuery:
		return &serf.Query{LTime: around(&m.queryClock)}
	case serf.EventMemberJoin:
		m.alive[member.Name] = fmt.Sprint(member.Addr, ":", member.Port)
	case serf.EventMemberLeave, serf.EventMemberFailed:
		delete(m.alive, member.Name)
	}
	return serf.MemberEvent{Type: kind, Members: []serf.Member{member}}
}

func compareSnapshots(l *loopback) {
	const lives = 6
	path, rejoins := l.file("snapshot"), pick(l.Random, false, true)
	l.file("snapshot.compact")
	ignored := "# comment\ncoordinate: {}\nalive: x\nclock: x\nevent-clock: x\nquery-clock: x\nunknown\n"
	succeed("writing a snapshot", os.WriteFile(path, []byte(pick(l.Random, "", ignored)), 0o600))
	model := snapshotModel{alive: map[string]string{}}
	for range lives {
		model.live(l, path, rejoins)
		// Serf allows 256 bytes for each member.
		content, _ := os.ReadFile(path)
		expect(len(content) <= max(l.Size, 3*256), "a snapshot is compacted", len(content))
	}
}

// live recovers a snapshot, and records more events in it.
func (m *snapshotModel) live(l *loopback, path string, rejoins bool) {
	var clock serf.LamportClock
	clock.Witness(m.clock)
	count := l.Random.Intn(80)
	out, shutdown := make(chan serf.Event, count+1), make(chan struct{})
	in, snapshotter, err := serf.NewSnapshotter(path, l.Size, rejoins, log.New(io.Discard, "", 0), &clock, out, shutdown)
	succeed("NewSnapshotter", err)
	defer snapshotter.Wait()
	defer close(shutdown)
	recovered := snapshotModel{map[string]string{}, snapshotter.LastClock(), snapshotter.LastEventClock(), snapshotter.LastQueryClock()}
	for _, node := range snapshotter.AliveNodes() {
		recovered.alive[node.Name] = node.Addr
	}
	if m.alive == nil {
		// After a leave, the clocks survive only if the file was compacted just then.
		*m = recovered
		m.alive = map[string]string{}
	}
	expectEqual("a recovered snapshot", recovered, *m)
	for range count {
		in <- m.next(l.Random)
	}
	time.Sleep(pollInterval)
	expectEqual("events that a Snapshotter passes on", len(out), count)
	m.clock = clock.Increment() - 1
	if l.Random.Intn(4) == 0 {
		snapshotter.Leave()
		in <- serf.MemberEvent{Type: serf.EventMemberJoin, Members: []serf.Member{{Name: "after the leave"}}}
		time.Sleep(pollInterval)
		if !rejoins {
			m.alive = nil
		}
	}
}
