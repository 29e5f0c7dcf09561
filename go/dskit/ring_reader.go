package main

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/grafana/dskit/kv"
	"github.com/grafana/dskit/ring"

	"hearsay.example/hearsay"
)

// ringReader is a ring client together with the entries that it was last given, from which its answers can be recomputed.
type ringReader struct {
	kv.Client
	ring   *ring.Ring
	config ring.Config
	// lock holds back updates of the client and of instances.
	lock      sync.Mutex
	instances map[string]ring.InstanceDesc
}

// ringChecks compare a reader's answers with its entries.
var ringChecks []func(*ringReader, hearsay.Call)

func init() {
	parts = append(parts, func(m *member) {
		var reader *ringReader
		if hearsay.HasCalls() {
			reader = m.startReader()
		}
		m.declare(hearsay.Action{Name: "read-ring", Run: func(call hearsay.Call) error { return reader.check(call) }})
	})
}

func (m *member) startReader() *ringReader {
	r := &ringReader{Client: m.newClient(ring.GetCodec()), config: m.ring.RingConfig}
	r.ring = hearsay.Must(ring.NewWithStoreClientAndStrategy(r.config, ringName, ringKey, r, ring.NewDefaultReplicationStrategy(), m.metrics, logger))
	hearsay.Check(r.ring.StartAsync(context.Background()))
	return r
}

func (r *ringReader) Get(ctx context.Context, key string) (any, error) {
	value, err := r.Client.Get(ctx, key)
	r.remember(value)
	return value, err
}

func (r *ringReader) WatchKey(ctx context.Context, key string, update func(any) bool) {
	r.Client.WatchKey(ctx, key, func(value any) bool {
		r.lock.Lock()
		defer r.lock.Unlock()
		r.remember(value)
		return update(value)
	})
}

func (r *ringReader) remember(value any) {
	r.instances = map[string]ring.InstanceDesc{}
	for name, instance := range ring.GetOrCreateRingDesc(value).Ingesters {
		hearsay.Assert(instance.State != ring.LEFT, "clients see no tombstones", name)
		if !slices.Contains(r.config.ExcludedZones, instance.Zone) {
			r.instances[name] = instance
		}
	}
}

func (r *ringReader) check(call hearsay.Call) error {
	if err := r.ring.AwaitRunning(context.Background()); err != nil {
		return err
	}
	// This read is concurrent with updates.
	r.ring.ShuffleShard("concurrent", 2).Get(call.Random.Uint32(), ring.Read, nil, nil, nil)
	r.ring.CleanupShuffleShardCache("concurrent")
	r.lock.Lock()
	defer r.lock.Unlock()
	for _, check := range ringChecks {
		check(r, call)
	}
	return nil
}

// names returns the sorted names of the instances that match.
func (r *ringReader) names(matches func(ring.InstanceDesc) bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.instances)), func(name string) bool { return !matches(r.instances[name]) })
}
