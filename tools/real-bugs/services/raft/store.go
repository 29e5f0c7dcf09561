package main

import (
	"encoding/json"
	"io"
	"maps"
	"sync"

	"github.com/hashicorp/raft"
)

// A write with an empty value deletes its key.
type write struct{ Key, Value string }

// store is the replicated state machine.
type store struct {
	sync.Mutex
	values snapshot
}

func (s *store) get(key string) string {
	s.Lock()
	defer s.Unlock()
	return s.values[key]
}

func (s *store) Apply(entry *raft.Log) any {
	var w write
	if err := json.Unmarshal(entry.Data, &w); err != nil {
		panic(err)
	}
	s.Lock()
	defer s.Unlock()
	if w.Value == "" {
		delete(s.values, w.Key)
	} else {
		s.values[w.Key] = w.Value
	}
	return nil
}

func (s *store) Snapshot() (raft.FSMSnapshot, error) {
	s.Lock()
	defer s.Unlock()
	return maps.Clone(s.values), nil
}

func (s *store) Restore(source io.ReadCloser) error {
	values := snapshot{}
	if err := json.NewDecoder(source).Decode(&values); err != nil {
		return err
	}
	s.Lock()
	defer s.Unlock()
	s.values = values
	return nil
}

type snapshot map[string]string

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if err := json.NewEncoder(sink).Encode(s); err != nil {
		sink.Cancel()
		return err
	}
	return sink.Close()
}

func (snapshot) Release() {}
