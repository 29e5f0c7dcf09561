package main

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/grafana/dskit/ring"

	"hearsay.example/hearsay"
)

func init() {
	parts = append(parts, func(m *member) {
		m.declare(hearsay.Action{Name: "CheckReady", Run: func(hearsay.Call) error { return m.checkReady() }})
		var isChanging atomic.Bool
		m.declare(hearsay.Action{Name: "ChangeReadOnlyState", Run: func(hearsay.Call) error {
			if isChanging.Swap(true) {
				return hearsay.Rejected("an entry can change only once a second")
			}
			defer isChanging.Store(false)
			return m.toggleReadOnly()
		}})
	})
}

type readOnlyLifecycler interface {
	GetReadOnlyState() (bool, time.Time)
	ChangeReadOnlyState(context.Context, bool) error
}

func (m *member) toggleReadOnly() error {
	instance, canChange := m.lifecycler.(readOnlyLifecycler)
	if !canChange {
		return hearsay.Rejected("this lifecycler has no read-only state")
	}
	if instancesIn(m.store)[m.ring.ID].Timestamp > time.Now().Unix() {
		return hearsay.Rejected("an entry from the future cannot change")
	}
	was, _ := instance.GetReadOnlyState()
	if err := instance.ChangeReadOnlyState(context.Background(), !was); err != nil {
		return err
	}
	if is, _ := instance.GetReadOnlyState(); is == was || instancesIn(m.store)[m.ring.ID].ReadOnly == was {
		return errors.New("the read-only state did not change")
	}
	return nil
}

func (m *member) checkReady() error {
	instance, isClassic := m.lifecycler.(*ring.Lifecycler)
	if !isClassic {
		return hearsay.Rejected("BasicLifecycler has no readiness check")
	}
	if err := instance.CheckReady(context.Background()); err != nil {
		return hearsay.Rejected(err.Error())
	}
	hearsay.Assert(instance.CheckReady(context.Background()) == nil, "a ready lifecycler stays ready")
	if state := instance.GetState(); state != ring.ACTIVE {
		return fmt.Errorf("ready while %v", state)
	}
	return nil
}
