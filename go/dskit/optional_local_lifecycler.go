package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"time"

	"github.com/grafana/dskit/ring"

	"hearsay.example/hearsay"
)

func init() {
	localAction(hearsay.Action{Name: "local-restart", MaxCount: 512}, 2, restartInstance)
	localAction(hearsay.Action{Name: "local-handover", MaxCount: 512}, 2, handOver)
}

// This is an option of its own because it can lose tokens (corpus/libraries/dskit).
var changesTokenCount = hearsay.Flag("change-token-count")

// startInstance starts a lifecycler at one store, and waits until all have its entry. The caller stops it, even after an error.
func (cluster localCluster) startInstance(m *member, isBasic bool, state ring.InstanceState, tokens int) error {
	m.ring.HeartbeatPeriod = 2 * time.Second
	m.lifecycler = m.newLifecycler(isBasic, nil)
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	hearsay.Check(m.lifecycler.StartAsync(context.Background()))
	if err := m.lifecycler.AwaitRunning(ctx); err != nil {
		return err
	}
	return cluster.awaitEntry(m, state, tokens)
}

func (cluster localCluster) awaitEntry(of *member, state ring.InstanceState, tokens int) error {
	return cluster.await(fmt.Sprint("the instance as ", state, " with its address, zone and tokens"), func(m *member) bool {
		entry, isListed := instancesIn(m.store)[of.ring.ID]
		if state == ring.LEFT {
			return !isListed
		}
		return entry.State == state && entry.Addr == fmt.Sprint(loopback, ":", of.ring.Port) && entry.Zone == of.ring.Zone &&
			len(entry.Tokens) == tokens && slices.IsSorted(entry.Tokens) && entry.RegisteredTimestamp != 0
	})
}

// restartInstance restarts a lifecycler at another port, perhaps with more or fewer tokens. It keeps those in the ring or in its file.
func restartInstance(call hearsay.Call, cluster localCluster) error {
	m, isBasic := cluster[0], oneOf(call, false, true)
	m.ring.NumTokens, m.ring.UnregisterOnShutdown = call.Count, oneOf(call, false, true)
	m.ring.ObservePeriod = oneOf(call, 0, time.Second)
	if m.ring.UnregisterOnShutdown || oneOf(call, false, true) {
		m.ring.TokensFilePath = fmt.Sprint("tokens-", call.Id)
		defer os.Remove(m.ring.TokensFilePath)
	}
	defer func() { stop(m.lifecycler) }()
	if err := cluster.startInstance(m, isBasic, ring.ACTIVE, call.Count); err != nil {
		return err
	}
	before, stopped := instancesIn(m.store)[m.ring.ID], ring.LEAVING
	before.Tokens = slices.Clone(before.Tokens)
	if m.ring.UnregisterOnShutdown {
		stopped = ring.LEFT
	}
	if err := cmp.Or(stop(m.lifecycler), cluster.awaitEntry(m, stopped, call.Count)); err != nil {
		return err
	}

	m.ring.Port += len(cluster)
	if changesTokenCount {
		m.ring.NumTokens += oneOf(call, 1, call.Count)
		if !isBasic && stopped == ring.LEAVING && oneOf(call, false, true) {
			m.ring.NumTokens = (call.Count + 1) / 2
		}
	}
	if err := cluster.startInstance(m, isBasic, ring.ACTIVE, m.ring.NumTokens); err != nil {
		return err
	}
	after := instancesIn(m.store)[m.ring.ID]
	kept := slices.DeleteFunc(slices.Clone(after.Tokens), func(token uint32) bool { return !slices.Contains(before.Tokens, token) })
	if len(kept) != min(call.Count, m.ring.NumTokens) {
		return fmt.Errorf("a restart kept %d of %d tokens", len(kept), call.Count)
	}
	if stopped == ring.LEAVING && after.RegisteredTimestamp != before.RegisteredTimestamp {
		return errors.New("a restart changed the time of registration")
	}

	// An instance that an operator removes registers again.
	if response := request(m.lifecycler, http.MethodPost, "forget="+m.ring.ID, ""); response.Code != http.StatusFound {
		return errors.New(response.Body.String())
	}
	return cluster.awaitEntry(m, ring.ACTIVE, m.ring.NumTokens)
}

// handOver moves the tokens of a leaving instance to a new one.
func handOver(call hearsay.Call, cluster localCluster) error {
	from, to, ctx := cluster[0], cluster[1], context.Background()
	from.ring.NumTokens, to.ring.JoinAfter = call.Count, time.Hour
	if oneOf(call, false, true) {
		from.ring.RingTokenGenerator = hearsay.Must(ring.NewSpreadMinimizingTokenGenerator(from.ring.ID, "a", []string{"a", "b"}, true))
	}
	err := cmp.Or(cluster.startInstance(from, oneOf(call, false, true), ring.ACTIVE, call.Count), cluster.startInstance(to, false, ring.PENDING, 0))
	defer stop(from.lifecycler)
	defer stop(to.lifecycler)
	if err != nil {
		return err
	}
	successor := to.lifecycler.(*ring.Lifecycler)
	successor.SetFlushOnShutdown(oneOf(call, false, true))
	successor.SetUnregisterOnShutdown(oneOf(call, false, true))
	hearsay.Assert(successor.CheckReady(ctx) != nil, "an instance without tokens is not ready")
	hearsay.Assert(successor.ChangeState(ctx, ring.LEAVING) != nil, "ChangeState refuses an invalid transition")
	err = cmp.Or(from.lifecycler.ChangeState(ctx, ring.LEAVING), successor.ChangeState(ctx, ring.JOINING), cluster.awaitEntry(from, ring.LEAVING, call.Count))
	if err != nil {
		return err
	}
	err = cmp.Or(successor.ClaimTokensFor(ctx, from.ring.ID), successor.ChangeState(ctx, ring.ACTIVE), cluster.awaitEntry(to, ring.ACTIVE, call.Count))
	if err != nil {
		return err
	}
	zones := len(slices.Compact([]string{from.ring.Zone, to.ring.Zone}))
	counts := []int{successor.InstancesCount(), successor.HealthyInstancesCount(), successor.ZonesCount(), successor.InstancesInZoneCount()}
	if expected := []int{2, 1, zones, 3 - zones}; !slices.Equal(counts, expected) {
		return fmt.Errorf("the lifecycler counts %v instead of %v", counts, expected)
	}
	return cluster.awaitEntry(from, ring.LEAVING, 0)
}
