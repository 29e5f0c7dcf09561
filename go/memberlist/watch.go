package main

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-metrics"

	"hearsay.example/hearsay"
)

// watch reports each change of the member's view. The library's metrics and log lines signal when to check for one.
type watch struct {
	metrics.BlackholeSink
	self  string
	dirty chan struct{}
	lock  sync.Mutex
	known map[string]belief
	state userState
	// entries is nil unless the run tracks retention.
	entries *entryReporter
	// hasMetrics is set once the library has counted a change. Old versions report to another metrics package.
	hasMetrics atomic.Bool
}

func newWatch(self string) *watch {
	return &watch{self: self, dirty: make(chan struct{}, 1), known: map[string]belief{}}
}

func (w *watch) look() {
	select {
	case w.dirty <- struct{}{}:
	default:
	}
}

func (w *watch) IncrCounterWithLabels(key []string, _ float32, _ []metrics.Label) {
	signalActivity()
	if len(key) == 3 && key[0] == "memberlist" && key[1] == "msg" {
		w.hasMetrics.Store(true)
		w.look()
	}
}

// Write receives the library's log lines.
func (w *watch) Write(line []byte) (int, error) {
	signalActivity()
	w.look()
	return os.Stderr.Write(line)
}

// failed returns the addresses of the dead members.
func (w *watch) failed() []string {
	w.lock.Lock()
	defer w.lock.Unlock()
	var names []string
	for name, held := range w.known {
		if held.Status == "dead" {
			names = append(names, name)
		}
	}
	// Map iteration order is random.
	slices.Sort(names)
	for index, name := range names {
		names[index] = w.known[name].address
	}
	return names
}

func (w *watch) run(node *node) {
	for ; ; <-w.dirty {
		beliefs := node.beliefs()
		if w.learn(beliefs) {
			hearsay.View(w.view())
		}
		if w.entries != nil {
			w.entries.report(beliefs)
		}
	}
}

func (w *watch) learn(beliefs []belief) bool {
	w.lock.Lock()
	defer w.lock.Unlock()
	hasChanged := false
	for _, now := range beliefs {
		before := w.known[now.Subject]
		if now == before {
			continue
		}
		w.known[now.Subject] = now
		hasChanged = true
		if now.Subject != w.self {
			hearsay.Observe(now)
		}
	}
	return hasChanged
}

func (w *watch) view() map[string][]string {
	w.lock.Lock()
	defer w.lock.Unlock()
	view := map[string][]string{"alive": {}, "suspect": {}}
	for name, held := range w.known {
		if named, isShown := view[held.Status]; isShown {
			view[held.Status] = append(named, name+"/"+strconv.Itoa(held.Life))
		}
	}
	for _, names := range view {
		slices.SortFunc(names, strings.Compare)
	}
	if size := len(w.state.LocalState(false)); size > 0 {
		view["state"] = []string{strconv.Itoa(size) + " bytes"}
	}
	return view
}
