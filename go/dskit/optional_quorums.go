package main

import (
	"context"
	"errors"
	"time"

	"github.com/grafana/dskit/ring"

	"hearsay.example/hearsay"
)

func init() { ringChecks = append(ringChecks, (*ringReader).checkQuorums) }

// checkQuorums sends requests to the replicas of a key, of which some fail.
func (r *ringReader) checkQuorums(call hearsay.Call) {
	ctx, key := context.Background(), call.Random.Uint32()
	set, err := r.ring.Get(key, ring.Write, nil, nil, nil)
	if err != nil {
		return
	}
	failures := map[string]error{}
	for range call.Random.Intn(3) {
		failures[oneOf(call, set.Instances...).Id] = errors.New("unavailable")
	}
	hasQuorum := len(failures) <= set.MaxErrors
	ask := func(_ context.Context, instance *ring.InstanceDesc) (any, error) {
		return instance.Id, failures[instance.Id]
	}
	isRight := func(results []any, err error) bool {
		return (err == nil) == hasQuorum && (err != nil || len(results) >= len(set.Instances)-set.MaxErrors)
	}
	hearsay.Assert(isRight(set.Do(ctx, oneOf(call, 0, time.Millisecond), ask)), "Do succeeds if a quorum does")
	options := ring.DoUntilQuorumConfig{MinimizeRequests: oneOf(call, false, true), HedgingDelay: oneOf(call, 0, time.Millisecond)}
	hearsay.Assert(isRight(ring.DoUntilQuorum(ctx, set, options, ask, func(any) {})), "DoUntilQuorum succeeds if a quorum does")

	askAndRelease := func(ctx context.Context, instance *ring.InstanceDesc, cancel context.CancelCauseFunc) (any, error) {
		defer cancel(nil)
		return ask(ctx, instance)
	}
	results, err := ring.DoMultiUntilQuorumWithoutSuccessfulContextCancellation(ctx, []ring.ReplicationSet{set, set}, options, askAndRelease, func(any) {})
	hearsay.Assert(isRight(results, err), "a request to several sets succeeds if a quorum of each does", err)

	cleaned := make(chan struct{})
	write := func(instance ring.InstanceDesc, _ []int) error { return failures[instance.Id] }
	err = ring.DoBatch(ctx, ring.Write, r.ring, []uint32{key, key}, write, func() { close(cleaned) })
	<-cleaned
	// A heartbeat may have timed out meanwhile.
	if later, _ := r.ring.Get(key, ring.Write, nil, nil, nil); len(later.Instances) == len(set.Instances) {
		hearsay.Assert((err == nil) == hasQuorum, "DoBatch succeeds if a quorum does", err)
	}
}
