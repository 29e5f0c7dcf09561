package main

import (
	"io"
	"log"
	"net"
	"time"

	"github.com/hashicorp/memberlist"

	"hearsay.example/hearsay"
)

func listen(config *memberlist.Config) (*memberlist.NetTransport, error) {
	logger := log.New(config.LogOutput, "", log.LstdFlags)
	return memberlist.NewNetTransport(&memberlist.NetTransportConfig{BindAddrs: []string{config.BindAddr}, BindPort: config.BindPort, Logger: logger})
}

// sizeCheckingTransport is a plain Transport, without the methods of NodeAwareTransport.
type sizeCheckingTransport struct {
	memberlist.Transport
	config *memberlist.Config
}

func (t sizeCheckingTransport) WriteTo(packet []byte, address string) (time.Time, error) {
	// memberlist adds the checksum after it has filled the packet.
	const checksumBytes = 5
	hearsay.Assert(len(packet) <= t.config.UDPBufferSize+checksumBytes, "packets fit UDPBufferSize", len(packet))
	return t.Transport.WriteTo(packet, address)
}

// The first byte on a connection of tcpTransport.
const (
	carriesPacket = iota
	carriesStream
)

// tcpTransport sends each packet over a connection of its own, and returns that connection's errors.
type tcpTransport struct {
	*memberlist.NetTransport
	packets chan *memberlist.Packet
	streams chan net.Conn
	closed  chan struct{}
}

func overTCP(inner *memberlist.NetTransport) memberlist.Transport {
	t := tcpTransport{inner, make(chan *memberlist.Packet), make(chan net.Conn), make(chan struct{})}
	go func() {
		for {
			select {
			case conn := <-inner.StreamCh():
				go t.receive(conn)
			case <-inner.PacketCh():
			case <-t.closed:
				return
			}
		}
	}()
	return struct{ memberlist.Transport }{t}
}

func (t tcpTransport) receive(conn net.Conn) {
	conn.SetDeadline(time.Now().Add(time.Second))
	var kind [1]byte
	if _, err := conn.Read(kind[:]); err == nil && kind[0] == carriesStream {
		select {
		case t.streams <- conn:
			return
		case <-t.closed:
		}
	} else if data, err := io.ReadAll(conn); err == nil && len(data) > 2 {
		from := &net.TCPAddr{IP: conn.RemoteAddr().(*net.TCPAddr).IP, Port: int(data[0])<<8 | int(data[1])}
		select {
		case t.packets <- &memberlist.Packet{Buf: data[2:], From: from, Timestamp: time.Now()}:
		case <-t.closed:
		}
	}
	conn.Close()
}

func (t tcpTransport) open(address string, timeout time.Duration, first []byte) (net.Conn, error) {
	conn, err := t.NetTransport.DialTimeout(address, timeout)
	if err != nil {
		return nil, err
	}
	if _, err = conn.Write(first); err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

// WriteTo puts this member's port before the packet, for replies.
func (t tcpTransport) WriteTo(packet []byte, address string) (time.Time, error) {
	port := t.GetAutoBindPort()
	conn, err := t.open(address, time.Second, append([]byte{carriesPacket, byte(port >> 8), byte(port)}, packet...))
	if err == nil {
		err = conn.Close()
	}
	return time.Now(), err
}

func (t tcpTransport) DialTimeout(address string, timeout time.Duration) (net.Conn, error) {
	return t.open(address, timeout, []byte{carriesStream})
}

func (t tcpTransport) PacketCh() <-chan *memberlist.Packet { return t.packets }
func (t tcpTransport) StreamCh() <-chan net.Conn           { return t.streams }

func (t tcpTransport) Shutdown() error {
	defer close(t.closed)
	return t.NetTransport.Shutdown()
}
