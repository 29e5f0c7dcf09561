package main

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/grafana/dskit/kv/memberlist"
	"github.com/grafana/dskit/ring"

	"hearsay.example/hearsay"
)

// reportView reports an instance as alive if it takes writes, as dead if its heartbeat is too old, and otherwise as suspect.
func (m *member) reportView() {
	self, before := hearsay.Start(nil), map[string][2]string{}
	hearsay.Watch(250*time.Millisecond, hearsay.Left, func() map[string]string {
		statuses, entries := map[string]string{}, map[string][2]string{}
		for name := range before {
			entries[name] = [2]string{"removed"}
		}
		for name, instance := range instancesIn(m.store) {
			statuses[name] = hearsay.Suspect
			if !instance.IsHeartbeatHealthy(m.ring.RingConfig.HeartbeatTimeout, time.Now()) {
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

func instancesIn(store *memberlist.KV) map[string]ring.InstanceDesc {
	return ring.GetOrCreateRingDesc(hearsay.Must(store.Get(storedRingKey, nil))).Ingesters
}
