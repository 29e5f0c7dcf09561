package main

import (
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"hearsay.example/hearsay"
)

func init() {
	memberlistActions = append(memberlistActions,
		hearsay.Action{Name: "loopback-restart", IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(restartAfterLeave, restartAfterCrash, restartUnnoticed)},
		hearsay.Action{Name: "loopback-shutdown", MaxCount: 32, IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(shutDownUnderLoad, mergeAfterPartition)},
	)
}

func awaitListed(statement string, members []*member, listed *member) {
	isListed := func(node *memberlist.Node) bool { return describeNode(node) == describeNode(listed.node) }
	await(statement, func() bool {
		return every(members, func(m *member) bool { return slices.ContainsFunc(m.Members(), isListed) })
	})
}

func restartAfterLeave(l *loopback) {
	members := l.grow(nil, 3, withoutProbes())
	leaver, told, untold := members[0], members[1], members[2]
	l.setFilter(func(_, to string, packet []byte) []byte {
		if to == untold.node.Address() {
			return nil
		}
		return packet
	})
	succeed("Leave", leaver.Leave(patience))
	succeed("a second Leave", leaver.Leave(patience))
	succeed("Shutdown", leaver.Shutdown())
	time.Sleep(quietTime)
	expectEqual("the status after Leave", statusOf(told.Memberlist, "a"), hearsay.Left)
	succeed("Join", untold.join(told))
	expectEqual("the status after Leave and a push-pull", statusOf(untold.Memberlist, "a"), hearsay.Left)
	time.Sleep(quietTime)
	l.heal()
	back := l.start("a", fields{"BindPort": pick(l.Random, 0, leaver.node.Port)})
	succeed("Join", back.join(told))
	awaitListed("a member that left can return at any address", members[1:], back)
	expectEqual("events about a return", told.takeEvents("a"), "[join leave join]")
}

func restartAfterCrash(l *loopback) {
	reclaimTime := pick(l.Random, 0, time.Hour, quietTime/2)
	a, b := l.pair(fields{"DeadNodeReclaimTime": reclaimTime})
	b.Shutdown()
	// Another name at the same address does not answer for it.
	stranger := l.start("stranger", silent(), fields{"BindPort": b.node.Port})
	await("a crashed member is declared dead", func() bool { return a.NumMembers() == 1 })
	stranger.Shutdown()
	time.Sleep(quietTime)
	moved := l.start(b.node.Name)
	succeed("Join", moved.join(a))
	if reclaimTime == quietTime/2 {
		awaitListed("a name is free after DeadNodeReclaimTime", []*member{a}, moved)
		return
	}
	await("a name is taken until DeadNodeReclaimTime", func() bool { return a.wasCalled("conflict", b.node.Address(), moved.node.Address()) })
	expectEqual("members after a conflict", a.NumMembers(), 1)
}

// restartUnnoticed loses metadata and incarnation, so the new process must refute the old one's.
func restartUnnoticed(l *loopback) {
	a, b := l.pair(withoutProbes())
	for index := range 1 + l.Random.Intn(3) {
		b.meta.Store(strconv.Itoa(index))
		succeed("UpdateNode", b.UpdateNode(patience))
	}
	b.Shutdown()
	time.Sleep(quietTime)
	back := l.start(b.node.Name, fields{"BindPort": b.node.Port})
	succeed("Join", back.join(a))
	awaitListed("a restarted member replaces its old metadata", []*member{a}, back)
}

// mergeAfterPartition heals while gossip about the deaths still goes to the dead.
func mergeAfterPartition(l *loopback) {
	a, b := l.pair(fields{"DisableTcpPings": true, "RetransmitMult": 40})
	l.cut(a.node, b.node)
	await("both sides declare the other dead", func() bool { return a.NumMembers()+b.NumMembers() == 2 })
	l.heal()
	await("the recently dead get a chance to refute", func() bool { return a.NumMembers()+b.NumMembers() == 4 })
}

// shutDownUnderLoad stops a member while packets and streams arrive.
func shutDownUnderLoad(l *loopback) {
	a, b := l.pair(fields{"PushPullInterval": probeInterval})
	var load sync.WaitGroup
	defer load.Wait()
	for _, payload := range payloadsOf(l.Call) {
		a.SendBestEffort(b.node, payload)
		load.Go(func() { a.Ping(b.node.Name, udpAddress(b.node)) })
	}
	load.Go(func() { a.join(b) })
	awaitActivity(gossipInterval)
	load.Go(func() { b.Shutdown() })
	succeed("Shutdown", b.Shutdown())
	expect(a.join(b) != nil, "Shutdown closes the port")
	a.Shutdown()
	// Probes that were under way end first.
	time.Sleep(2 * probeInterval)
	var packets atomic.Int32
	l.setFilter(func(string, string, []byte) []byte {
		packets.Add(1)
		return nil
	})
	time.Sleep(quietTime)
	expectEqual("packets after Shutdown", packets.Load(), 0)
}
