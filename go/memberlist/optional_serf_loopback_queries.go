//go:build !noserf

package main

import (
	"time"

	"github.com/hashicorp/serf/serf"

	"hearsay.example/hearsay"
)

func init() {
	serfActions = append(serfActions, hearsay.Action{Name: "loopback-queries", MaxSize: 1024 - maxEncodingBytes, IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(
		filterQueries, relayResponses, endQueries,
	)})
}

func filterQueries(l *loopback) {
	members := l.growSerf(nil, 3)
	role := func(pattern string) map[string]string { return map[string]string{"role": pattern} }
	for index, query := range []struct {
		params *serf.QueryParam
		want   string
	}{
		{nil, "[a bb ccc]"},
		{&serf.QueryParam{RequestAck: true, RelayFactor: uint8(l.Random.Intn(4))}, "[a bb ccc]"},
		{&serf.QueryParam{RequestAck: true, FilterNodes: []string{"bb", "c"}}, "[bb]"},
		{&serf.QueryParam{RequestAck: true, FilterNodes: names[:2], FilterTags: role("^(a|c+)$")}, "[a]"},
		{&serf.QueryParam{RequestAck: true, FilterTags: pick(l.Random, role("("), map[string]string{"role": ".", "other": "."})}, "[]"},
	} {
		start, asker := time.Now(), pick(l.Random, members...)
		acks, responders := ask(asker.Serf, l.Payload(index), query.params)
		timeout := time.Duration(asker.config.QueryTimeoutMult) * gossipInterval
		expectBetween("a query", time.Since(start), timeout, timeout)
		expectEqual("responses to a query", responders, query.want)
		if query.params != nil {
			expectEqual("acks of a query", acks, query.want)
		}
	}
	expectEqual("deliveries of queries", len(eventsOf[*serf.Query](members[1])), 3)
}

// relayResponses asks across a cut link. The third member is filtered out, but passes the query on. Relays are chosen at random.
func relayResponses(l *loopback) {
	members := l.growSerf(nil, 3)
	l.cut(members[0].node, members[1].node)
	replies := func(relayFactor uint8) int {
		acks, responders := ask(members[0].Serf, l.Payload(0), &serf.QueryParam{FilterNodes: []string{"bb"}, RequestAck: true, RelayFactor: relayFactor})
		return len(acks) + len(responders)
	}
	expectEqual("replies across a cut link", replies(0), 0)
	await("replies are relayed", func() bool { return replies(2) == 2 })
}

func endQueries(l *loopback) {
	a, b := l.serfPair()
	acked, err := a.Query(serf.InternalQueryPrefix+pick(l.Random, "ping", "unknown"), nil, &serf.QueryParam{RequestAck: true})
	succeed("Query", err)
	result, err := a.Query("manual", nil, &serf.QueryParam{Timeout: quietTime})
	succeed("Query", err)
	await("queries arrive", func() bool {
		return len(acked.AckCh()) == 2 && len(eventsOf[*serf.Query](a)) > 0 && len(eventsOf[*serf.Query](b)) > 0
	})
	own, query := eventsOf[*serf.Query](a)[0], eventsOf[*serf.Query](b)[0]
	expectEqual("the first query that is not internal", []any{own, query, query.EventType()}, "[query: manual query: manual query]")
	if sourced, hasSource := any(query).(interface{ SourceNode() string }); hasSource {
		expectEqual("SourceNode", sourced.SourceNode(), "a")
	}
	expectBetween("a query", time.Until(query.Deadline()), quietTime, quietTime)
	expect(query.Respond(make([]byte, b.config.QueryResponseSizeLimit)) != nil, "QueryResponseSizeLimit is enforced")
	expect(!result.Finished(), "a query is open until its deadline")
	result.Close()
	expect(result.Finished(), "Close ends a query")
	succeed("Respond", query.Respond(nil))
	expect(query.Respond(nil) != nil, "a query takes one response")
	time.Sleep(quietTime + pollInterval)
	expectEqual("responses after Close", len(result.ResponseCh()), 0)
	expect(own.Respond(nil) != nil, "Respond fails after the deadline")
}
