package main

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/grafana/dskit/ring"

	"hearsay.example/hearsay"
)

func init() { ringChecks = append(ringChecks, (*ringReader).checkReplicas) }

func (r *ringReader) checkReplicas(call hearsay.Call) {
	owners := map[uint32]string{}
	for name, instance := range r.instances {
		for _, token := range instance.Tokens {
			if other, isTaken := owners[token]; isTaken {
				hearsay.Assert(false, "a token has one owner", name, other)
			}
			owners[token] = name
		}
	}
	tokens := slices.Sorted(maps.Keys(owners))
	keys := []uint32{0, math.MaxUint32, call.Random.Uint32()}
	if len(tokens) > 0 {
		keys = append(keys, oneOf(call, tokens...), oneOf(call, tokens...)-1)
	}
	for _, key := range keys {
		op := oneOf(call, ring.Write, ring.WriteNoExtend, ring.Read, ring.Reporting)
		healthy := r.healthy(op)
		descs, hosts, zones := ring.MakeBuffersForGet()
		set, err := r.ring.Get(key, op, oneOf(call, nil, descs), oneOf(call, nil, hosts), zones)
		all, _ := r.ring.GetAllHealthy(op)
		wide, wideErr := r.ring.GetReplicationSetForOperation(op)
		if !slices.Equal(healthy, r.healthy(op)) {
			continue
		}
		hearsay.Assert(slices.Equal(idsOf(all), healthy), "GetAllHealthy returns the healthy instances", idsOf(all), healthy)
		if factor := r.config.ReplicationFactor; !r.config.ZoneAwarenessEnabled && len(tokens) > 0 {
			spare := len(healthy) - max(len(r.instances), factor) + factor/2
			hearsay.Assert((wideErr == nil) == (spare >= 0) && wide.MaxErrors == max(spare, 0), "a read of all instances may miss a minority of replicas", wideErr)
		}
		next := max(0, slices.IndexFunc(tokens, func(token uint32) bool { return token > key }))
		replicas := r.walk(slices.Concat(tokens[next:], tokens[:next]), owners, op)
		quorum := max(len(replicas), r.config.ReplicationFactor)/2 + 1
		live := slices.DeleteFunc(healthy, func(name string) bool { return !slices.Contains(replicas, name) })
		hearsay.Assert((err == nil) == (len(live) >= quorum), "Get succeeds if a quorum of replicas is healthy", live, quorum, err)
		if err == nil {
			hearsay.Assert(slices.Equal(idsOf(set), live) && set.MaxErrors == len(live)-quorum, "Get returns the owners of the next tokens", idsOf(set), live)
		}
	}
}

// walk returns the first distinct owners of the tokens, one from each zone if zones matter. Those in some states do not count.
func (r *ringReader) walk(tokens []uint32, owners map[uint32]string, op ring.Operation) (replicas []string) {
	var zones []string
	for _, token := range tokens {
		if len(zones) == r.config.ReplicationFactor {
			break
		}
		instance := r.instances[owners[token]]
		if slices.Contains(replicas, owners[token]) || r.config.ZoneAwarenessEnabled && instance.Zone != "" && slices.Contains(zones, instance.Zone) {
			continue
		}
		replicas = append(replicas, owners[token])
		if !op.ShouldExtendReplicaSetOnState(instance.State) {
			zones = append(zones, instance.Zone)
		}
	}
	return replicas
}

func (r *ringReader) healthy(op ring.Operation) []string {
	return r.names(func(instance ring.InstanceDesc) bool {
		return op.IsInstanceInStateHealthy(instance.State) && time.Since(time.Unix(instance.Timestamp, 0)) <= r.config.HeartbeatTimeout
	})
}

func idsOf(set ring.ReplicationSet) []string { return slices.Sorted(slices.Values(set.GetIDs())) }
