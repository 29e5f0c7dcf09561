package main

import (
	"bytes"
	"slices"
	"time"

	"github.com/hashicorp/memberlist"

	"hearsay.example/hearsay"
)

// The first byte of a user message is the index of its topic.
var topics = []string{"best-effort", "reliable", "broadcast"}

func frame(topic string, payload []byte) []byte {
	return append([]byte{byte(slices.Index(topics, topic))}, payload...)
}

func (a *application) NotifyMsg(message []byte) {
	if len(message) > 0 && int(message[0]) < len(topics) {
		hearsay.Receive(topics[message[0]], message[1:])
	} else {
		hearsay.Receive("unknown", message)
	}
}

func (a *application) sendActions() []hearsay.Action {
	streamTimeout := 4*a.config.TCPTimeout + slack
	return []hearsay.Action{
		{Name: "send-best-effort", MaxCount: 16, MaxSize: 9000, Run: checked(a.sendBestEffort)},
		{Name: "send-reliable", MaxCount: 3, MaxSize: 1 << 17, Timeout: streamTimeout, Run: checked(a.sendReliable)},
		{Name: "broadcast", MaxCount: 300, MaxSize: 9000, Run: checked(a.broadcast)},
		{Name: "exchange-state", MaxSize: 1 << 17, Timeout: streamTimeout, Run: exclusive(a.exchangeState)},
	}
}

func payloadsOf(call hearsay.Call) (payloads [][]byte) {
	for index := range call.Count {
		payloads = append(payloads, call.Payload(index))
	}
	return payloads
}

type sender = func(*memberlist.Node, []byte) error

func (a *application) send(call hearsay.Call, message hearsay.Message, senders ...sender) {
	peer := a.peer(call)
	message.Payloads, message.To, message.Within = payloadsOf(call), []string{peer.Name}, time.Second+a.config.ProbeInterval
	call.Send(message)
	for _, payload := range message.Payloads {
		succeed("sending", pick(call.Random, senders...)(peer, frame(message.Topic, payload)))
	}
}

func (a *application) sendBestEffort(call hearsay.Call) {
	call.Size = min(call.Size, packetRoom(a.config))
	senders := []sender{a.list.SendBestEffort, a.list.SendToUDP}
	if !get[bool](a.config, "RequireNodeNames") {
		senders = append(senders, func(to *memberlist.Node, message []byte) error { return a.list.SendTo(udpAddress(to), message) })
	}
	a.send(call, hearsay.Message{Topic: "best-effort"}, senders...)
}

func (a *application) sendReliable(call hearsay.Call) {
	a.send(call, hearsay.Message{Topic: "reliable", AtMostOnce: true}, a.list.SendReliable, a.list.SendToTCP)
}

// broadcast queues a few packets' worth of messages. Recipients do not pass them on.
func (a *application) broadcast(call hearsay.Call) {
	a.peer(call)
	room := packetRoom(a.config)
	call.Size = min(call.Size, room, 4*room/call.Count)
	message := hearsay.Message{Topic: "broadcast", Payloads: payloadsOf(call), IsGossip: true}
	// Otherwise all transmissions may go to the dead.
	if len(a.beliefs()) == a.list.NumMembers() {
		message.Within = a.broadcastTime()
	}
	call.Send(message)
	kind := pick(call.Random, broadcastKinds...)
	for _, payload := range message.Payloads {
		a.queue.QueueBroadcast((&broadcast{kind: kind, key: string(payload), message: frame("broadcast", payload)}).typed())
	}
}

func (a *application) GetBroadcasts(overhead, limit int) [][]byte {
	if a.queue == nil {
		return nil
	}
	return a.queue.GetBroadcasts(piggybackOverhead(overhead, limit), limit)
}

// offerPrefix starts a user state for one recipient. A preloaded state starts with a digit.
const offerPrefix = "to "

// exchangeState carries a payload to the peer as the user state of a join.
func (a *application) exchangeState(call hearsay.Call) {
	peer := a.peer(call)
	payload := call.Payload(0)
	call.Send(hearsay.Message{Topic: "state", Payloads: [][]byte{payload}, To: []string{peer.Name}, Within: time.Second})
	state := append([]byte(offerPrefix+peer.Name+" "), payload...)
	a.offered.Store(&state)
	defer a.offered.Store(nil)
	succeed("Join", a.join(peer.Address()))
}

func (a *application) LocalState(isJoin bool) []byte {
	if offered := a.offered.Load(); offered != nil && isJoin {
		return *offered
	}
	return a.state.LocalState(isJoin)
}

func (a *application) MergeRemoteState(state []byte, isJoin bool) {
	if !bytes.HasPrefix(state, []byte(offerPrefix)) {
		a.state.MergeRemoteState(state, isJoin)
	} else if payload, isForThis := bytes.CutPrefix(state, []byte(offerPrefix+self.Name+" ")); isForThis && isJoin {
		hearsay.Receive("state", payload)
	}
}
