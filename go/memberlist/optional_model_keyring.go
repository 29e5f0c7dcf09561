package main

import (
	"bytes"
	"maps"
	"slices"

	"github.com/hashicorp/memberlist"

	"hearsay.example/hearsay"
)

func init() {
	memberlistActions = append(memberlistActions, hearsay.Action{Name: "model-keyring", IsLocal: true, Timeout: loopbackTimeout, Run: checked(compareKeyring)})
}

func compareKeyring(call hearsay.Call) {
	const steps = 60
	primary := keyOf(call.Random.Intn(6))
	expect(errorOf(memberlist.NewKeyring(sharedKeys(), nil)) != nil, "a keyring needs a primary key")
	expect(errorOf(memberlist.NewKeyring([][]byte{primary[1:]}, primary)) != nil, "NewKeyring refuses an invalid key")
	keyring, err := memberlist.NewKeyring([][]byte{keyOf(0)}, primary)
	succeed("NewKeyring", err)
	installed := map[string]bool{string(primary): true, string(keyOf(0)): true}
	for range steps {
		key, isValid := keyOf(call.Random.Intn(6)), call.Random.Intn(6) > 0
		if !isValid {
			key = pick(call.Random, nil, key[1:], append(key, 0))
		}
		expectEqual("ValidateKey succeeds", memberlist.ValidateKey(key) == nil, isValid)
		switch call.Random.Intn(3) {
		case 0:
			expectEqual("AddKey succeeds", keyring.AddKey(key) == nil, isValid)
			if isValid {
				installed[string(key)] = true
			}
		case 1:
			expectEqual("UseKey succeeds", keyring.UseKey(key) == nil, installed[string(key)])
			if installed[string(key)] {
				primary = key
			}
		case 2:
			expectEqual("RemoveKey succeeds", keyring.RemoveKey(key) == nil, !bytes.Equal(key, primary))
			if !bytes.Equal(key, primary) {
				delete(installed, string(key))
			}
		}
		var keys []string
		for _, key := range keyring.GetKeys() {
			keys = append(keys, string(key))
		}
		expectEqual("GetKeys", sorted(keys), slices.Sorted(maps.Keys(installed)))
		expect(keys[0] == string(primary) && bytes.Equal(keyring.GetPrimaryKey(), primary), "the primary key comes first")
	}
}
