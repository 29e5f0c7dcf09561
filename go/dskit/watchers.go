package main

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/grafana/dskit/ring"

	"hearsay.example/hearsay"
)

func init() { parts = append(parts, (*member).useWatchers) }

func (m *member) useWatchers() {
	m.declare(hearsay.Action{Name: "Watch", MaxCount: 32, Run: m.watchBriefly})
	if !hearsay.HasCalls() && m.duration("memberlist.notify-interval") == 0 {
		return
	}
	var heartbeats, fields sync.Map
	go m.newClient(ring.GetCodec()).WatchKey(context.Background(), ringKey, func(value any) bool {
		for name, one := range heartbeatsOf(ring.GetOrCreateRingDesc(value).Ingesters) {
			heartbeats.Store(name, one)
		}
		return true
	})
	go recordClient(m.store).WatchPrefix(context.Background(), sharedPrefix, func(key string, value any) bool {
		hearsay.Assert(slices.Contains(sharedKeys, key), "WatchPrefix reports only keys with its prefix", key)
		for name, one := range recordOf(value) {
			fields.Store(key+"/"+name, one)
		}
		return true
	})
	go m.checkWatcher("WatchKey reports what Get returns", &heartbeats, func() record { return heartbeatsOf(instancesIn(m.store)) })
	go m.checkWatcher("WatchPrefix reports what Get returns", &fields, m.sharedFields)
}

func heartbeatsOf(instances map[string]ring.InstanceDesc) record {
	heartbeats := record{}
	for name, instance := range instances {
		heartbeats[name] = field{Version: instance.Timestamp}
	}
	return heartbeats
}

// checkWatcher asserts that a watcher hears of each changed field in time, from the moment that the store runs.
func (m *member) checkWatcher(assertion string, heard *sync.Map, read func() record) {
	const interval = 500 * time.Millisecond
	m.awaitWatchers()

	for before := read(); m.isRunning(); time.Sleep(interval) {
		now := read()
		for name, stored := range now {
			if stored == before[name] {
				continue
			}
			hearsay.Assert(eventually(m.notifyTime(), func() bool {
				last, hasHeard := heard.Load(name)
				return hasHeard && last.(field).Version >= stored.Version || read()[name].Version < stored.Version || !m.isRunning()
			}), assertion, name)
		}
		before = now
	}
}

// watchBriefly starts watchers, and cancels some. The others must still hear of a write, and end when their callback says so.
func (m *member) watchBriefly(call hearsay.Call) error {
	client, key := recordClient(m.store), oneOf(call, sharedKeys...)
	var watching atomic.Int32
	for range call.Count {
		ctx, cancel := context.WithTimeout(context.Background(), oneOf(call, 0, time.Millisecond, time.Hour, time.Hour))
		defer cancel()
		hasEnded, isPrefix := false, oneOf(call, false, true)
		once := func(any) bool {
			hearsay.Assert(!hasEnded, "a watcher ends when its callback returns false")
			hasEnded = true
			return false
		}
		watching.Add(1)
		go func() {
			defer watching.Add(-1)
			if isPrefix {
				client.WatchPrefix(ctx, key, func(_ string, value any) bool { return once(value) })
			} else {
				client.WatchKey(ctx, key, once)
			}
		}()
	}
	m.awaitWatchers()

	if err := put(m.store, key, hearsay.Start(nil).Name, ""); err != nil {
		return err
	}
	hearsay.Assert(eventually(m.notifyTime(), func() bool { return watching.Load() == 0 || !m.isRunning() }), "all watchers of a key hear of a write")
	return nil
}

// awaitWatchers gives new watchers time to register. Nothing tells when they have, and they miss earlier changes.
func (m *member) awaitWatchers() {
	m.store.AwaitRunning(context.Background())
	eventually(stallTime, func() bool { return false })
}
