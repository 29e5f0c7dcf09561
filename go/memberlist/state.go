package main

import (
	"fmt"
	"math/rand"
	"sync"
)

// keyBytes is the length of each key in the state.
const keyBytes = 8

// userState is the application's part of a push-pull: preloaded keys, each followed by its value. They never change, so the longer state wins.
type userState struct {
	lock    sync.Mutex
	entries []byte
	// onChange is called when the state has grown.
	onChange func()
}

func (s *userState) LocalState(bool) []byte {
	s.lock.Lock()
	defer s.lock.Unlock()
	return s.entries
}

func (s *userState) MergeRemoteState(entries []byte, _ bool) {
	s.lock.Lock()
	hasGrown := len(entries) > len(s.entries)
	if hasGrown {
		s.entries = entries
	}
	s.lock.Unlock()
	if hasGrown {
		s.onChange()
	}
}

// preload stores the same keys at every member, and returns how many the state holds. Values are random, so they do not compress.
func (s *userState) preload(keys, valueBytes int) int {
	size := keyBytes + valueBytes
	entries := make([]byte, keys*size)
	rand.New(rand.NewSource(1)).Read(entries)
	for key := range keys {
		copy(entries[key*size:], fmt.Sprintf("%0*x", keyBytes, key))
	}
	s.MergeRemoteState(entries, false)
	return len(s.LocalState(false)) / size
}
