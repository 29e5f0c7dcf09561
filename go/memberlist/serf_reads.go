//go:build !noserf

package main

import (
	"maps"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/serf/serf"

	"hearsay.example/hearsay"
)

// serfEventView is the member list that follows from the events.
type serfEventView struct {
	lock   sync.Mutex
	states map[string]string
}

// stateOf returns what events tell about a member. There is none for the intent to leave.
func stateOf(member serf.Member) string {
	if member.Status == serf.StatusLeaving {
		member.Status = serf.StatusAlive
	}
	return member.Status.String() + " " + member.Addr.String() + " " + member.Tags["life"] + " " + member.Tags["meta"]
}

func (v *serfEventView) apply(event serf.MemberEvent) {
	v.lock.Lock()
	defer v.lock.Unlock()
	for _, member := range event.Members {
		if event.Type == serf.EventMemberReap {
			delete(v.states, member.Name)
			continue
		}
		v.states[member.Name] = stateOf(member)
		hearsay.Hold(metaKey(member.Name), member.Tags["meta"])
		fits := (event.Type == serf.EventMemberFailed) == (member.Status == serf.StatusFailed) &&
			(event.Type == serf.EventMemberLeave) == (member.Status == serf.StatusLeft)
		hearsay.Assert(fits, "an event's type fits its members' status", event, member.Status)
	}
}

func (v *serfEventView) view() map[string]string {
	v.lock.Lock()
	defer v.lock.Unlock()
	return maps.Clone(v.states)
}

func assertAnnounced(m serf.Member, config *serf.Config) {
	isComplete := m.Name != "" && m.Tags["life"] != "" && m.Addr != nil && int(m.Port) == config.MemberlistConfig.BindPort &&
		0 < m.ProtocolMin && m.ProtocolMin <= m.ProtocolCur && m.ProtocolCur <= m.ProtocolMax &&
		0 < m.DelegateMin && m.DelegateMin <= m.DelegateCur && m.DelegateCur <= m.DelegateMax && m.DelegateCur == config.ProtocolVersion
	hearsay.Assert(isComplete, "a member is as it was announced", m)
}

func statOf(stats map[string]string, name string) int {
	value, _ := strconv.Atoi(stats[name])
	return value
}

// countsOf returns the numbers of members by Stats and NumNodes, and by Members.
func countsOf(instance *serf.Serf) (any, any) {
	stats, members := instance.Stats(), instance.Members()
	counts := map[serf.MemberStatus]int{}
	for _, member := range members {
		counts[member.Status]++
	}
	return [...]int{instance.NumNodes(), statOf(stats, "members"), statOf(stats, "failed"), statOf(stats, "left")},
		[...]int{len(members), len(members), counts[serf.StatusFailed], counts[serf.StatusLeft]}
}

// lastStats is the result of an earlier read.
var lastStats atomic.Pointer[map[string]string]

func (a *agent) read() {
	before, stats := lastStats.Load(), a.serf.Stats()
	lastStats.Store(&stats)
	for _, clock := range []string{"member_time", "event_time", "query_time"} {
		now := statOf(stats, clock)
		hearsay.Assert(now > 0 && (before == nil || now >= statOf(*before, clock)), "Lamport clocks never go back", clock, now)
	}
	assertAgreement("Stats and NumNodes count Members", func() (any, any) { return countsOf(a.serf) })
	if a.members != nil {
		assertAgreement("events agree with Members", a.views)
	}
	isEncrypted := a.config.EncryptionEnabled()
	hearsay.Assert(a.serf.EncryptionEnabled() == isEncrypted && stats["encrypted"] == strconv.FormatBool(isEncrypted), "encryption is as configured")
	coordinate, err := a.serf.GetCoordinate()
	hearsay.Assert((err != nil) == a.serfConfig.DisableCoordinates && (err != nil || coordinate.Height > 0), "the coordinate is valid unless disabled", err)
	// A member that has left forgets itself.
	if a.serf.State() == serf.SerfAlive {
		local := a.serf.LocalMember()
		hearsay.Assert(local.Name == self.Name && local.Addr.String() == self.Address, "LocalMember is as configured", local)
		_, isCached := a.serf.GetCachedCoordinate(self.Name)
		hearsay.Assert(isCached != a.serfConfig.DisableCoordinates, "the own coordinate is cached unless disabled")
	}
}

// views returns the members by the events, and by Members.
func (a *agent) views() (any, any) {
	listed := map[string]string{}
	for _, member := range a.serf.Members() {
		listed[member.Name] = stateOf(member)
	}
	return a.members.view(), listed
}
