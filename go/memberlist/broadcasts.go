package main

import (
	"sync/atomic"

	"github.com/hashicorp/memberlist"
)

// The glue guards against known failures of memberlist, so that they do not mask others. The option `unguarded` drops one guard in one
// action. corpus/libraries/memberlist/ has the reports.
const (
	emptyQueue    = "empty-queue"
	fullPiggyback = "full-piggyback"
)

var unguarded string

var broadcastKinds = []string{"plain", "named", "unique"}

// broadcast invalidates those with its kind and key, unless it is unique.
type broadcast struct {
	kind, key string
	message   []byte
	finishes  atomic.Int32
}

type namedBroadcast struct{ *broadcast }
type uniqueBroadcast struct{ *broadcast }

func (b namedBroadcast) Name() string    { return b.key }
func (uniqueBroadcast) UniqueBroadcast() {}

func (b *broadcast) typed() memberlist.Broadcast {
	switch b.kind {
	case "named":
		return namedBroadcast{b}
	case "unique":
		return uniqueBroadcast{b}
	}
	return b
}

func (b *broadcast) untyped() *broadcast { return b }
func (b *broadcast) Message() []byte     { return b.message }
func (b *broadcast) Finished()           { b.finishes.Add(1) }

func (b *broadcast) Invalidates(queued memberlist.Broadcast) bool {
	other := queued.(interface{ untyped() *broadcast }).untyped()
	return b.kind != "unique" && b.kind == other.kind && b.key == other.key
}

// maxPacketBytes is the largest UDPBufferSize that is used.
const maxPacketBytes = 1 << 14

// newQueue returns a queue with one broadcast that never fits a packet. That is the guard against emptyQueue: a queue that has run empty
// reuses the ids of broadcasts, which then overwrite each other.
func newQueue(retransmitMult, members int) *memberlist.TransmitLimitedQueue {
	queue := &memberlist.TransmitLimitedQueue{RetransmitMult: retransmitMult, NumNodes: func() int { return members }}
	queue.QueueBroadcast((&broadcast{kind: "unique", message: make([]byte, maxPacketBytes)}).typed())
	return queue
}

// piggybackOverhead is the guard against fullPiggyback: a probe cannot carry more than 255 messages, including memberlist's own.
func piggybackOverhead(overhead, limit int) int {
	const maxMessages, minMessageBytes = 200, 5
	return max(overhead, limit/maxMessages-minMessageBytes+1)
}
