package main

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/grafana/dskit/ring"
	"github.com/grafana/dskit/services"

	"hearsay.example/hearsay"
)

const partitionsKey = "partitions"

func init() {
	codecs = append(codecs, ring.GetPartitionRingCodec())
	localAction(hearsay.Action{Name: "local-partitions"}, 3, usePartitions)
}

// usePartitions gives each store a partition, and takes the first through its states until the others delete it.
func usePartitions(call hearsay.Call, cluster localCluster) error {
	ctx, watchers := context.Background(), map[*member]*ring.PartitionRingWatcher{}
	var owners []*ring.PartitionInstanceLifecycler
	for index, m := range cluster {
		client := m.newClient(ring.GetPartitionRingCodec())
		watchers[m] = ring.NewPartitionRingWatcher(ringName, partitionsKey, client, logger, nil)
		owners = append(owners, ring.NewPartitionInstanceLifecycler(ring.PartitionInstanceLifecyclerConfig{
			PartitionID:                          int32(index),
			InstanceID:                           m.ring.ID,
			WaitOwnersCountOnPending:             1,
			WaitOwnersDurationOnPending:          oneOf(call, 0, time.Second),
			DeleteInactivePartitionAfterDuration: time.Second,
			PollingInterval:                      500 * time.Millisecond,
		}, ringName, partitionsKey, client, logger, nil))
		for _, service := range []services.Service{watchers[m], owners[index]} {
			defer stop(service)
			if err := services.StartAndAwaitRunning(ctx, service); err != nil {
				return err
			}
		}
	}
	await := func(what string, active, all int) error {
		return cluster.await(what, func(m *member) bool {
			partitions := watchers[m].PartitionRing()
			checkPartitions(call, partitions)
			return partitions.ActivePartitionsCount() == active && partitions.PartitionsCount() == all
		})
	}
	first, count := owners[0], len(cluster)
	if err := await("all partitions as active", count, count); err != nil {
		return err
	}
	hearsay.Assert(first.ChangePartitionState(ctx, ring.PartitionPending) != nil, "a partition is never pending again")
	editor := ring.NewPartitionRingEditor(partitionsKey, oneOf(call, cluster...).newClient(ring.GetPartitionRingCodec()))
	if err := cmp.Or(editor.ChangePartitionState(ctx, 0, ring.PartitionInactive), await("the partition as inactive", count-1, count)); err != nil {
		return err
	}
	page := request(ring.NewPartitionRingPageHandler(watchers[cluster[0]], editor), http.MethodGet, "", oneOf(call, "text/html", "application/json"))
	hearsay.Assert(page.Code == http.StatusOK, "the partition ring has a status page", page.Code)
	first.SetRemoveOwnerOnShutdown(true)
	return cmp.Or(stop(first), await("the partition deleted", count-1, count-1))
}

func checkPartitions(call hearsay.Call, partitions *ring.PartitionRing) {
	active, key := partitions.ActivePartitionIDs(), call.Random.Uint32()
	id, err := partitions.ActivePartitionForKey(key)
	hearsay.Assert((err == nil) == (len(active) > 0) && (err != nil || slices.Contains(active, id)), "a key has an active partition", id, err)
	subring, err := partitions.ShuffleShard("tenant", 1)
	hearsay.Assert(err == nil && subring.ActivePartitionsCount() == min(1, len(active)), "a shard of partitions has its size", err)
	if len(active) == 0 || err != nil {
		return
	}
	recent, err := partitions.ShuffleShardWithLookback("tenant", 1, oneOf(call, time.Second, time.Hour), time.Now())
	hearsay.Assert(err == nil && slices.Contains(recent.PartitionIDs(), subring.ActivePartitionIDs()[0]), "a shard with lookback includes the current one", err)
	if len(active) == partitions.PartitionsCount() {
		ranges, err := partitions.GetTokenRangesForPartition(id)
		hearsay.Assert(err == nil && ranges.IncludesKey(key), "a partition's token ranges include its keys", key, err)
	}
}
