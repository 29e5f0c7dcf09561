package main

import (
	"slices"
	"time"
)

const pollInterval = 10 * time.Millisecond

// happens reports whether the condition holds at some time within the timeout.
func happens(timeout time.Duration, holds func() bool) bool {
	for start := time.Now(); !holds(); time.Sleep(pollInterval) {
		if time.Since(start) > timeout {
			return false
		}
	}
	return true
}

// await returns how long it took.
func await(statement string, holds func() bool) time.Duration {
	start := time.Now()
	expect(happens(patience, holds), statement)
	return time.Since(start)
}

func expectBetween(what string, took, least, most time.Duration) {
	const tolerance = 2 * pollInterval
	expect(least-tolerance <= took && took <= most+tolerance, what+" takes the configured time", took, "is not from", least, "to", most)
}

func every[T any](items []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(items, func(item T) bool { return !holds(item) })
}
