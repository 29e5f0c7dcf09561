package main

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
	"time"

	"hearsay.example/hearsay"
)

// isStopping is set once the member leaves or shuts down, and isShuttingDown only for the latter.
var isStopping, isShuttingDown atomic.Bool

func rejectIfStopping() {
	if isStopping.Load() {
		panic(failure{hearsay.Rejected("this member is leaving or shutting down")})
	}
}

func handleStops(node *node) {
	hearsay.OnLeave(func() {
		isStopping.Store(true)
		if err := node.leave(); err != nil {
			fmt.Fprintln(os.Stderr, err)
		}
	})
	if !hearsay.Flag("shutDown") && !hearsay.HasCalls() {
		return
	}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	go func() {
		<-signals
		isStopping.Store(true)
		isShuttingDown.Store(true)
		awaitActivity(20 * time.Millisecond)
		// After a failed accept, the listener sleeps for up to a second.
		hearsay.MustReturn("Shutdown", 5*time.Second, func() {
			err := errors.Join(node.shutDown(), node.shutDown())
			hearsay.Assert(err == nil, "Shutdown succeeds, also twice", err)
		})
		os.Exit(0)
	}()
}
