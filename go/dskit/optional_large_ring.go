package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/grafana/dskit/ring"

	"hearsay.example/hearsay"
)

func init() { localAction(hearsay.Action{Name: "local-large-ring", MaxCount: 24}, 2, readLargeRing) }

// readLargeRing changes a ring of made-up instances at one store, and checks a client at the other after each change.
func readLargeRing(call hearsay.Call, cluster localCluster) error {
	if oneOf(call, false, true) {
		slices.Reverse(cluster)
	}
	zones, client := oneOf(call, zoneNames...), cluster[0].newClient(ring.GetCodec())
	if call.Random.Intn(4) == 0 {
		cluster[1].set("distributor.excluded-zones", zones[0])
	}
	reader := cluster[1].startReader()
	defer stop(reader.ring)
	// The client misses a change between its first read and the start of its watcher.
	time.Sleep(pollInterval)
	const rounds = 8
	start := time.Now().Unix() - rounds
	for round := range int64(rounds) {
		err := client.CAS(context.Background(), ringKey, func(in any) (any, bool, error) {
			desc, changed := ring.GetOrCreateRingDesc(in), call.Random.Intn(call.Count)
			for index := range call.Count {
				name := fmt.Sprint("instance-", index)
				instance, isListed := desc.Ingesters[name]
				if round == 0 {
					instance = ring.InstanceDesc{Id: name, Addr: name, Zone: zones[index%len(zones)], Tokens: randomTokens(call)}
					instance.Timestamp, instance.RegisteredTimestamp = start-oneOf[int64](call, 0, 0, 0, 0, 600), start-oneOf[int64](call, 5, 600, 7200)
				} else if isListed && index == changed {
					instance.Timestamp = start + round
					changeInstance(call, &instance, zones)
				} else if index == changed {
					return nil, false, nil
				} else {
					continue
				}
				desc.Ingesters[name] = instance
			}
			return desc, true, nil
		})
		written := heartbeatsOf(instancesIn(cluster[0].store))
		err = cmp.Or(err, cluster.await("the changed ring", func(m *member) bool { return maps.Equal(heartbeatsOf(instancesIn(m.store)), written) }))
		if err = cmp.Or(err, reader.check(call)); err != nil {
			return err
		}
	}
	return cluster[1:].await("the last change at its ring client", func(m *member) bool {
		for name, stored := range instancesIn(m.store) {
			if known, _ := reader.ring.GetInstance(name); !known.Equal(stored) && !slices.Contains(reader.config.ExcludedZones, stored.Zone) {
				return false
			}
		}
		return true
	})
}

func randomTokens(call hearsay.Call) []uint32 {
	return slices.Sorted(slices.Values([]uint32{call.Random.Uint32(), call.Random.Uint32(), call.Random.Uint32()}))
}

func changeInstance(call hearsay.Call, instance *ring.InstanceDesc, zones []string) {
	switch oneOf(call, "state", "state", "tokens", "conflict", "zone", "address", "read-only", "registration") {
	case "state":
		instance.State = oneOf(call, ring.ACTIVE, ring.PENDING, ring.JOINING, ring.LEAVING, ring.LEFT)
	case "tokens":
		instance.Tokens = oneOf(call, nil, randomTokens(call))
	case "conflict":
		instance.Tokens = append(randomTokens(call), 1<<31, 1<<31)
	case "zone":
		instance.Zone = oneOf(call, zones...)
	case "address":
		instance.Addr += "x"
	case "read-only":
		instance.ReadOnly, instance.ReadOnlyUpdatedTimestamp = !instance.ReadOnly, instance.Timestamp
	case "registration":
		instance.RegisteredTimestamp = instance.Timestamp
	}
}
