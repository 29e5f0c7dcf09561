package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"hearsay.example/hearsay"
)

func init() {
	localAction(hearsay.Action{Name: "local-replication", MaxCount: 16, MaxSize: 2048}, 4, replicate)
	localAction(hearsay.Action{Name: "local-contention", MaxCount: 16}, 2, contend)
	localAction(hearsay.Action{Name: "local-shutdown"}, 2, shutDown)
}

// replicate writes at random stores, and waits until a watcher at each has heard of everything.
func replicate(call hearsay.Call, cluster localCluster) error {
	const key = "replicated"
	var heard sync.Map
	for _, m := range cluster {
		go recordClient(m.store).WatchKey(context.Background(), key, func(value any) bool {
			heard.Store(m, value)
			return true
		})
	}
	time.Sleep(pollInterval)
	written := record{}
	for index := range call.Count {
		name, text := fmt.Sprint(index), string(call.Payload(index))
		if err := put(oneOf(call, cluster...).store, key, name, text); err != nil {
			return err
		}
		written[name] = field{1, text}
	}
	return cluster.await("all writes at its watchers", func(m *member) bool {
		value, _ := heard.Load(m)
		return maps.Equal(recordOf(value), written)
	})
}

// contend adds to a counter concurrently, also with callbacks that fail or change nothing.
func contend(call hearsay.Call, cluster localCluster) error {
	const key = "counter"
	store := cluster[0].store
	if err := put(store, key, key, ""); err != nil {
		return err
	}
	var sum atomic.Int64
	var writers sync.WaitGroup
	for index := range int64(call.Count) {
		kind, mayRetry := oneOf(call, "add", "add", "add", "fail", "decline", "same", "wrong type"), oneOf(call, true, true, false)
		writers.Go(func() {
			ctx, cancel := context.WithTimeout(context.Background(), 1500*time.Millisecond)
			defer cancel()
			attempts := 0
			err := recordClient(store).CAS(ctx, key, func(in any) (any, bool, error) {
				attempts++
				time.Sleep(time.Millisecond)
				if kind == "same" {
					return in, mayRetry, nil
				}
				recordOf(in)[key] = field{Version: recordOf(in)[key].Version + index + 1}
				switch kind {
				case "fail":
					return in, mayRetry, errors.New(kind)
				case "decline":
					return nil, mayRetry, nil
				case "wrong type":
					return kind, mayRetry, nil
				}
				return in, mayRetry, nil
			})
			hearsay.Assert(kind == "add" || (err == nil) == (kind == "decline"), "CAS fails unless its callback changes the value or returns nil", kind, err)
			hearsay.Assert(err == nil || ctx.Err() != nil || (attempts > 1) == mayRetry, "CAS retries if its callback says so", kind, attempts)
			if kind == "add" && err == nil {
				sum.Add(index + 1)
			}
		})
	}
	writers.Wait()
	hasSum := func(m *member) bool { return recordIn(m.store, key)[key].Version == 1+sum.Load() }
	hearsay.Assert(hasSum(cluster[0]), "exactly the successful calls of CAS take effect")
	return cluster.await("the counter's last value", hasSum)
}

// shutDown stops a store that is in use. It must end its watchers, and still send its last write.
func shutDown(call hearsay.Call, cluster localCluster) error {
	const key = "last"
	leaving, ctx := cluster[1], context.Background()
	client := recordClient(leaving.store)
	var watchers sync.WaitGroup
	watchers.Go(func() { client.WatchKey(ctx, key, func(any) bool { return true }) })
	watchers.Go(func() { client.WatchPrefix(ctx, "", func(string, any) bool { return true }) })
	delay := oneOf(call, 0, 2*time.Second)
	time.Sleep(delay)
	err := errors.Join(put(cluster[0].store, "incoming", key, key), put(leaving.store, key, key, key))
	stop(leaving.store)
	hearsay.MustReturn("a watcher of a stopped store", 5*time.Second, watchers.Wait)
	hearsay.Assert(put(leaving.store, key, key, "") != nil, "a stopped store refuses writes")
	// It may be lost among the messages of the join, or with few retransmissions. Zone-aware routing may have no peer for it.
	if err != nil || delay == 0 || leaving.gossip.RetransmitMult < 4 || leaving.ring.Zone != "" {
		return err
	}
	return cluster[:1].await("the last write before a shutdown", func(m *member) bool { return recordIn(m.store, key)[key].Text == key })
}
