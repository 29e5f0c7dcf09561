package main

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/grafana/dskit/ring"

	"hearsay.example/hearsay"
)

func init() {
	ringChecks = append(ringChecks, (*ringReader).checkShards, (*ringReader).checkTokenRanges)
}

// checkShards uses few tenants and sizes, so that many shards come from the cache.
func (r *ringReader) checkShards(call hearsay.Call) {
	r.checkEntries(r.ring)
	hearsay.Assert(r.ring.InstancesCount() == len(r.instances), "a ring client has all instances")
	tenant, now := oneOf(call, "tenant-1", "tenant-2"), time.Now()
	for _, size := range []int{0, 1, 3, 6} {
		lookback := oneOf(call, 10*time.Second, time.Hour)
		subring := r.ring.ShuffleShard(tenant, size)
		current, recent := r.checkEntries(subring), r.checkEntries(r.ring.ShuffleShardWithLookback(tenant, size, lookback, now))
		for _, name := range current {
			hearsay.Assert(!r.instances[name].ReadOnly, "a shard has no read-only instance", name)
			hearsay.Assert(slices.Contains(recent, name), "a shard with lookback includes the current one", current, recent)
		}
		limit := cmp.Or(size, math.MaxInt32)
		expected := min(limit, r.ring.WritableInstancesWithTokensCount())
		if zones := r.ring.Zones(); r.config.ZoneAwarenessEnabled {
			expected = 0
			for _, zone := range zones {
				expected += min((limit+len(zones)-1)/len(zones), r.ring.WritableInstancesWithTokensInZoneCount(zone))
			}
		}
		hearsay.Assert(subring.InstancesWithTokensCount() == expected, "a shard has its size, as far as there are instances", size, current, expected)
		if call.Random.Intn(8) == 0 {
			r.ring.CleanupShuffleShardCache(tenant)
			isStable := slices.Equal(current, r.checkEntries(r.ring.ShuffleShard(tenant, size))) &&
				slices.Equal(recent, r.checkEntries(r.ring.ShuffleShardWithLookback(tenant, size, lookback, now)))
			hearsay.Assert(isStable, "a cached shard equals a new one", size, current, recent)
		}
	}
	writable := r.names(func(instance ring.InstanceDesc) bool { return instance.State == ring.ACTIVE })
	hearsay.Assert(slices.Equal(r.checkEntries(r.ring.GetSubringForOperationStates(ring.Write)), writable), "the subring for writes has the active instances")
}

// checkEntries checks the entries and counts of a ring or subring, and returns the names in it.
func (r *ringReader) checkEntries(subring ring.ReadRing) []string {
	type counts struct{ all, withTokens, writable int }
	names, zones := r.names(func(instance ring.InstanceDesc) bool { return subring.HasInstance(instance.Id) }), map[string]counts{}
	for _, name := range names {
		instance, err := subring.(*ring.Ring).GetInstance(name)
		hearsay.Assert(err == nil && instance.Equal(r.instances[name]), "a ring client and its shards have the latest entries", name)
		zone := zones[instance.Zone]
		if zone.all++; len(instance.Tokens) > 0 {
			if zone.withTokens++; !instance.ReadOnly {
				zone.writable++
			}
		}
		zones[instance.Zone] = zone
	}
	hearsay.Assert(subring.InstancesCount() == len(names), "a shard has no removed instance", names)
	for zone, expected := range zones {
		found := counts{subring.InstancesInZoneCount(zone), subring.InstancesWithTokensInZoneCount(zone), subring.WritableInstancesWithTokensInZoneCount(zone)}
		hearsay.Assert(found == expected, "a ring client counts the instances of each zone", zone, found, expected)
	}
	return names
}

func (r *ringReader) checkTokenRanges(hearsay.Call) {
	for name, instance := range r.instances {
		// Token ranges need as many zones as replicas.
		ranges, err := r.ring.GetTokenRangesForInstance(name)
		for otherName, other := range r.instances {
			if err == nil && other.Zone == instance.Zone && len(other.Tokens) > 0 {
				hearsay.Assert(ranges.IncludesKey(other.Tokens[0]-1) == (otherName == name), "an instance owns the keys before its tokens", name, otherName)
			}
		}
	}
}
