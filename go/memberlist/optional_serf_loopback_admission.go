//go:build !noserf

package main

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"

	"hearsay.example/hearsay"
)

func init() {
	serfActions = append(serfActions,
		hearsay.Action{Name: "loopback-admission", IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(mixVersions, vetoMerge, resolveConflict)},
		hearsay.Action{Name: "loopback-limits", MaxSize: 512, IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(enforceSizes, ignoreStubs, refuseConfigs)},
	)
}

// mixVersions has members without tags (version 2), without queries (3), and with both.
func mixVersions(l *loopback) {
	var members []*serfMember
	for _, version := range []int{2, 3, pick(l.Random, 4, 5)} {
		members = l.growSerf(members, 1, fields{"ProtocolVersion": version, "DisableCoordinates": pick(l.Random, false, true)})
	}
	for _, m := range members {
		tags, version := map[string]string{"role": "new", "other": "tag"}, m.config.ProtocolVersion
		succeed("SetTags", m.SetTags(maps.Clone(tags)))
		if version < 3 {
			delete(tags, "other")
		}
		expectEvents(members, m.node.Name, "join update")
		expectEqual("an updated member", pick(l.Random, members...).entry(m.node.Name), serf.Member{
			Name: m.node.Name, Addr: m.node.Addr, Port: m.node.Port, Tags: tags, Status: serf.StatusAlive,
			ProtocolMin: memberlist.ProtocolVersionMin, ProtocolMax: memberlist.ProtocolVersionMax, ProtocolCur: serf.ProtocolVersionMap[version],
			DelegateMin: serf.ProtocolVersionMin, DelegateMax: serf.ProtocolVersionMax, DelegateCur: version,
		})
		expectEqual("queries are unsupported", errors.Is(errorOf(m.Query("x", nil, nil)), serf.FeatureNotSupported), version < 4)
	}
}

func vetoMerge(l *loopback) {
	a, _ := l.serfPair(fields{"ValidateNodeNames": true, "Merge": mergeFunc(func(member *serf.Member) error {
		if member.Tags["role"] == "unwanted" {
			return errors.New("vetoed")
		}
		return nil
	})})
	for _, name := range []string{"unwanted", "invalid name"} {
		expect(a.join(l.startSerf(name), false) != nil, "Merge cancels a join", name)
	}
	expect(!happens(probeInterval, func() bool { return a.NumNodes() != 2 }), "Merge also applies to gossip")
}

// resolveConflict lets a second "a" join. The others vote for the first.
func resolveConflict(l *loopback) {
	members := l.growSerf(nil, 2+l.Random.Intn(2))
	for _, resolves := range []bool{false, true} {
		second := l.startSerf("a", fields{"EnableNameConflictResolution": resolves})
		succeed("Join", second.join(members[0], false))
		time.Sleep(quietTime)
		expectEqual("the loser of a name conflict shuts down", second.State() == serf.SerfShutdown, resolves)
		expectEqual("the winner of a name conflict", members[0].State(), serf.SerfAlive)
		second.Shutdown()
	}
}

func enforceSizes(l *loopback) {
	limit := maxEncodingBytes + l.Size
	a := l.startSerf("a", fields{"QuerySizeLimit": limit, "UserEventSizeLimit": limit})
	for _, size := range []int{l.Size, limit - 1, limit + 1} {
		payload := make([]byte, size)
		expectEqual("an event fits its limit", a.UserEvent("x", payload, false) == nil, size == l.Size)
		expectEqual("a query fits its limit", errorOf(a.Query("x", payload, nil)) == nil, size == l.Size)
	}
	// The encoding of one long tag takes this much, with its name.
	const room = memberlist.MetaMaxSize - 7
	succeed("SetTags", a.SetTags(map[string]string{"x": strings.Repeat("x", room)}))
	expect(a.SetTags(map[string]string{"x": strings.Repeat("x", room+1)}) != nil, "tags must fit MetaMaxSize")
	time.Sleep(pollInterval)
	expectEqual("events after refused calls", a.events.all(), "[member-join user-event: x query: x member-update]")
}

// ignoreStubs sends each type of message, and some unknown ones, without a body.
func ignoreStubs(l *loopback) {
	const types = 12
	a, b := l.serfPair()
	before := b.Stats()
	succeed("SendBestEffort", a.Memberlist().SendBestEffort(b.node, nil))
	for kind := range byte(types) {
		succeed("SendBestEffort", a.Memberlist().SendBestEffort(b.node, []byte{kind}))
	}
	time.Sleep(pollInterval)
	expectEqual("Stats after damaged messages", b.Stats(), before)
	expectEqual("events after damaged messages", b.events.all(), "[member-join member-join]")
}

func refuseConfigs(l *loopback) {
	for _, invalid := range []fields{
		{"ProtocolVersion": serf.ProtocolVersionMin - 1},
		{"ProtocolVersion": serf.ProtocolVersionMax + 1},
		{"Tags": map[string]string{"x": strings.Repeat("x", memberlist.MetaMaxSize)}},
		{"UserEventSizeLimit": serf.UserEventSizeLimit + 1},
		{"ValidateNodeNames": true, "NodeName": "invalid name"},
		{"ValidateNodeNames": true, "NodeName": strings.Repeat("x", 129)},
	} {
		instance, err := serf.Create(l.serfConfig("a", invalid))
		if err == nil {
			instance.Shutdown()
		}
		expect(err != nil, "Create refuses an invalid Config", slices.Sorted(maps.Keys(invalid)))
	}
	l.startSerf(strings.Repeat("x", 128), fields{"ValidateNodeNames": true, "Tags": map[string]string(nil)})
}
