package main

import (
	"errors"
	"log"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/hashicorp/memberlist"

	"hearsay.example/hearsay"
)

func init() {
	memberlistActions = append(memberlistActions,
		hearsay.Action{Name: "loopback-admission", MaxSize: 1000, IsLocal: true, Timeout: loopbackTimeout, Run: func(call hearsay.Call) error {
			return onLoopback(admissions()...)(call)
		}},
		hearsay.Action{Name: "loopback-keys", MaxSize: 1000, IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(rotateKey)},
	)
}

// veto refuses the member of that name.
type veto string

func (v veto) NotifyAlive(peer *memberlist.Node) error {
	return v.NotifyMerge([]*memberlist.Node{peer})
}

func (v veto) NotifyMerge(peers []*memberlist.Node) error {
	if slices.ContainsFunc(peers, func(peer *memberlist.Node) bool { return peer.Name == string(v) }) {
		return errors.New("vetoed")
	}
	return nil
}

func admissions() []func(*loopback) {
	const nothing, all = "", "join listed packet stream"
	key, label := fields{"SecretKey": keyOf(0)}, fields{"Label": "one"}
	lenient := fields{"SecretKey": keyOf(0), "GossipVerifyIncoming": false, "GossipVerifyOutgoing": false}
	versions := func(least, current, most int) fields {
		return fields{"DelegateProtocolMin": least, "DelegateProtocolVersion": current, "DelegateProtocolMax": most}
	}
	return []func(*loopback){
		admission("equal keys", key, key, all),
		admission("different keys", key, fields{"SecretKey": keyOf(3)}, nothing),
		admission("a guest without a key", key, nil, nothing),
		admission("a host without a key", nil, key, nothing),
		admission("optional encryption", lenient, nil, all),
		admission("optional encryption, which the guest demands", lenient, key, "listed packet stream"),
		admission("different labels", label, fields{"Label": "other"}, nothing),
		admission("a guest without a label", label, nil, nothing),
		admission("a host without a label", nil, label, nothing),
		admission("a label that was removed on the way", fields{"Label": "one", "SkipInboundLabelCheck": true}, nil, all),
		admission("a label that was not removed", fields{"Label": "one", "SkipInboundLabelCheck": true}, label, nothing),
		admission("an allowed network", fields{"CIDRsAllowed": []net.IPNet{network("127.0.0.0/30")}}, nil, all),
		admission("another network", fields{"CIDRsAllowed": []net.IPNet{network("127.0.0.1/32")}}, nil, "join packet stream"),
		admission("overlapping versions", versions(1, 2, 3), versions(2, 3, 4), all),
		admission("too new a guest", versions(1, 2, 3), versions(2, 4, 4), "packet stream"),
		admission("too old a guest", versions(2, 2, 3), versions(1, 1, 3), "packet stream"),
		admission("a veto of Merge", fields{"Merge": veto("guest")}, fields{"Merge": veto("host")}, "packet stream"),
		admission("a veto of Alive", fields{"Alive": veto("guest")}, nil, "join packet stream"),
		admission("an address without the required name", nil, fields{"RequireNodeNames": true}, "packet stream"),
		admission("equal names", nil, fields{"Name": "host"}, "join packet stream"),
		refusal(fields{"ProtocolVersion": memberlist.ProtocolVersionMin - 1}),
		refusal(fields{"ProtocolVersion": memberlist.ProtocolVersionMax + 1}),
		refusal(fields{"SecretKey": []byte("short")}),
		refusal(fields{"SecretKey": []byte("short"), "Keyring": &memberlist.Keyring{}}),
		refusal(fields{"Logger": log.Default()}),
		refusal(fields{"Label": strings.Repeat("x", 256)}),
		refusal(fields{"AdvertiseAddr": "no address"}),
		takenPort,
	}
}

// admission lets a guest join a host and send it messages. `works` lists what must succeed; the rest must fail.
func admission(name string, ofHost, ofGuest fields, works string) func(*loopback) {
	return func(l *loopback) {
		l.common = withoutProbes()
		host, guest := l.create(l.config("host", ofHost)), l.create(l.config("guest", fields{"BindAddr": "127.0.0.2"}, ofGuest))
		check := func(what string, hasWorked bool) {
			expectEqual(name+": "+what, hasWorked, strings.Contains(works, what))
		}
		check("join", guest.join(host) == nil)
		check("packet", delivers(guest.SendBestEffort, host, l.Payload(0)))
		check("stream", delivers(guest.SendReliable, host, l.Payload(1)))
		check("listed", happens(2*gossipInterval, func() bool { return host.NumMembers() == 2 }))
	}
}

func expectRefusal(config *memberlist.Config, why any) {
	list, err := memberlist.Create(config)
	if err == nil {
		list.Shutdown()
	}
	expect(err != nil, "Create refuses an invalid Config", why)
}

func refusal(invalid fields) func(*loopback) {
	return func(l *loopback) {
		config := l.config("a", invalid)
		l.connect(config)
		expectRefusal(config, slices.Sorted(maps.Keys(invalid)))
	}
}

func takenPort(l *loopback) {
	expectRefusal(l.config("b", fields{"BindPort": l.start("a").node.Port}), "the port is taken")
}

// rotateKey takes each step at one member after the other. Messages get through at every stage.
func rotateKey(l *loopback) {
	old, next := keyOf(l.Random.Intn(3)), keyOf(3+l.Random.Intn(3))
	l.common["SecretKey"] = old
	// Version 1 pads what it encrypts.
	a, b := l.start("a", fields{"ProtocolVersion": 1}), l.start("b")
	for _, step := range []func(*memberlist.Keyring) error{
		func(keyring *memberlist.Keyring) error { return keyring.AddKey(next) },
		func(keyring *memberlist.Keyring) error { return keyring.UseKey(next) },
		func(keyring *memberlist.Keyring) error { return keyring.RemoveKey(old) },
	} {
		for _, m := range []*member{a, b} {
			succeed("changing the keyring", step(m.config.Keyring))
			l.Size += l.Random.Intn(8)
			payload := l.Payload(0)
			expect(delivers(a.SendBestEffort, b, payload) && delivers(b.SendBestEffort, a, payload), "packets arrive during a key rotation")
			expect(delivers(a.SendReliable, b, payload) && delivers(b.SendReliable, a, payload), "streams arrive during a key rotation")
		}
	}
	expect(l.start("old").join(b) != nil, "a removed key is refused")
	keyring, _ := memberlist.NewKeyring(nil, old)
	succeed("Join with a SecretKey that overrides the keyring's", l.start("new", fields{"Keyring": keyring, "SecretKey": next}).join(b))
}
