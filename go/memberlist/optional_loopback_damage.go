package main

import (
	"errors"
	"io"
	"math/rand"
	"net"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/memberlist"

	"hearsay.example/hearsay"
)

func init() {
	memberlistActions = append(memberlistActions, hearsay.Action{Name: "loopback-damage", MaxSize: 1000, IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(
		damagePackets, truncateStreams, sendStubs,
	)})
}

// positions returns each offset within the headers, and then ever fewer, but always the last.
func positions(length int, random *rand.Rand) (offsets []int) {
	for offset := 0; offset < length-1; offset += 1 + random.Intn(1+offset/8) {
		offsets = append(offsets, offset)
	}
	return append(offsets, max(0, length-1))
}

func expectUnharmed(l *loopback, a, b *member) {
	// Hundreds of damaged packets may still be waiting.
	time.Sleep(patience / 2)
	expectEqual("damaged messages that were delivered", len(b.received.all()), 0)
	expectEqual("members after damaged messages", b.NumMembers(), 2)
	expect(delivers(a.SendBestEffort, b, l.Payload(0)) && delivers(a.SendReliable, b, l.Payload(0)), "intact messages arrive after damaged ones")
}

// damagePackets relies on the checksum of a message to a known node. A ping has none, and is only cut short.
func damagePackets(l *loopback) {
	a, b := l.pair(silent())
	var packets journal[[]byte]
	l.setFilter(func(_, _ string, packet []byte) []byte {
		packets.add(slices.Clone(packet))
		return nil
	})
	succeed("SendBestEffort", a.SendBestEffort(b.node, l.Payload(0)))
	a.Ping(b.node.Name, udpAddress(b.node))
	l.heal()
	for index, packet := range packets.all() {
		for _, offset := range positions(len(packet), l.Random) {
			a.config.Transport.WriteTo(packet[:offset], b.node.Address())
			if index == 0 {
				a.config.Transport.WriteTo(slices.Concat(packet[:offset], []byte{^packet[offset]}, packet[offset+1:]), b.node.Address())
			}
		}
	}
	expectUnharmed(l, a, b)
}

// capture returns what a member writes to a peer that never responds.
func capture(write func(to *memberlist.Node)) []byte {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	succeed("listening", err)
	defer listener.Close()
	address := listener.Addr().(*net.TCPAddr)
	write(&memberlist.Node{Addr: address.IP, Port: uint16(address.Port)})
	listener.SetDeadline(time.Now().Add(patience))
	conn, err := listener.Accept()
	succeed("accepting", err)
	return readToEnd(conn)
}

func readToEnd(conn net.Conn) []byte {
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(patience))
	data, err := io.ReadAll(conn)
	expect(!errors.Is(err, os.ErrDeadlineExceeded), "memberlist closes its streams")
	return data
}

// writeStream either ends the stream after the data, or leaves that to the member's timeout.
func writeStream(to *member, data []byte, ends bool) {
	conn, err := net.DialTimeout("tcp", to.node.Address(), patience)
	succeed("connecting", err)
	conn.Write(data)
	if ends {
		conn.(*net.TCPConn).CloseWrite()
	}
	readToEnd(conn)
}

func truncateStreams(l *loopback) {
	a, b := l.pair(silent())
	stranger := l.start("stranger", silent())
	for _, stream := range [][]byte{
		capture(func(to *memberlist.Node) { a.SendReliable(to, l.Payload(0)) }),
		capture(func(to *memberlist.Node) {
			expect(errorOf(stranger.Join([]string{to.Address()})) != nil, "Join of a silent peer fails")
		}),
	} {
		offsets := positions(len(stream), l.Random)
		for _, offset := range offsets {
			writeStream(b, stream[:offset], true)
		}
		writeStream(b, stream[:pick(l.Random, 0, 1, 2, pick(l.Random, offsets...))%(len(stream)+1)], false)
	}
	expectUnharmed(l, a, b)
}

// sendStubs sends each type of message, and some unknown ones, without a body.
func sendStubs(l *loopback) {
	const userMessage, types = 8, 16
	l.common = nil
	a, b := l.pair(silent())
	for kind := range byte(types) {
		writeStream(b, []byte{kind}, true)
		if kind != userMessage {
			a.config.Transport.WriteTo([]byte{kind}, b.node.Address())
		}
	}
	expectUnharmed(l, a, b)
}
