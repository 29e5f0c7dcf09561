package main

import (
	"math"
	"slices"
	"time"

	"github.com/hashicorp/memberlist"

	"hearsay.example/hearsay"
)

func init() {
	memberlistActions = append(memberlistActions,
		hearsay.Action{Name: "loopback-crash", IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(crash(2), crash(4))},
		hearsay.Action{Name: "loopback-cut-link", IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(
			cutLink(fields{"DisableTcpPings": true}, true),
			cutLink(fields{"IndirectChecks": 0}, true),
			cutLink(fields{"IndirectChecks": 0, "DisableTcpPings": true}, false),
			cutLink(fields{"IndirectChecks": 0, "DisableTcpPingsForNode": func(string) bool { return true }}, false),
		)},
	)
}

// suspicionTime is the timeout of Lifeguard, section IV-B, for up to 10 members.
func suspicionTime(config *memberlist.Config, members, confirmations int) time.Duration {
	least, expected := time.Duration(config.SuspicionMult)*config.ProbeInterval, config.SuspicionMult-2
	if members-2 < expected {
		return least
	}
	most := time.Duration(config.SuspicionMaxTimeoutMult) * least
	return max(least, most-time.Duration(math.Log1p(float64(confirmations))/math.Log1p(float64(expected))*float64(most-least)))
}

// crash follows a member from its crash until it is forgotten. Only some members probe, which limits the confirmations.
func crash(minSize int) func(*loopback) {
	return func(l *loopback) {
		const retention = 500 * time.Millisecond
		l.usesTCP, l.common["GossipToTheDeadTime"] = pick(l.Random, false, true), retention
		// Those that do not probe depend on gossip.
		l.common["RetransmitMult"] = 16
		size := minSize + l.Random.Intn(2)
		probers := l.grow(nil, 1+l.Random.Intn(size-1))
		members := l.grow(probers, size-len(probers), withoutProbes())
		first, survivors, victim := members[0], members[:size-1], names[size-1]
		await("a probe returns the AckPayload", func() bool { return first.wasCalled("ack", victim, victim, true) })
		succeed("Shutdown", members[size-1].Shutdown())

		twoRounds := time.Duration(2*size) * probeInterval
		took := await("a crashed member is suspected", func() bool { return slices.ContainsFunc(probers, lists(victim, hearsay.Suspect)) })
		expectBetween("detection", took, probeInterval, twoRounds)
		took = await("a suspect is declared dead", func() bool { return slices.ContainsFunc(probers, lists(victim, hearsay.Dead)) })
		// Gossip about one confirmation replaces that about another, so only a member's own is certain.
		most := max(suspicionTime(first.config, size, min(1, len(probers)-1))+gossipInterval, twoRounds)
		expectBetween("a suspicion", took, suspicionTime(first.config, size, len(probers)-1), most)
		diedAt := time.Now()
		// Without a third member there are no nacks. Two probes have failed by now, the second at half the speed.
		if size == 2 {
			expectEqual("the health score without nacks", first.GetHealthScore(), 2)
		} else {
			expectEqual("the health score with nacks", first.GetHealthScore(), 0)
		}
		await("all members learn of a death", func() bool { return every(survivors, func(m *member) bool { return m.NumMembers() == size-1 }) })
		await("a dead member is forgotten", func() bool { return lists(victim, "")(first) })
		expectBetween("forgetting", time.Since(diedAt), retention, retention+twoRounds)
		for _, survivor := range survivors {
			expectEqual("events about a crash", survivor.takeEvents(victim), "[join leave]")
		}
	}
}

// cutLink drops the packets between two of three members. Unless probes have a detour, each keeps refuting the other's suspicions.
func cutLink(own fields, hasDetour bool) func(*loopback) {
	return func(l *loopback) {
		members := l.grow(nil, 3, own)
		a, b := members[0], members[1]
		isCalm := func() bool {
			return a.GetHealthScore()+b.GetHealthScore() == 0 && lists(b.node.Name, hearsay.Alive)(a) && lists(a.node.Name, hearsay.Alive)(b)
		}
		l.cut(a.node, b.node)
		if hasDetour {
			expect(!happens(6*probeInterval, func() bool { return !isCalm() }), "probes get around a cut link", own)
			return
		}
		await("failed probes raise the health score", func() bool { return a.GetHealthScore() > 0 })
		time.Sleep(5 * probeInterval)
		l.heal()
		await("suspicions end, and the health score returns to 0", isCalm)
		expectEqual("events about a member that refutes", a.takeEvents(b.node.Name), "[join]")
	}
}
