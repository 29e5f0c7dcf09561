package main

import (
	"net"
	"slices"
	"strings"
	"time"

	"hearsay.example/hearsay"
)

// entry is an element of the library's member list, whatever its status.
type entry struct {
	Kind    string `json:"kind"`
	Id      string `json:"id"`
	Subject string `json:"subject"`
	Status  string `json:"status"`
	Address string `json:"address,omitempty"`
}

// entryReporter reports each entry that appears, changes or is removed.
type entryReporter struct {
	// listed is sorted by Id.
	listed []entry
}

func byId(a, b entry) int { return strings.Compare(a.Id, b.Id) }

func (r *entryReporter) report(beliefs []belief) {
	listed := make([]entry, len(beliefs))
	for index, held := range beliefs {
		host, _, _ := net.SplitHostPort(held.address)
		listed[index] = entry{"entry", held.Subject, held.Subject, held.Status, host}
	}
	slices.SortFunc(listed, byId)
	for _, before := range r.listed {
		if _, isListed := slices.BinarySearchFunc(listed, before, byId); !isListed {
			hearsay.Observe(entry{"entry", before.Id, before.Subject, "removed", ""})
		}
	}
	for _, now := range listed {
		if index, wasListed := slices.BinarySearchFunc(r.listed, now, byId); !wasListed || r.listed[index] != now {
			hearsay.Observe(now)
		}
	}
	r.listed = listed
}

// lookEvery checks for changes periodically, because memberlist removes dead members without a signal.
func (w *watch) lookEvery(interval time.Duration) {
	for range time.Tick(interval) {
		w.look()
	}
}
