//go:build !noserf

package main

import (
	"errors"
	"reflect"
	"time"

	"github.com/hashicorp/serf/serf"

	"hearsay.example/hearsay"
)

func init() {
	serfActions = append(serfActions,
		hearsay.Action{Name: "loopback-leave", IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(leaveAndExpire, leaveAndReturn, refuteRemoval, earlyIntent)},
		hearsay.Action{Name: "loopback-crash", IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(failAndExpire, failAndReconnect, failAndRemove)},
	)
}

const serfRetention = 600 * time.Millisecond

func leaveAndExpire(l *loopback) {
	members := l.growSerf(nil, 3, fields{"TombstoneTimeout": serfRetention})
	a, others := members[0], members[1:]
	await("probes fill the cache of coordinates", func() bool {
		cached, isCached := others[0].GetCachedCoordinate("a")
		own, _ := others[0].GetCoordinate()
		ownCached, _ := others[0].GetCachedCoordinate("bb")
		return isCached && cached.Height > 0 && reflect.DeepEqual(own, ownCached)
	})
	expectEqual("the state", a.State(), "alive")
	// The third member has to pass the intent on.
	l.cut(a.node, others[0].node)
	left := make(chan error, 1)
	go func() { left <- a.Leave() }()
	awaitStatus(members[:1], "a", "leaving")
	expect(a.State().String() == "leaving" && a.Leave() != nil, "a Leave in progress refuses another")
	awaitStatus(others[:1], "a", "left")
	leftAt := time.Now()
	succeed("Leave", <-left)
	expect(a.State().String() == "left" && a.Leave() == nil && a.join(others[0], false) != nil, "a member that has left stays so")
	succeed("Shutdown", a.Shutdown())
	expect(a.State().String() == "shutdown" && a.Leave() != nil, "Leave fails after Shutdown")
	awaitStatus(others, "a", "none")
	expectBetween("TombstoneTimeout", time.Since(leftAt), serfRetention, serfRetention+probeInterval)
	expectEvents(others, "a", "join leave reap")
	_, isCached := others[0].GetCachedCoordinate("a")
	expect(!isCached, "a reaped member's coordinate is dropped")
}

func leaveAndReturn(l *loopback) {
	members := l.growSerf(nil, 2)
	succeed("Leave", members[0].Leave())
	members[0].Shutdown()
	back := l.startSerf("a", fields{"Tags": map[string]string{"role": "new"}, "ProtocolVersion": 5})
	succeed("Join", back.join(members[1], false))
	time.Sleep(quietTime)
	awaitStatus(members[1:], "a", "alive")
	expectEqual("a member that returned", members[1].entry("a"), back.LocalMember())
}

func refuteRemoval(l *loopback) {
	members := l.growSerf(nil, 3)
	before := statOf(members[2].Stats(), "member_time")
	succeed("RemoveFailedNode", members[1].RemoveFailedNode("a"))
	awaitQuiet(members...)
	awaitStatus(members, "a", "alive")
	expectEvents(members, "a", "join")
	expectEqual("the Lamport time after a leave and a join", statOf(members[2].Stats(), "member_time"), before+2)
}

// earlyIntent removes a name before it joins. That counts for RecentIntentTimeout.
func earlyIntent(l *loopback) {
	a := l.startSerf("a", fields{"RecentIntentTimeout": quietTime, "MemberlistConfig": l.config("a", silent())})
	succeed("RemoveFailedNode", errors.Join(a.RemoveFailedNode("leaving"), a.RemoveFailedNode("alive")))
	for _, status := range []string{"leaving", "alive"} {
		time.Sleep(quietTime * 2 / 3)
		succeed("Join", a.join(l.startSerf(status), false))
		expectEqual("the status after an early intent", a.entry(status).Status, status)
	}
}

// failFirst returns the other members.
func failFirst(members []*serfMember) []*serfMember {
	succeed("Shutdown", members[0].Shutdown())
	awaitStatus(members[1:], "a", "failed")
	return members[1:]
}

type fixedTimeout time.Duration

func (t fixedTimeout) ReconnectTimeout(*serf.Member, time.Duration) time.Duration {
	return time.Duration(t)
}

func failAndExpire(l *loopback) {
	timeout := pick(l.Random, fields{"ReconnectTimeout": serfRetention}, fields{"ReconnectTimeoutOverride": fixedTimeout(serfRetention)})
	others := failFirst(l.growSerf(nil, 2, timeout, fields{"DisableCoordinates": pick(l.Random, false, true)}))
	expectBetween("ReconnectTimeout", awaitStatus(others, "a", "none"), serfRetention, serfRetention+gossipInterval)
	expectEvents(others, "a", "join failed reap")
}

func failAndReconnect(l *loopback) {
	l.usesTCP = pick(l.Random, false, true)
	members := l.growSerf(nil, 2, fields{"ReconnectInterval": probeInterval})
	others := failFirst(members)
	l.startSerf("a", l.at(members[0]))
	expectBetween("reconnecting", awaitStatus(others, "a", "alive"), 0, 2*probeInterval)
	expectEvents(others, "a", "join failed join")
}

func failAndRemove(l *loopback) {
	others := failFirst(l.growSerf(nil, 3))
	switch pick(l.Random, "gossip", "push-pull", "prune") {
	case "gossip":
		succeed("RemoveFailedNode", others[0].RemoveFailedNode("a"))
		awaitStatus(others, "a", "left")
	case "push-pull":
		l.cut(others[0].node, others[1].node)
		succeed("RemoveFailedNode", others[0].RemoveFailedNode("a"))
		l.heal()
		succeed("Join", others[1].join(others[0], false))
		awaitStatus(others, "a", "left")
		awaitQuiet(others...)
	}
	succeed("RemoveFailedNodePrune", removeFailed(others[1].Serf, "a", true))
	awaitStatus(others, "a", "none")
	expectEvents(others, "a", "join failed leave reap")
}
