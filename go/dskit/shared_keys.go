package main

import (
	"cmp"
	"fmt"
	"time"

	"hearsay.example/hearsay"
)

// All members write to the shared keys, each process to its own field. They are never deleted.
const sharedPrefix = "shared/"

var sharedKeys = []string{sharedPrefix + "a", sharedPrefix + "ab"}

func init() { parts = append(parts, (*member).useSharedKeys) }

func (m *member) useSharedKeys() {
	turn, own := make(chan struct{}, 1), ""
	m.declare(hearsay.Action{Name: "CAS", MaxCount: 8, MaxSize: 1024, Run: func(call hearsay.Call) error {
		turn <- struct{}{}
		defer func() { <-turn }()
		own = cmp.Or(own, fmt.Sprint(hearsay.Start(nil).Name, "-", call.Id))
		for index := range call.Count {
			key, text := oneOf(call, sharedKeys...), string(call.Payload(index))
			call.Write(key+"/"+own, text, m.syncTime())
			if err := put(m.store, key, own, text); err != nil {
				return err
			}
		}
		return nil
	}})
	if hearsay.HasCalls() {
		go m.reportSharedKeys()
	}
}

func (m *member) reportSharedKeys() {
	// The store has a goroutine for each key. These exist from the start, so that they are part of the idle state.
	for _, key := range sharedKeys {
		put(m.store, key, hearsay.Start(nil).Name, "")
	}
	for before := (record{}); ; time.Sleep(500 * time.Millisecond) {
		now := m.sharedFields()
		for name, old := range before {
			hearsay.Assert(now[name].Version >= old.Version, "the store keeps what it has merged", name)
		}
		for name, one := range now {
			if one.Text != before[name].Text {
				hearsay.Hold(name, one.Text)
			}
		}
		before = now
	}
}

// sharedFields returns the fields of all shared keys, as KEY/FIELD.
func (m *member) sharedFields() record {
	all := record{}
	for _, key := range sharedKeys {
		for name, one := range recordIn(m.store, key) {
			all[key+"/"+name] = one
		}
	}
	return all
}
