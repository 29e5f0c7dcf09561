package main

import (
	"context"
	"time"

	"github.com/grafana/dskit/services"

	"hearsay.example/hearsay"
)

const (
	pollInterval = 100 * time.Millisecond
	// stallTime is longer than a goroutine can be preempted.
	stallTime = 3 * time.Second
)

// eventually counts polls instead of reading the clock, so that a pause of the process does not use up the time.
func eventually(within time.Duration, holds func() bool) bool {
	for range within / pollInterval {
		if holds() {
			return true
		}
		time.Sleep(pollInterval)
	}
	return holds()
}

// notifyTime is how soon a watcher hears of a change in its own store.
func (c *config) notifyTime() time.Duration {
	return c.duration("memberlist.notify-interval") + stallTime
}

// syncTime is how soon full state exchanges repair what gossip has missed, or else the ring shows that members are out of touch.
func (c *config) syncTime() time.Duration {
	return max(3*c.gossip.PushPullInterval, c.ring.RingConfig.HeartbeatTimeout+time.Second)
}

func (m *member) isRunning() bool { return m.store.State() == services.Running }

// startTimeout is for calls that wait until the store runs. Before that it may try ten lookups, and then each seed.
const startTimeout = 5 * time.Minute

// declare adds an action whose time limit starts when the store runs, and which may fail once the member shuts down.
func (m *member) declare(action hearsay.Action) {
	run := action.Run
	action.Run = func(call hearsay.Call) (err error) {
		finished := make(chan error, 1)
		go func() { finished <- run(call) }()
		m.store.AwaitRunning(context.Background())
		hearsay.MustReturn(action.Name, 30*time.Second, func() { err = <-finished })
		if m.lifecycler.ServiceContext().Err() != nil {
			return hearsay.Rejected("the member is shutting down")
		}
		return err
	}
	action.Timeout = startTimeout
	hearsay.Declare(action)
}
