package main

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"reflect"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"

	"hearsay.example/hearsay"
)

func init() {
	memberlistActions = append(memberlistActions, hearsay.Action{Name: "loopback-transports", MaxCount: 255, MaxSize: 1000, IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(
		useMockNetwork, useGateway, parseNetworks,
	)})
}

// ingester is a transport that also takes packets and streams from the application.
type ingester interface {
	memberlist.Transport
	IngestPacket(conn net.Conn, from net.Addr, now time.Time, shouldClose bool) error
	IngestStream(conn net.Conn) error
}

// pipeOf returns a connection that has what `write` writes.
func pipeOf(write func(net.Conn)) net.Conn {
	reader, writer := net.Pipe()
	go func() {
		defer writer.Close()
		writer.SetDeadline(time.Now().Add(patience))
		write(writer)
	}()
	return reader
}

// useMockNetwork has silent members, because a packet to one that has shut down would block for ever.
func useMockNetwork(l *loopback) {
	var mock memberlist.MockNetwork
	ofA, ofB := mock.NewTransport("a"), mock.NewTransport("b")
	a := l.create(l.config("a", silent(), fields{"Transport": struct{ memberlist.Transport }{ofA}}))
	b := l.create(l.config("b", silent(), fields{"Transport": ofB, "RequireNodeNames": true}))
	succeed("Join", a.join(b))
	payload := l.Payload(0)
	toAddress := func(to *memberlist.Node, message []byte) error { return b.SendToAddress(to.FullAddress(), message) }
	expect(delivers(a.SendBestEffort, b, payload) && delivers(toAddress, a, payload) && delivers(b.SendReliable, a, payload), "MockNetwork delivers")
	for _, name := range []string{"", "unknown"} {
		to := &memberlist.Node{Name: name, Addr: a.node.Addr, Port: a.node.Port}
		expect(toAddress(to, payload) != nil && b.SendReliable(to, payload) != nil, "a message needs a known name", name)
	}
	expect(a.SendToAddress(memberlist.Address{Addr: "127.0.0.1"}, payload) != nil, "an address needs a port")
}

// gateway checks and removes the label of what a member sends, and hands it to another member's transport.
type gateway struct {
	memberlist.Transport
	label string
	to    ingester
}

func (g gateway) WriteTo(packet []byte, _ string) (time.Time, error) {
	packet, label, err := memberlist.RemoveLabelHeaderFromPacket(packet)
	if err == nil && label == g.label {
		conn := pipeOf(func(conn net.Conn) { conn.Write(packet) })
		err = g.to.IngestPacket(conn, conn.RemoteAddr(), time.Now(), true)
	}
	return time.Now(), err
}

func (g gateway) DialTimeout(string, time.Duration) (net.Conn, error) {
	near, far := net.Pipe()
	go func() {
		if conn, label, err := memberlist.RemoveLabelHeaderFromStream(far); err != nil || label != g.label || g.to.IngestStream(conn) != nil {
			far.Close()
		}
	}()
	return near, nil
}

func useGateway(l *loopback) {
	var mock memberlist.MockNetwork
	label := strings.Repeat("x", l.Count)
	l.common["Label"] = label
	sockets, err := listen(l.config("b"))
	succeed("NewNetTransport", err)
	for _, transport := range []ingester{sockets, mock.NewTransport("b")} {
		b := l.create(l.config("b", silent(), fields{"Transport": transport, "SkipInboundLabelCheck": true}))
		a := l.create(l.config("a", silent(), fields{"Transport": gateway{mock.NewTransport("a"), label, transport}}))
		expect(delivers(a.SendBestEffort, b, l.Payload(0)) && delivers(a.SendReliable, b, l.Payload(1)), "ingested messages arrive")
		expect(transport.IngestPacket(pipeOf(func(net.Conn) {}), nil, time.Now(), true) != nil, "an empty packet is refused")
	}
	for _, length := range []int{0, l.Count, memberlist.LabelMaxSize + 1} {
		label := strings.Repeat("x", length)
		header, err := memberlist.AddLabelHeaderToPacket(nil, label)
		expect((err != nil) == (length > memberlist.LabelMaxSize), "LabelMaxSize is enforced", length)
		written, _ := io.ReadAll(pipeOf(func(conn net.Conn) { memberlist.AddLabelHeaderToStream(conn, label) }))
		expect(bytes.Equal(written, header), "packets and streams have the same label header", length)
	}
}

func parseNetworks(l *loopback) {
	bits := 24 + l.Random.Intn(9)
	cidr := fmt.Sprint("127.0.0.0/", bits)
	networks, err := memberlist.ParseCIDRs([]string{" " + cidr})
	succeed("ParseCIDRs", err)
	partly, err := memberlist.ParseCIDRs([]string{"invalid", cidr})
	expect(err != nil && reflect.DeepEqual(partly, networks), "ParseCIDRs reports an invalid network, and returns the others")
	config := memberlist.Config{CIDRsAllowed: networks}
	expectEqual("IPAllowed", config.IPAllowed(net.IPv4(127, 0, 0, byte(l.Count))) == nil, l.Count < 1<<(32-bits))
}
