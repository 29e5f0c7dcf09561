package main

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"hearsay.example/hearsay"
)

func init() {
	memberlistActions = append(memberlistActions,
		hearsay.Action{Name: "loopback-broadcast", MaxCount: 600, MaxSize: 1400, IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(
			broadcastAll(1400, false), broadcastAll(maxPacketBytes, false), broadcastAll(1400, true), broadcastAll(maxPacketBytes, true),
		)},
		hearsay.Action{Name: "loopback-spread", MaxCount: 32, MaxSize: memberlist.MetaMaxSize, IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(
			spreadByGossip, spreadByPushPull, overflowHandoff,
		)},
	)
}

// broadcastAll has only one recipient, which gets every transmission, either as gossip or with probes.
func broadcastAll(packetBytes int, isPiggybacked bool) func(*loopback) {
	return func(l *loopback) {
		carrier := withoutProbes()
		if isPiggybacked {
			carrier = fields{"GossipInterval": 0}
		}
		a, b := l.pair(carrier, fields{"UDPBufferSize": packetBytes})
		l.Size = min(l.Size, packetRoom(a.config)*3/4, 2*packetBytes/l.Count)
		queue := newQueue(1+l.Random.Intn(2), 2)
		var sent []string
		for _, payload := range payloadsOf(l.Call) {
			queue.QueueBroadcast((&broadcast{kind: "unique", message: payload}).typed())
			sent = append(sent, slices.Repeat([]string{string(payload)}, queue.RetransmitMult)...)
		}
		broadcasts := func(overhead, limit int) [][]byte {
			if isPiggybacked && unguarded != fullPiggyback {
				overhead = piggybackOverhead(overhead, limit)
			}
			return queue.GetBroadcasts(overhead, limit)
		}
		a.broadcasts.Store(&broadcasts)
		await("the queue drains", func() bool { return queue.NumQueued() == 1 })
		time.Sleep(pollInterval)
		received := b.received.all()
		expect(slices.Equal(sorted(received), sorted(sent)), "each transmission arrives intact", len(received), "of", len(sent), carrier)
	}
}

func awaitUpdate(members []*member, meta string) {
	for _, m := range members {
		await("metadata spreads", func() bool {
			return slices.ContainsFunc(m.Members(), func(node *memberlist.Node) bool { return string(node.Meta) == meta })
		})
		expectEqual("events about an update", m.takeEvents("a"), "[join update]")
	}
}

// spreadByGossip needs a third member to pass the update on. Each member transmits it equally often.
func spreadByGossip(l *loopback) {
	const transmissions = 24
	fanout := 1 + l.Random.Intn(2)
	members := l.grow(nil, 3, withoutProbes(), fields{"GossipNodes": fanout, "RetransmitMult": transmissions})
	a, meta := members[0], string(l.Payload(0))
	time.Sleep(2 * transmissions * gossipInterval)
	var packets atomic.Int32
	l.setFilter(func(from, to string, packet []byte) []byte {
		if packets.Add(1); from == "a" && to == members[1].node.Address() {
			return nil
		}
		return packet
	})
	a.meta.Store(meta)
	start, rounds := time.Now(), time.Duration(transmissions/fanout)
	succeed("UpdateNode", a.UpdateNode(patience))
	expectBetween("gossip", time.Since(start), (rounds-1)*gossipInterval, (rounds+1)*gossipInterval)
	awaitUpdate(members, meta)
	time.Sleep(2 * transmissions * gossipInterval)
	expectEqual("packets about one update", packets.Load(), len(members)*transmissions)
}

// spreadByPushPull has one member that starts exchanges, which must work both ways.
func spreadByPushPull(l *loopback) {
	members := l.grow(l.grow(nil, 1, silent()), 1, silent(), fields{"PushPullInterval": probeInterval})
	a, b, meta := members[0], members[1], string(l.Payload(0))
	a.meta.Store(meta)
	expect(a.UpdateNode(pollInterval) != nil, "UpdateNode times out without gossip")
	awaitUpdate(members, meta)
	for _, isJoin := range []bool{true, false} {
		await("user state is exchanged", func() bool {
			return a.wasCalled("state", "bb", isJoin, isJoin) && b.wasCalled("state", "a", isJoin, isJoin)
		})
	}
	expect(a.Leave(pollInterval) != nil, "Leave times out without gossip")
}

func overflowHandoff(l *loopback) {
	// The ping waits behind all the other packets, each of which may take a moment.
	timeout := probeInterval + time.Duration(l.Count)*5*time.Millisecond
	a, b := l.pair(silent(), fields{"HandoffQueueDepth": l.Count, "ProbeTimeout": timeout})
	b.busy.Lock()
	delivers(a.SendBestEffort, b, l.Payload(0))
	for range l.Count + 2 {
		a.SendBestEffort(b.node, l.Payload(1))
	}
	_, err := a.Ping(b.node.Name, udpAddress(b.node))
	b.busy.Unlock()
	succeed("Ping of a busy member", err)
	time.Sleep(pollInterval)
	expectEqual("messages that HandoffQueueDepth keeps", len(b.received.all())-1, l.Count)
	_, err = a.Ping("stranger", udpAddress(b.node))
	expect(errors.As(err, new(memberlist.NoPingResponseError)) && strings.Contains(err.Error(), "stranger"), "a ping for another name gets no response", err)
}
