package main

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/hashicorp/memberlist"

	"hearsay.example/hearsay"
)

// peer returns a copy of the call's peer. It ends the call unless both are members.
func (n *node) peer(call hearsay.Call) *memberlist.Node {
	rejectIfStopping()
	for _, member := range n.list.Members() {
		if member.Name == call.Peer {
			copied := *member
			return &copied
		}
	}
	panic(failure{hearsay.Rejected("the peer is not a member")})
}

func udpAddress(node *memberlist.Node) net.Addr {
	return &net.UDPAddr{IP: node.Addr, Port: int(node.Port)}
}

// gossipTime is how long it takes to transmit that many full packets often enough.
func (n *node) gossipTime(packets int) time.Duration {
	transmissions := packets * n.config.RetransmitMult * logScale(len(self.Members))
	perRound := max(1, min(n.config.GossipNodes, len(self.Members)-1))
	return time.Duration(1+transmissions/perRound) * n.config.GossipInterval
}

// broadcastTime allows for the backlog of concurrent calls.
func (n *node) broadcastTime() time.Duration { return time.Second + n.gossipTime(48) }

// syncTime is how long two given members may go without a push-pull.
func (n *node) syncTime() time.Duration {
	return time.Duration(5*len(self.Members))*n.config.PushPullInterval + n.config.TCPTimeout
}

// logScale is the log(N+1) of the libraries' formulas.
func logScale(members int) int { return len(strconv.Itoa(members)) }

func metaKey(member string) string { return "meta of " + member }

// writeMeta announces a value of the call's size, and then a short one, so that push-pulls return to their usual size.
func writeMeta(call hearsay.Call, announce func(value string) error) {
	var err error
	for _, value := range []string{string(call.Payload(0)), strconv.Itoa(call.Id)} {
		rejectIfStopping()
		err = cmp.Or(err, announce(value))
	}
	succeed("announcing metadata", err)
}

// peerActions are common to both libraries.
func (n *node) peerActions(join func([]string) (int, error)) []hearsay.Action {
	joinByAddress := func(call hearsay.Call) {
		ip := n.peer(call).Addr.String()
		n.joinPeer(call, join, ip, "[::ffff:"+ip+"]")
	}
	joinByName := func(call hearsay.Call) {
		n.joinPeer(call, func(addresses []string) (int, error) { return joinOrGiveUp(n.list, addresses) }, call.Peer, call.Peer+".")
	}
	return []hearsay.Action{
		{Name: "ping", MaxCount: 4, Timeout: 4*n.config.ProbeTimeout + slack, Run: checked(n.ping)},
		{Name: "join", MaxCount: 3, Timeout: 10*n.config.TCPTimeout + slack, Run: exclusive(joinByAddress)},
		{Name: "join-by-name", MaxCount: 3, Run: checked(joinByName)},
	}
}

// joinOrGiveUp does not wait for a lookup that hangs, for which memberlist has no timeout.
func joinOrGiveUp(list *memberlist.Memberlist, addresses []string) (int, error) {
	var joined int
	done := make(chan error, 1)
	go func() {
		count, err := list.Join(addresses)
		joined = count
		done <- err
	}()
	select {
	case err := <-done:
		return joined, err
	case <-time.After(slack):
		return 0, errors.New("no result in time")
	}
}

func (n *node) ping(call hearsay.Call) {
	peer := n.peer(call)
	for range call.Count {
		start := time.Now()
		rtt, err := n.list.Ping(peer.Name, udpAddress(peer))
		succeed("Ping", err)
		expect(rtt <= time.Since(start), "the round trip is no longer than the call", rtt)
	}
}

// joinPeer writes the peer's address in Count ways, after one that is malformed.
func (n *node) joinPeer(call hearsay.Call, join func([]string) (int, error), hosts ...string) {
	peer := n.peer(call)
	ip, port := peer.Addr.String(), fmt.Sprint(":", peer.Port)
	addresses := []string{pick(call.Random, ip+":port", ip+":65536", "/"+ip, "["+ip+"]]"+port)}
	for range call.Count {
		address := pick(call.Random, hosts...) + pick(call.Random, "", port)
		addresses = append(addresses, n.named(peer.Name, address))
	}
	joined, err := join(addresses)
	hearsay.Assert((joined == 0) == (err != nil), "Join fails if, and only if, it reaches nobody", joined, err)
	succeed("Join", err)
	expect(joined == call.Count, "Join counts the addresses that responded", joined, addresses)
}
