package hearsay

import (
	"maps"
	"slices"
	"time"
)

// The statuses of members in a view.
const (
	Alive   = "alive"
	Suspect = "suspect"
	Dead    = "dead"
	Left    = "left"
)

// Watch polls the member list and reports its changes. It never returns. `list` returns the status of each member by name, or nil if the
// list cannot be read yet. A member that disappears from the list gets the status `gone`: Dead or Left. Changes are seen up to one
// interval late, and shorter states are missed.
func Watch(every time.Duration, gone string, list func() map[string]string) {
	var before map[string]string
	for ; ; time.Sleep(every) {
		now := list()
		if now == nil || before != nil && maps.Equal(before, now) {
			continue
		}
		report(before, now, gone)
		before = maps.Clone(now)
	}
}

func report(before, now map[string]string, gone string) {
	member := Start(nil)
	status := func(name, status string) {
		if name != member.Name {
			Observe(map[string]any{"kind": "status", "subject": name, "subjectLife": 0, "status": status, "incarnation": 0})
		}
	}
	for _, name := range sortedNames(before) {
		if _, isListed := now[name]; isListed {
			continue
		}
		if before[name] == Alive || before[name] == Suspect {
			status(name, gone)
		}
		if member.TracksRetention && name != member.Name {
			Observe(map[string]any{"kind": "forget", "subject": name})
		}
	}
	view := map[string][]string{Alive: {}, Suspect: {}}
	for _, name := range sortedNames(now) {
		if before[name] != now[name] {
			status(name, now[name])
		}
		if names, isCompared := view[now[name]]; isCompared {
			view[now[name]] = append(names, name)
		}
	}
	View(view)
	update(func() { watched = view })
}

func sortedNames(statuses map[string]string) (names []string) {
	for name := range statuses {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}
