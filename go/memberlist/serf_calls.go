//go:build !noserf

package main

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"

	"hearsay.example/hearsay"
)

// maxEncodingBytes is more than Serf's encoding adds to a payload.
const maxEncodingBytes = 224

// maxAttempts is how often a query is repeated, since gossip may miss a member.
const maxAttempts = 8

func (a *agent) actions() []hearsay.Action {
	queryTime := maxAttempts * time.Duration(a.serfConfig.QueryTimeoutMult*logScale(len(self.Members)+1)) * a.config.GossipInterval
	return append(a.peerActions(func(addresses []string) (int, error) { return a.serf.Join(addresses, false) }), []hearsay.Action{
		repeated("read", a.read),
		{Name: "set-tags", MaxSize: memberlist.MetaMaxSize - 32, Timeout: 2*a.serfConfig.BroadcastTimeout + slack, Run: exclusive(a.setTags)},
		{Name: "user-event", MaxCount: 8, MaxSize: 1024, Run: checked(a.userEvent)},
		{Name: "query", MaxSize: 4096, Timeout: queryTime + slack, Run: checked(a.query)},
		{Name: "manage-keys", Needs: []string{"Keyring"}, Timeout: 4*queryTime + slack, Run: exclusive(a.manageKeys)},
	}...)
}

func (a *agent) handle(event serf.Event) {
	switch event := event.(type) {
	case serf.MemberEvent:
		if a.members != nil {
			a.members.apply(event)
		}
		for _, member := range event.Members {
			assertAnnounced(member, a.serfConfig)
		}
	case serf.UserEvent:
		if !strings.HasPrefix(event.Name, self.Name+" ") {
			hearsay.Receive("user-event", event.Payload)
		}
	case *serf.Query:
		hearsay.Receive("query", event.Payload)
		if event.Respond(event.Payload) == nil {
			hearsay.Assert(event.Respond(nil) != nil, "a query takes one response")
		}
	}
}

func (a *agent) setTags(call hearsay.Call) {
	writeMeta(call, func(value string) error {
		if a.members != nil {
			call.Write(metaKey(self.Name), value, a.syncTime())
		}
		tags := ownTags()
		tags["meta"] = value
		err := a.serf.SetTags(tags)
		if err != nil && a.gossipTime(2) > a.serfConfig.BroadcastTimeout {
			return hearsay.Rejected("gossip is too slow for BroadcastTimeout")
		}
		return err
	})
}

// userEvent sends few bytes, because every later push-pull repeats them.
func (a *agent) userEvent(call hearsay.Call) {
	a.peer(call)
	limit := min(eventSizeLimit(a.serfConfig), packetRoom(a.config))
	call.Size = min(call.Size/call.Count, limit-maxEncodingBytes/2)
	payloads := payloadsOf(call)
	call.Send(hearsay.Message{Topic: "user-event", Payloads: payloads, Within: a.syncTime() + coalescePeriod, AtMostOnce: true, IsGossip: true})
	for index, payload := range payloads {
		succeed("UserEvent", a.serf.UserEvent(fmt.Sprint(self.Name+" ", call.Id, index), payload, pick(call.Random, false, true)))
	}
}

// eventSizeLimit was a constant in old versions.
func eventSizeLimit(config *serf.Config) int {
	return cmp.Or(get[int](config, "UserEventSizeLimit"), serf.UserEventSizeLimit)
}

// retry repeats a query until it succeeds. With few transmissions for the cluster's size, it may well not.
func (a *agent) retry(what string, attempt func(number int) error) {
	var err error
	for number := range maxAttempts {
		rejectIfStopping()
		if err = attempt(number); err == nil {
			return
		}
	}
	if a.config.RetransmitMult < 4 || len(beliefsOf(a.list)) > a.list.NumMembers() {
		err = hearsay.Rejected("gossip may miss members: " + err.Error())
	}
	succeed(what, err)
}

// query asks the peer and this member to echo a payload.
func (a *agent) query(call hearsay.Call) {
	a.peer(call)
	call.Size = min(call.Size, min(a.serfConfig.QuerySizeLimit, a.serfConfig.QueryResponseSizeLimit)-maxEncodingBytes)
	targets := slices.Compact(sorted([]string{call.Peer, self.Name}))
	params := serf.QueryParam{FilterNodes: targets, RequestAck: pick(call.Random, false, true), RelayFactor: uint8(call.Random.Intn(4))}
	params.FilterTags = pick(call.Random, nil, map[string]string{"life": `^\d+$`})
	a.retry("Query", func(attempt int) error {
		payload := call.Payload(attempt)
		call.Send(hearsay.Message{Topic: "query", Payloads: [][]byte{payload}, To: targets, AtMostOnce: true})
		acks, responders := ask(a.serf, payload, &params)
		if !slices.Equal(responders, targets) || params.RequestAck && !slices.Equal(acks, targets) {
			return fmt.Errorf("of %v, %v acknowledged and %v responded", targets, acks, responders)
		}
		return nil
	})
}

// ask runs a query to its end, and returns who acknowledged it and who echoed the payload, both sorted.
func ask(instance *serf.Serf, payload []byte, params *serf.QueryParam) (acks, responders []string) {
	result, err := instance.Query("echo", payload, params)
	succeed("Query", err)
	for response := range result.ResponseCh() {
		hearsay.Assert(bytes.Equal(response.Payload, payload), "a response belongs to its query", response.From)
		hearsay.Assert(!slices.Contains(responders, response.From), "a member responds once", response.From)
		responders = append(responders, response.From)
	}
	hearsay.Assert(result.Finished() && !time.Now().Before(result.Deadline()), "a query ends at its deadline")
	hearsay.Assert((result.AckCh() != nil) == (params != nil && params.RequestAck), "acks come only on request")
	if result.AckCh() != nil {
		for name := range result.AckCh() {
			hearsay.Assert(!slices.Contains(acks, name), "a member acknowledges once", name)
			acks = append(acks, name)
		}
	}
	return sorted(acks), sorted(responders)
}

var encodeKey = base64.StdEncoding.EncodeToString

// manageKeys makes only shared keys primary, because a member may miss any step.
func (a *agent) manageKeys(call hearsay.Call) {
	manager, extra := a.serf.KeyManager(), encodeKey(keyOf(3+call.Id))
	a.retry("InstallKey", func(int) error { return errorOf(manager.InstallKey(extra)) })
	a.retry("UseKey", func(int) error { return errorOf(manager.UseKey(encodeKey(pick(call.Random, sharedKeys()...)))) })
	a.retry("ListKeys", func(int) error {
		listed, err := manager.ListKeys()
		expect(err != nil || len(listed.Messages) > 0 || listed.Keys[extra] == listed.NumNodes, "all members list an installed key", listed)
		return err
	})
	a.retry("RemoveKey", func(int) error { return errorOf(manager.RemoveKey(extra)) })
}
