package main

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"hearsay.example/hearsay"
)

// Expiring keys are written once. Every member deletes those that it has had for a while, so that the stores return to their idle size.
const (
	expiringPrefix = "expiring/"
	deletedPrefix  = expiringPrefix + "deleted/"
	// maxCallBytes limits the cost of one call.
	maxCallBytes = 80_000
	// gossipTime is many rounds of gossip.
	gossipTime = 2 * time.Second
)

func init() { parts = append(parts, (*member).useExpiringKeys) }

func (m *member) useExpiringKeys() {
	// Versions without this flag cannot delete keys.
	retention := m.duration("memberlist.obsolete-entries-timeout")
	if retention == 0 {
		return
	}
	create := func(call hearsay.Call) error {
		_, err := m.createKeys(call, expiringPrefix)
		return err
	}
	m.declare(hearsay.Action{Name: "CAS-many-keys", MaxCount: 300, MaxSize: 32, Run: create})
	m.declare(hearsay.Action{Name: "CAS-large-value", MaxSize: maxCallBytes, Run: create})
	m.declare(hearsay.Action{Name: "Delete", MaxCount: 64, Run: func(call hearsay.Call) error {
		keys, err := m.createKeys(call, deletedPrefix)
		// A key is removed by the first cleanup after its retention time.
		call.Send(hearsay.Message{Topic: "deletion", Payloads: keys, Within: m.ifInTouch(2*retention + gossipTime), IsGossip: true})
		time.Sleep(time.Second)
		for _, key := range append(keys, keys[0], []byte("missing")) {
			err = cmp.Or(err, recordClient(m.store).Delete(context.Background(), string(key)))
		}
		return err
	}})
	if hearsay.HasCalls() {
		go m.expireKeys()
	}
}

// keyLifetime is within a retention time of dskit, for which the check of the idle state waits.
func (m *member) keyLifetime() time.Duration { return min(m.syncTime(), m.gossip.LeftIngestersTimeout) }

// ifInTouch returns no deadline if heartbeats are late: the stores may have lost each other although the ring is still healthy.
func (m *member) ifInTouch(within time.Duration) time.Duration {
	for _, instance := range instancesIn(m.store) {
		if time.Since(time.Unix(instance.Timestamp, 0)).Abs() > m.ring.HeartbeatPeriod+gossipTime {
			return 0
		}
	}
	return within
}

func (m *member) createKeys(call hearsay.Call, prefix string) (keys [][]byte, _ error) {
	prefix = fmt.Sprint(prefix, call.Id, "/")
	message := hearsay.Message{Topic: "key", Within: m.syncTime()}
	if strings.HasPrefix(prefix, deletedPrefix) || m.keyLifetime() < m.syncTime() || oneOf(call, false, true) {
		message.Within, message.IsGossip = m.ifInTouch(gossipTime), true
	}
	for index := range max(call.Count, 1) {
		keys, message.Payloads = append(keys, fmt.Append(nil, prefix, index)), append(message.Payloads, call.Payload(index))
	}
	call.Send(message)
	for index, key := range keys {
		if err := put(m.store, string(key), hearsay.Start(nil).Name, string(message.Payloads[index])); err != nil {
			return keys, err
		}
	}
	listed, err := recordClient(m.store).List(context.Background(), prefix)
	if err == nil && len(listed) != len(keys) {
		err = fmt.Errorf("List returned %d of %d keys", len(listed), len(keys))
	}
	return keys, err
}

// expireKeys reports the keys of other members as they come and go, and deletes all keys after their lifetime.
func (m *member) expireKeys() {
	const interval = 500 * time.Millisecond
	type seen struct {
		age      time.Duration
		isRemote bool
	}
	for before := map[string]seen{}; ; time.Sleep(interval) {
		now := map[string]seen{}
		for _, key := range m.store.List(expiringPrefix) {
			entry, isKnown := before[key]
			if !isKnown {
				for writer, one := range recordIn(m.store, key) {
					if entry.isRemote = writer != hearsay.Start(nil).Name; entry.isRemote {
						hearsay.Receive("key", []byte(one.Text))
					}
				}
			}
			if entry.age += interval; entry.age > m.keyLifetime() {
				recordClient(m.store).Delete(context.Background(), key)
			}
			now[key] = entry
		}
		for key, entry := range before {
			if _, isKept := now[key]; !isKept && entry.isRemote && strings.HasPrefix(key, deletedPrefix) {
				hearsay.Receive("deletion", []byte(key))
			}
		}
		before = now
	}
}
