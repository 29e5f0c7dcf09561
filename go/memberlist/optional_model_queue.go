package main

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"hearsay.example/hearsay"
)

func init() {
	memberlistActions = append(memberlistActions, hearsay.Action{Name: "model-queue", MaxSize: 64, IsLocal: true, Timeout: loopbackTimeout, Run: checked(compareQueue)})
}

type queued struct {
	*broadcast
	serial, transmissions int
}

// queueModel has the broadcasts of a TransmitLimitedQueue, apart from newQueue's own.
type queueModel struct {
	waiting          []*queued
	maxTransmissions int
}

// sort puts the least transmitted first, then the longest, then the newest.
func (m *queueModel) sort() {
	slices.SortFunc(m.waiting, func(a, b *queued) int {
		return cmp.Or(a.transmissions-b.transmissions, len(b.message)-len(a.message), b.serial-a.serial)
	})
}

// finish removes the broadcasts that the queue must just have finished.
func (m *queueModel) finish(isDue func(*queued) bool) {
	m.waiting = slices.DeleteFunc(m.waiting, func(entry *queued) bool {
		finishes := entry.finishes.Load()
		expect(finishes <= 1 && (finishes == 1) == isDue(entry), "Finished is called once, when a broadcast leaves the queue", entry.kind, finishes)
		return finishes == 1
	})
}

func (m *queueModel) transmit(overhead, limit int) (messages [][]byte) {
	for _, entry := range m.waiting {
		if size := overhead + len(entry.message); size <= limit {
			limit -= size
			entry.transmissions++
			messages = append(messages, entry.message)
		}
	}
	return messages
}

func compareQueue(call hearsay.Call) {
	const steps = 200
	random := call.Random
	members := pick(random, 1, 9, 10, 99, 100)
	queue := newQueue(1+random.Intn(3), members)
	if unguarded == emptyQueue {
		queue.Prune(0)
	}
	guards, model := queue.NumQueued(), queueModel{maxTransmissions: queue.RetransmitMult * logScale(members)}
	for serial := range steps {
		switch roll := random.Intn(20); {
		case roll < 11:
			message := fmt.Appendf(nil, "%0*d", 3+pick(random, 0, call.Size, random.Intn(call.Size+1)), serial)
			added := &broadcast{kind: pick(random, broadcastKinds...), key: pick(random, "a", "b", "c"), message: message}
			queue.QueueBroadcast(added.typed())
			model.finish(func(entry *queued) bool { return added.Invalidates(entry.broadcast) })
			model.waiting = append(model.waiting, &queued{added, serial, 0})
		case roll < 19:
			overhead, limit := random.Intn(4), random.Intn(4*(call.Size+6))
			got, want := queue.GetBroadcasts(overhead, limit), model.transmit(overhead, limit)
			// The order within a packet does not matter.
			slices.SortFunc(got, bytes.Compare)
			slices.SortFunc(want, bytes.Compare)
			expectEqual("GetBroadcasts", fmt.Sprintf("%s", got), fmt.Sprintf("%s", want))
			model.finish(func(entry *queued) bool { return entry.transmissions == model.maxTransmissions })
		default:
			kept := slices.Clone(model.waiting[:random.Intn(len(model.waiting)+1)])
			queue.Prune(guards + len(kept))
			model.finish(func(entry *queued) bool { return !slices.Contains(kept, entry) })
		}
		model.sort()
		expectEqual("NumQueued", queue.NumQueued()-guards, len(model.waiting))
	}
	queue.Reset()
	model.finish(func(*queued) bool { return true })
	expect(queue.NumQueued() == 0 && len(queue.GetBroadcasts(0, maxPacketBytes)) == 0, "Reset empties the queue")
}
