// An ingester's part in the ring of Loki, Mimir and Tempo: dskit's lifecycler, on its memberlist store. The flags are dskit's own.
package main

import (
	"context"
	"flag"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/grafana/dskit/dns"
	"github.com/grafana/dskit/kv/codec"
	"github.com/grafana/dskit/kv/memberlist"
	"github.com/grafana/dskit/ring"
	"github.com/grafana/dskit/services"

	"hearsay.example/hearsay"
)

func main() {
	logger := level.NewFilter(log.With(log.NewLogfmtLogger(os.Stderr), "ts", log.DefaultTimestampUTC), level.AllowInfo())
	gossip, config := memberlist.KVConfig{Codecs: []codec.Codec{ring.GetCodec()}}, ring.LifecyclerConfig{}
	gossip.RegisterFlags(flag.CommandLine)
	config.RegisterFlags(flag.CommandLine, logger)
	flag.Parse()
	store := memberlist.NewKV(gossip, logger, dns.NewProvider(dns.GolangResolverType, 0, logger, nil), nil)
	config.RingConfig.KVStore.MemberlistKV = func() (*memberlist.KV, error) { return store, nil }
	lifecycler := hearsay.Must(ring.NewLifecycler(config, nil, "ingester", "ring", false, logger, nil))
	go watch(store, config.RingConfig)

	// Like those services: exit if the lifecycler fails. On SIGTERM stop it first, so that the store can still gossip its last writes.
	untilSignal, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	hearsay.Check(store.StartAsync(context.Background()))
	hearsay.Check(lifecycler.StartAsync(untilSignal))
	if lifecycler.AwaitTerminated(context.Background()); untilSignal.Err() == nil {
		os.Exit(1)
	}
	services.StopAndAwaitTerminated(context.Background(), store)
}

// watch reports an instance as alive if it takes writes, as dead if its heartbeat is too old, and otherwise as suspect.
func watch(store *memberlist.KV, config ring.Config) {
	self, before := hearsay.Start(nil), map[string][2]string{}
	hearsay.Watch(250*time.Millisecond, hearsay.Left, func() map[string]string {
		statuses, entries := map[string]string{}, map[string][2]string{}
		for name := range before {
			entries[name] = [2]string{"removed"}
		}
		for name, instance := range ring.GetOrCreateRingDesc(hearsay.Must(store.Get("collectors/ring", nil))).Ingesters {
			statuses[name] = hearsay.Suspect
			if !instance.IsHeartbeatHealthy(config.HeartbeatTimeout, time.Now()) {
				statuses[name] = hearsay.Dead
			} else if instance.State == ring.ACTIVE && len(instance.Tokens) > 0 {
				statuses[name] = hearsay.Alive
			}
			entries[name] = [2]string{statuses[name], strings.Split(instance.Addr, ":")[0]}
		}
		for _, name := range slices.Sorted(maps.Keys(entries)) {
			if now := entries[name]; now != before[name] {
				entry := map[string]string{"kind": "entry", "id": name, "subject": name, "status": now[0], "address": now[1]}
				if name == self.Name {
					entry["host"] = self.Address
				}
				maps.DeleteFunc(entry, func(_, value string) bool { return value == "" })
				hearsay.Observe(entry)
			}
		}
		before = entries
		return statuses
	})
}
