package hearsay

import (
	"fmt"
	"hash/fnv"
	"time"
	"unicode/utf8"
)

// Message is what a call sends to other members.
type Message struct {
	// Topic names the way of sending, and must be a constant: failures are grouped by it.
	Topic    string
	Payloads [][]byte
	// To has the names of the recipients. It defaults to all other members.
	To []string
	// Within is how soon after the call's return the payloads arrive on a healthy cluster. If it is 0, they need not.
	Within time.Duration
	// AtMostOnce means that no process receives a payload twice.
	AtMostOnce bool
	// IsGossip means that a payload may miss some recipients by chance, but not all.
	IsGossip bool
}

// Payload returns printable bytes that are unique to the call and the index, and compress poorly. There are Size of them, or as many as
// uniqueness needs.
func (c Call) Payload(index int) []byte {
	const alphabet = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"
	payload := fmt.Appendf(make([]byte, 0, c.Size), "%d-%d-", c.Id, index)
	// Knuth's linear congruential generator.
	for state := uint64(c.Id)<<32 | uint64(index); len(payload) < c.Size; {
		state = state*6364136223846793005 + 1442695040888963407
		payload = append(payload, alphabet[state>>58])
	}
	return payload
}

// Send records a message. Call it before the library gets the payloads.
func (c Call) Send(message Message) {
	payloads := make([]string, len(message.Payloads))
	for index, payload := range message.Payloads {
		payloads[index] = digest(payload)
	}
	observation := map[string]any{
		"kind": "send", "call": c.Id, "topic": message.Topic, "payloads": payloads,
		"withinMs": message.Within.Milliseconds(), "atMostOnce": message.AtMostOnce, "isGossip": message.IsGossip,
	}
	if message.To != nil {
		observation["to"] = message.To
	}
	Observe(observation)
}

// Receive records that the library delivered a payload. It must have been sent under this topic, to this member.
func Receive(topic string, payload []byte) {
	Observe(map[string]any{"kind": "receive", "topic": topic, "payload": digest(payload)})
}

// Write records a change of replicated state; an empty value is a deletion. Call it before the library gets the value. Each key has one
// writer. While its process runs, all members hold the last value once the cluster has been healthy for `within`. Failures are grouped by
// the call's action.
func (c Call) Write(key, value string, within time.Duration) {
	Observe(map[string]any{
		"kind": "write", "call": c.Id, "key": digest([]byte(key)), "value": digest([]byte(value)), "withinMs": within.Milliseconds(),
	})
}

// Hold records the value that this member's replica, or a watcher of it, has from now on.
func Hold(key, value string) {
	if HasCalls() {
		Observe(map[string]any{"kind": "hold", "key": digest([]byte(key)), "value": digest([]byte(value))})
	}
}

// digest keeps short text readable.
func digest(data []byte) string {
	const maxBytes, prefixBytes = 48, 12
	if len(data) <= maxBytes && utf8.Valid(data) {
		return string(data)
	}
	hash := fnv.New64a()
	hash.Write(data)
	return fmt.Sprintf("%s... (%d bytes, %x)", truncate(string(data[:min(len(data), prefixBytes)])), len(data), hash.Sum64())
}
