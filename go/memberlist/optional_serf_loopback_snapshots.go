//go:build !noserf

package main

import (
	"errors"

	"github.com/hashicorp/serf/serf"

	"hearsay.example/hearsay"
)

func init() {
	serfActions = append(serfActions, hearsay.Action{Name: "loopback-snapshot", MaxCount: 8, IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(
		restartFromSnapshot, restartFromSnapshotAfterLeave,
	)})
}

// restartFromSnapshot is so quick that the peer still gossips the old events and queries.
func restartFromSnapshot(l *loopback) {
	snapshot := fields{"SnapshotPath": l.file("snapshot")}
	members := l.growSerf(l.growSerf(nil, 1, snapshot), 1)
	a, b := members[0], members[1]
	b.emit("old", l.Count, false)
	ask(b.Serf, nil, &serf.QueryParam{Timeout: 2 * gossipInterval})
	before := a.Stats()
	succeed("Shutdown", a.Shutdown())
	back := l.startSerf("a", snapshot, l.at(a))
	for _, clock := range []string{"member_time", "event_time", "query_time"} {
		expectEqual(clock+" after a restart", back.Stats()[clock], before[clock])
	}
	awaitStatus([]*serfMember{back}, "bb", "alive")
	later := b.emit("later", 1, false)
	ask(b.Serf, nil, nil)
	back.expectPayloads("events after a restart", later...)
	expectEqual("queries after a restart", len(eventsOf[*serf.Query](back)), 1)
}

func restartFromSnapshotAfterLeave(l *loopback) {
	rejoins := pick(l.Random, false, true)
	snapshot := fields{"SnapshotPath": l.file("snapshot"), "RejoinAfterLeave": rejoins}
	a := l.growSerf(l.growSerf(nil, 1, snapshot), 1)[0]
	succeed("stopping", errors.Join(a.Leave(), a.Shutdown()))
	back := l.startSerf("a", snapshot, l.at(a))
	expectEqual("a member rejoins after Leave", happens(probeInterval, func() bool { return back.NumNodes() == 2 }), rejoins)
}
