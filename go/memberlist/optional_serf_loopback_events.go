//go:build !noserf

package main

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/serf/serf"

	"hearsay.example/hearsay"
)

func init() {
	serfActions = append(serfActions,
		hearsay.Action{Name: "loopback-events", MaxCount: 16, IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(gossipEvents, replayEvents, dropOldMessages, limitQueue)},
		hearsay.Action{Name: "loopback-coalesce", MaxCount: 16, IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(coalesceUserEvents, coalesceMemberEvents)},
	)
}

// gossipEvents has two senders with equal Lamport times, whose events a third member has to pass on.
func gossipEvents(l *loopback) {
	members := l.growSerf(nil, 3)
	a, b, count := members[0], members[1], (l.Count+1)/2
	l.cut(a.node, b.node)
	succeed("UserEvent", errors.Join(a.UserEvent("x", []byte("same"), false), b.UserEvent("y", []byte("same"), false)))
	succeed("UserEvent", errors.Join(a.UserEvent("same", []byte("x"), false), b.UserEvent("same", []byte("y"), false)))
	sent := slices.Concat([]string{"same", "same", "x", "y"}, a.emit("a", count, false), b.emit("b", count, true))
	awaitQuiet(members...)
	for _, m := range members {
		m.expectPayloads("gossiped events", sent...)
		expectEqual("the Lamport time of events", statOf(m.Stats(), "event_time"), 1+len(sent)/2)
	}
}

func replayEvents(l *loopback) {
	maps.Copy(l.common, silent())
	kept := 1 + l.Random.Intn(16)
	a, replaying, ignoring := l.startSerf("a", fields{"EventBuffer": kept}), l.startSerf("b"), l.startSerf("c")
	old := a.emit("old", l.Count, false)
	ask(a.Serf, nil, &serf.QueryParam{Timeout: pollInterval})
	succeed("Join", errors.Join(replaying.join(a, false), replaying.join(a, false), ignoring.join(a, true)))
	replaying.expectPayloads("events that a join replays", old[max(0, len(old)-kept):]...)
	for _, clock := range []string{"event_time", "query_time"} {
		expectEqual(clock+" after a join", ignoring.Stats()[clock], a.Stats()[clock])
	}
	later := a.emit("later", 1, false)
	succeed("Join", a.join(ignoring, false))
	ignoring.expectPayloads("events after a join that ignores old ones", later...)
}

// dropOldMessages overruns the buffers that recognize duplicates.
func dropOldMessages(l *loopback) {
	kept := 1 + l.Random.Intn(4)
	a, b := l.serfPair(fields{"EventBuffer": kept, "QueryBuffer": kept})
	sent := a.emit("x", l.Count, false)
	for range kept + 2 {
		succeed("Query", errorOf(a.Query("x", nil, nil)))
	}
	awaitQuiet(a, b)
	a.expectPayloads("events that come back", sent...)
	expectEqual("queries that come back", len(eventsOf[*serf.Query](a)), kept+2)
	expect(len(eventsOf[serf.UserEvent](b)) >= min(kept, l.Count) && len(eventsOf[*serf.Query](b)) >= kept, "what fits the buffers is delivered")
}

func limitQueue(l *loopback) {
	limit, depth := fields{"MaxQueueDepth": l.Count}, l.Count
	if pick(l.Random, false, true) {
		limit, depth = fields{"MinQueueDepth": l.Count}, max(l.Count, 2)
	}
	a := l.startSerf("a", limit, fields{"QueueCheckInterval": gossipInterval})
	for range depth + 1 + l.Random.Intn(2) {
		succeed("queueing", errors.Join(a.UserEvent("x", nil, false), errorOf(a.Query("x", nil, nil))))
	}
	time.Sleep(2 * gossipInterval)
	for _, queue := range []string{"event_queue", "query_queue"} {
		expectEqual("the depth of a full "+queue, a.Stats()[queue], depth)
	}
}

func coalesceUserEvents(l *loopback) {
	const quiescentPeriod = coalescePeriod / 3
	a, b := l.serfPair(fields{"UserCoalescePeriod": coalescePeriod, "UserQuiescentPeriod": quiescentPeriod})
	expectEvents([]*serfMember{a}, "bb", "join")
	succeed("UserEvent", errors.Join(a.UserEvent("tie", []byte("a"), true), b.UserEvent("tie", []byte("b"), true)))
	plain, coalesced := a.emit("plain", 2, false), a.emit("x", l.Count, true)
	a.expectPayloads("events that may not be coalesced", plain...)
	time.Sleep(2 * quiescentPeriod)
	want := append(plain, "a", "b", coalesced[l.Count-1])
	a.expectPayloads("coalesced events", want...)
	b.expectPayloads("coalesced events", want...)
	took := await("a steady stream of events is flushed", func() bool {
		a.emit("steady", 1, true)
		return len(eventsOf[serf.UserEvent](a)) > len(want)
	})
	expectBetween("UserCoalescePeriod", took, coalescePeriod, coalescePeriod)
	a.expectPayloads("coalesced events", append(want, "steady0")...)
}

func coalesceMemberEvents(l *loopback) {
	const period = 2 * quietTime
	observer := l.growSerf(nil, 1, fields{"CoalescePeriod": period, "QuiescentPeriod": period, "TombstoneTimeout": 2 * period})
	members := l.growSerf(observer, 2)
	expectFlush := func(name, want string) {
		before := len(eventsOf[serf.MemberEvent](observer[0]))
		await("coalesced events are flushed", func() bool { return len(eventsOf[serf.MemberEvent](observer[0])) > before })
		expectEvents(observer, name, want)
	}
	observer[0].expectPayloads("user events beside coalesced ones", observer[0].emit("x", 1, true)...)
	expectFlush("bb", "join")
	expectEqual("events for three joins", len(eventsOf[serf.MemberEvent](observer[0])), 1)
	for _, want := range []string{"join update", "join update update"} {
		succeed("SetTags", errors.Join(members[1].SetTags(map[string]string{"first": want}), members[1].SetTags(map[string]string{"second": want})))
		expectFlush("bb", want)
	}
	succeed("Leave", members[1].Leave())
	expectFlush("bb", "join update update leave")
	expectEvents(observer, "ccc", "join")
	members[2].Shutdown()
	awaitStatus(observer, "ccc", "failed")
	awaitStatus(observer, "bb", "none")
	time.Sleep(period)
	expectEvents(observer, "bb", "join update update leave reap")
	expectEvents(observer, "ccc", "join failed")
}
