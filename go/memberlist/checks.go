package main

import (
	"errors"
	"fmt"
	"math/rand"
	"reflect"
	"slices"
	"sync"
	"time"

	"hearsay.example/hearsay"
)

// failure ends an action with an error, which is a violation only on a healthy cluster.
type failure struct{ error }

// checked adapts a function that uses the checks of this file, in its own goroutine only.
func checked(run func(hearsay.Call)) func(hearsay.Call) error {
	return func(call hearsay.Call) (err error) {
		defer func() {
			switch thrown := recover().(type) {
			case nil:
			case failure:
				err = thrown.error
			default:
				panic(thrown)
			}
		}()
		run(call)
		return nil
	}
}

func succeed(what string, err error) {
	if err != nil {
		panic(failure{fmt.Errorf("%s: %w", what, err)})
	}
}

func expect(holds bool, statement string, details ...any) {
	if holds {
		return
	}
	if len(details) > 0 {
		statement += fmt.Sprint(": ", details)
	}
	panic(failure{errors.New("expected that " + statement)})
}

// expectEqual compares how values print, so nil equals empty.
func expectEqual(what string, got, want any) {
	if fmt.Sprint(got) != fmt.Sprint(want) {
		panic(failure{fmt.Errorf("%s: got %v, expected %v", what, got, want)})
	}
}

// slack is the part of a timeout that allows for preempted goroutines.
const slack = 15 * time.Second

// assertAgreement asserts that two readings are equal. They are not taken atomically, so they may differ for a moment.
func assertAgreement(name string, read func() (any, any)) {
	a, b := read()
	// A pause of the process must not use up the attempts.
	for attempts := slack / 2 / pollInterval; attempts > 0 && !reflect.DeepEqual(a, b); attempts-- {
		time.Sleep(pollInterval)
		a, b = read()
	}
	hearsay.Assert(reflect.DeepEqual(a, b) || isShuttingDown.Load(), name, a, b)
}

func pick[T any](random *rand.Rand, values ...T) T { return values[random.Intn(len(values))] }

func errorOf[T any](_ T, err error) error { return err }

// journal is a list that several goroutines use.
type journal[T any] struct {
	lock  sync.Mutex
	items []T
}

func (j *journal[T]) add(item T) {
	j.lock.Lock()
	defer j.lock.Unlock()
	j.items = append(j.items, item)
}

func (j *journal[T]) all() []T {
	j.lock.Lock()
	defer j.lock.Unlock()
	return slices.Clone(j.items)
}

func sorted(items []string) []string { return slices.Sorted(slices.Values(items)) }

// exclusive is like checked, and rejects a call while another runs.
func exclusive(run func(hearsay.Call)) func(hearsay.Call) error {
	var lock sync.Mutex
	return func(call hearsay.Call) error {
		if !lock.TryLock() {
			return hearsay.Rejected("another call of this action is running")
		}
		defer lock.Unlock()
		return checked(run)(call)
	}
}
