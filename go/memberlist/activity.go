package main

import (
	"time"

	"hearsay.example/hearsay"
)

// activity lets calls overlap with the library's own work. Computation takes no virtual time, so a call at a random moment never would.
var activity = make(chan struct{})

// signalActivity is called when the library logs or counts something, such as a packet.
func signalActivity() {
	select {
	case activity <- struct{}{}:
	default:
	}
}

func awaitActivity(timeout time.Duration) {
	select {
	case <-activity:
	case <-time.After(timeout):
	}
}

// repeated returns an action that reads up to Count times within a few seconds.
func repeated(name string, read func()) hearsay.Action {
	return hearsay.Action{Name: name, MaxCount: 512, Run: func(call hearsay.Call) error {
		for start := time.Now(); call.Count > 0 && time.Since(start) < 4*time.Second; call.Count-- {
			awaitActivity(200 * time.Millisecond)
			read()
		}
		return nil
	}}
}
