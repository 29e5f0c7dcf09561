package main

import (
	"reflect"
	"sync"
	"unsafe"

	"github.com/hashicorp/memberlist"

	"hearsay.example/hearsay"
)

type belief struct {
	Kind    string `json:"kind"`
	Subject string `json:"subject"`
	Life    int    `json:"subjectLife"`
	Status  string `json:"status"`
	// Incarnation is always 0: memberlist forgets dead members, which resets their incarnations.
	Incarnation uint32 `json:"incarnation"`
	address     string
}

// layout has the indexes of memberlist's private fields, because its API exposes neither suspected nor dead members.
type layout struct{ lock, entries, node, state int }

// findLayout goes by types and order, so that the fields may be renamed.
var findLayout = sync.OnceValue(func() layout {
	list, lock := reflect.TypeFor[memberlist.Memberlist](), -1
	for index := range list.NumField() {
		field := list.Field(index).Type
		if field == reflect.TypeFor[sync.RWMutex]() {
			lock = index
		}
		if field.Kind() != reflect.Slice || field.Elem().Kind() != reflect.Pointer {
			continue
		}
		entry := field.Elem().Elem()
		node := indexOfField(entry, func(t reflect.Type) bool { return t == reflect.TypeFor[memberlist.Node]() })
		state := indexOfField(entry, func(t reflect.Type) bool { return t.Kind() == reflect.Int && t.PkgPath() == list.PkgPath() })
		if named, exists := list.FieldByName("nodeLock"); exists && named.Type == reflect.TypeFor[sync.RWMutex]() {
			lock = named.Index[0]
		}
		if lock >= 0 && node >= 0 {
			return layout{lock, index, node, state}
		}
	}
	panic("hearsay cannot read this memberlist's view: Memberlist needs a sync.RWMutex, then a slice of pointers to structs that hold a Node")
})

func indexOfField(of reflect.Type, matches func(reflect.Type) bool) int {
	for index := 0; of.Kind() == reflect.Struct && index < of.NumField(); index++ {
		if matches(of.Field(index).Type) {
			return index
		}
	}
	return -1
}

var statuses = []string{hearsay.Alive, hearsay.Suspect, hearsay.Dead, hearsay.Left}

func beliefsOf(list *memberlist.Memberlist) (beliefs []belief) {
	at, fields := findLayout(), reflect.ValueOf(list).Elem()
	lock := (*sync.RWMutex)(unsafe.Pointer(fields.Field(at.lock).UnsafeAddr()))
	lock.RLock()
	defer lock.RUnlock()
	entries := fields.Field(at.entries)
	for index := range entries.Len() {
		entry := entries.Index(index).Elem()
		node := (*memberlist.Node)(unsafe.Pointer(entry.Field(at.node).UnsafeAddr()))
		var state int64
		if at.state >= 0 {
			state = entry.Field(at.state).Int()
		} else {
			state = entry.Field(at.node).FieldByName("State").Int()
		}
		life, _ := splitMeta(node.Meta)
		beliefs = append(beliefs, belief{"status", node.Name, life, statuses[state], 0, node.Address()})
	}
	return beliefs
}

// statusOf returns "" for a member that is not listed.
func statusOf(list *memberlist.Memberlist, name string) string {
	for _, held := range beliefsOf(list) {
		if held.Subject == name {
			return held.Status
		}
	}
	return ""
}
