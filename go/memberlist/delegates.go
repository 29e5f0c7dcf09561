package main

import (
	"bytes"
	"maps"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"hearsay.example/hearsay"
)

// eventView is the member list that follows from the events.
type eventView struct {
	lock    sync.Mutex
	members map[string]string
}

func describeNode(node *memberlist.Node) string { return node.Address() + " " + string(node.Meta) }

func (v *eventView) NotifyJoin(node *memberlist.Node)   { v.change(node, false, true) }
func (v *eventView) NotifyUpdate(node *memberlist.Node) { v.change(node, true, true) }
func (v *eventView) NotifyLeave(node *memberlist.Node)  { v.change(node, true, false) }

func (v *eventView) change(node *memberlist.Node, wasMember, isMember bool) {
	v.lock.Lock()
	defer v.lock.Unlock()
	before, wasListed := v.members[node.Name]
	hearsay.Assert(wasListed == wasMember, "joins and leaves alternate, with updates in between", node.Name)
	delete(v.members, node.Name)
	if isMember {
		v.members[node.Name] = describeNode(node)
		hearsay.Assert(before != v.members[node.Name], "an update changes the node", node.Name)
		_, meta := splitMeta(node.Meta)
		hearsay.Hold(metaKey(node.Name), meta)
	}
}

func (v *eventView) view() map[string]string {
	v.lock.Lock()
	defer v.lock.Unlock()
	return maps.Clone(v.members)
}

// checkingDelegate accepts everything, and checks its arguments.
type checkingDelegate struct{ config *memberlist.Config }

func applyDelegateOptions(config *memberlist.Config) {
	for _, field := range []string{"Alive", "Merge", "Conflict", "Ping"} {
		if hearsay.Flag(field) {
			set(config, field, checkingDelegate{config})
		}
	}
	if hearsay.Flag("delegateVersions") {
		config.DelegateProtocolMin, config.DelegateProtocolVersion, config.DelegateProtocolMax = 7, uint8(7+self.Place%3), 9
	}
}

func (d checkingDelegate) NotifyAlive(peer *memberlist.Node) error {
	life, _ := splitMeta(peer.Meta)
	isComplete := peer.Name != "" && life > 0 && peer.Addr != nil && int(peer.Port) == d.config.BindPort &&
		0 < peer.PMin && peer.PMin <= peer.PCur && peer.PCur <= peer.PMax && peer.DMin <= peer.DCur && peer.DCur <= peer.DMax &&
		peer.DMin == d.config.DelegateProtocolMin && peer.DMax == d.config.DelegateProtocolMax
	hearsay.Assert(isComplete, "delegates get a node as it was announced", *peer)
	return nil
}

func (d checkingDelegate) NotifyMerge(peers []*memberlist.Node) error {
	for _, peer := range peers {
		d.NotifyAlive(peer)
	}
	return nil
}

func (checkingDelegate) NotifyConflict(existing, other *memberlist.Node) {
	hearsay.Assert(existing.Name == other.Name && existing.Address() != other.Address(), "a conflict is one name at two addresses", *existing, *other)
}

func (checkingDelegate) AckPayload() []byte { return []byte("ack") }

// NotifyPingComplete may get an empty payload: sequence numbers restart with the process, so an old indirect ack can match a probe.
func (d checkingDelegate) NotifyPingComplete(other *memberlist.Node, _ time.Duration, payload []byte) {
	isIntact := len(payload) == 0 || bytes.Equal(payload, d.AckPayload())
	hearsay.Assert(other.Name != self.Name && isIntact, "a probe returns a peer's AckPayload", other.Name, payload)
}
