package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"time"
)

func errorOf[T any](_ T, err error) error { return err }

func readError(conn net.Conn) error { return errorOf(conn.Read(make([]byte, 1))) }

// writeError writes until that fails: the first write to a closed peer succeeds, and provokes a reset.
func writeError(conn net.Conn) (err error) {
	for tries := 0; err == nil && tries < 100; tries++ {
		_, err = conn.Write([]byte{0})
		time.Sleep(50 * time.Millisecond)
	}
	return err
}

func checkConnections(where, peer string) {
	check := func(name string, values ...any) { report(where+" "+name, values...) }

	closedTCP, closedUDP := readLine(ask(peer, closedPorts))
	err := errorOf(net.Dial("tcp", closedTCP))
	check("dial of a closed port", err, errors.Is(err, syscall.ECONNREFUSED))
	packets := must(net.Dial("udp", closedUDP))
	must(packets.Write([]byte{0}))
	packets.SetReadDeadline(time.Now().Add(5 * time.Second))
	check("datagram to a closed port", readError(packets))

	conn := ask(peer, echo)
	must(conn.Write([]byte("text")))
	conn.CloseWrite()
	check("half-close", string(must(io.ReadAll(conn))), errorOf(conn.Write([]byte{0})))
	conn.Close()
	check("use after close", readError(conn), errors.Is(conn.Close(), net.ErrClosed))

	conn = ask(peer, echo)
	conn.SetReadDeadline(time.Now().Add(50 * time.Millisecond))
	check("read deadline", readError(conn))

	// More than the buffers of both sides hold. The writer must block, and the reader later gets exactly what was written.
	conn = ask(peer, countLater)
	trigger, _ := readLine(conn)
	conn.SetWriteDeadline(time.Now().Add(300 * time.Millisecond))
	written, err := conn.Write(make([]byte, 16<<20))
	conn.CloseWrite()
	must(net.Dial("tcp", trigger)).Close()
	received, _ := readLine(conn)
	check("write deadline on a full buffer", err, errors.Is(err, os.ErrDeadlineExceeded), received == fmt.Sprint(written))

	conn = ask(peer, closeAtOnce)
	check("close by the peer", readError(conn), writeError(conn))

	conn = ask(peer, closeUnread)
	must(conn.Write([]byte("unread")))
	check("close with unread data", readError(conn), writeError(conn))

	address, _ := readLine(ask(peer, echoPackets))
	checkDatagrams(check, must(net.Dial("udp", address)))

	if where == "loopback" {
		check("port in use", errorOf(net.Listen("tcp", peer)), errorOf(net.ListenPacket("udp", address)))
	}
}

func checkDatagrams(check func(string, ...any), conn net.Conn) {
	exchange := func(sent []byte, room int) []byte {
		must(conn.Write(sent))
		buffer := make([]byte, room)
		return buffer[:must(conn.Read(buffer))]
	}
	large := bytes.Repeat([]byte("large"), 4000)
	check("datagrams", string(exchange([]byte("truncated"), 5)), len(exchange(nil, 5)), bytes.Equal(exchange(large, 1<<16), large))
	check("oversized datagram", errorOf(conn.Write(make([]byte, 1<<16))))
}

// checkKill opens connections, and waits for the test to kill the peer. The kernel then closes the peer's sockets.
func checkKill(peer string) {
	idle, unread := ask(peer, neverRead), ask(peer, neverRead)
	must(idle.Read(make([]byte, 1)))
	must(unread.Read(make([]byte, 1)))
	must(unread.Write([]byte("unread")))
	fmt.Println("waiting for the kill")
	report("idle connection after a kill", readError(idle), writeError(idle))
	report("connection with unread data after a kill", readError(unread))
	report("dial after a kill", errorOf(net.Dial("tcp", peer)))
}
