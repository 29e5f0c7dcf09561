//go:build !noserf

package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/serf/serf"

	"hearsay.example/hearsay"
)

func init() {
	serfActions = append(serfActions, hearsay.Action{Name: "loopback-keys", MaxCount: 128, IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(
		rotateSerfKey, listManyKeys, failKeyRequests,
	)})
}

// expectErrors returns a check of a request that two members responded to.
func expectErrors(what string, want int) func(*serf.KeyResponse, error) {
	return func(result *serf.KeyResponse, err error) {
		holds := (err != nil) == (want > 0) && result.NumNodes == 2 && result.NumResp == 2 && result.NumErr == want && len(result.Messages) == want
		expect(holds && !slices.Contains(slices.Collect(maps.Values(result.Messages)), ""), fmt.Sprint(what, " fails at ", want, " members"), result, err)
	}
}

func rotateSerfKey(l *loopback) {
	l.common["SecretKey"] = keyOf(0)
	old, next, path := encodeKey(keyOf(0)), encodeKey(keyOf(l.Count)), l.file("keyring")
	members := l.growSerf(l.growSerf(nil, 1, fields{"KeyringFile": path}), 1)
	manager := pick(l.Random, members...).KeyManager()
	expectKeys := func(keys ...string) {
		var stored []string
		content, err := os.ReadFile(path)
		succeed("reading KeyringFile", cmp.Or(err, json.Unmarshal(content, &stored)))
		expectEqual("KeyringFile", stored, keys)
		start := time.Now()
		listed, err := manager.ListKeysWithOptions(&serf.KeyRequestOptions{RelayFactor: uint8(l.Random.Intn(2))})
		expectErrors("ListKeys", 0)(listed, err)
		expectBetween("a request that all respond to", time.Since(start), 0, 2*gossipInterval)
		expect(len(listed.Keys) == len(keys) && every(keys, func(key string) bool { return listed.Keys[key] == 2 }), "ListKeys counts each key", listed.Keys)
		if primary := get[map[string]int](listed, "PrimaryKeys"); primary != nil {
			expectEqual("PrimaryKeys", primary, map[string]int{keys[0]: 2})
		}
	}
	expect(errorOf(manager.InstallKey("not base64")) != nil, "a key must be in base64")
	expectErrors("InstallKey of a short key", 2)(manager.InstallKey(encodeKey([]byte("short"))))
	expectErrors("UseKey of an unknown key", 2)(manager.UseKey(next))
	expectErrors("InstallKey", 0)(manager.InstallKey(next))
	expectKeys(old, next)
	expectErrors("RemoveKey of the primary key", 2)(manager.RemoveKey(old))
	expectErrors("UseKey", 0)(manager.UseKey(next))
	expectKeys(next, old)
	expectErrors("RemoveKey", 0)(manager.RemoveKey(old))
	expectKeys(next)

	succeed("making KeyringFile unwritable", errors.Join(os.Remove(path), os.Mkdir(path, 0o700)))
	expectErrors("InstallKey with an unwritable file", 1)(manager.InstallKey(old))
	expectErrors("UseKey with an unwritable file", 1)(manager.UseKey(old))
	expectErrors("RemoveKey with an unwritable file", 1)(manager.RemoveKey(next))
	l.cut(members[0].node, members[1].node)
	expect(errorOf(manager.ListKeys()) != nil, "a request fails unless all respond")
}

// listManyKeys gets either all keys, or some and a message.
func listManyKeys(l *loopback) {
	l.common["SecretKey"] = keyOf(0)
	a, b := l.serfPair(fields{"QueryResponseSizeLimit": pick(l.Random, 512, 1024)})
	for number := range l.Count {
		succeed("AddKey", b.config.MemberlistConfig.Keyring.AddKey(keyOf(number)))
	}
	listed, err := a.KeyManager().ListKeys()
	succeed("ListKeys", err)
	expect(len(listed.Keys) >= min(l.Count, 4) && (len(listed.Keys) < l.Count) == (len(listed.Messages) > 0), "ListKeys says if it is incomplete", len(listed.Keys), listed.Messages)
}

func failKeyRequests(l *loopback) {
	delete(l.common, "SecretKey")
	a, _ := l.serfPair()
	manager, check := a.KeyManager(), expectErrors("a key request without encryption", 2)
	check(manager.ListKeys())
	for _, request := range []func(string) (*serf.KeyResponse, error){manager.InstallKey, manager.UseKey, manager.RemoveKey} {
		check(request(encodeKey(keyOf(0))))
	}
}
