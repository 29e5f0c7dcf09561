package faults

import (
	"fmt"
	"slices"
	"testing"

	"github.com/grafana/dskit/ring"
)

func TestMoreTokens(t *testing.T) {
	for name, count := range map[string]int{"control": 100, "more": 104} {
		t.Run(name, func(t *testing.T) {
			path, saved := t.TempDir()+"/tokens", ring.NewRandomTokenGenerator().GenerateTokens(100, nil)
			check(t, saved.StoreToFile(path))
			store := startStore(t)
			other := startInstance(t, store, "other")
			await(t, "a ring", func() bool { return stateIn(other.KVStore, "other") == "ACTIVE" })

			startInstance(t, store, "a", "-ingester.tokens-file-path="+path, fmt.Sprint("-ingester.num-tokens=", count))
			await(t, "a to be ACTIVE", func() bool { return stateIn(other.KVStore, "a") == "ACTIVE" })
			entry, _ := entryIn(other.KVStore, "a")
			if lost := slices.DeleteFunc(saved, func(token uint32) bool { return slices.Contains(entry.Tokens, token) }); len(lost) > 0 {
				t.Errorf("a lost %d of the tokens in its file", len(lost))
			}
		})
	}
}
