package main

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// The first byte of a connection tells the peer what to do with it.
const (
	echo        = iota // Send back what arrives.
	neverRead          // Keep the connection open.
	countLater         // Send an address. After a connection to it, read to the end and send the number of bytes.
	closeAtOnce        // Close without unread data.
	closeUnread        // Close when more data has arrived, without reading it.
	closedPorts        // Send a TCP and a UDP address on which nothing listens.
	echoPackets        // Send the address of a socket that echoes datagrams.
	relay              // Send an address, and join this connection with the next one to it.
)

// runPeer also keeps a journal of its starts and signals in a file, and reports it at each start.
func runPeer(address string) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	journal := must(os.OpenFile("journal", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644))
	must(journal.WriteString("start;"))
	listener := must(net.Listen("tcp", address))
	report("journal", string(must(os.ReadFile("journal"))))
	fmt.Println("listening on", listener.Addr())
	go serve(listener)
	received := <-signals
	time.Sleep(100 * time.Millisecond)
	must(fmt.Fprintf(journal, "%v;", received))
}

func localPeer() string {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	go serve(listener)
	return listener.Addr().String()
}

func serve(listener net.Listener) {
	for {
		go respond(must(listener.Accept()).(*net.TCPConn))
	}
}

func respond(conn *net.TCPConn) {
	defer conn.Close()
	request := make([]byte, 1)
	if _, err := conn.Read(request); err != nil {
		return
	}
	anyPort := net.JoinHostPort(conn.LocalAddr().(*net.TCPAddr).IP.String(), "0")
	switch request[0] {
	case echo:
		forward(conn, conn)
	case neverRead:
		conn.Write(request)
		time.Sleep(time.Hour)
	case countLater:
		awaitConnection(conn, anyPort).Close()
		fmt.Fprintln(conn, must(io.Copy(io.Discard, conn)))
	case closeUnread:
		conn.Read(request)
	case closedPorts:
		listener, packets := must(net.Listen("tcp", anyPort)), must(net.ListenPacket("udp", anyPort))
		listener.Close()
		packets.Close()
		fmt.Fprintln(conn, listener.Addr(), packets.LocalAddr())
	case echoPackets:
		packets := must(net.ListenPacket("udp", anyPort))
		fmt.Fprintln(conn, packets.LocalAddr())
		for buffer := make([]byte, 1<<16); ; {
			size, from, _ := packets.ReadFrom(buffer)
			packets.WriteTo(buffer[:size], from)
		}
	case relay:
		other := awaitConnection(conn, anyPort)
		defer other.Close()
		done := make(chan struct{})
		go func() { forward(other, conn); close(done) }()
		forward(conn, other)
		<-done
	}
}

// awaitConnection sends the address of a new listener, and returns the first connection to it.
func awaitConnection(conn net.Conn, address string) *net.TCPConn {
	listener := must(net.Listen("tcp", address))
	defer listener.Close()
	fmt.Fprintln(conn, listener.Addr())
	return must(listener.Accept()).(*net.TCPConn)
}

func forward(to, from *net.TCPConn) {
	io.Copy(to, from)
	to.CloseWrite()
}

// ask opens a connection to the peer, and sends a request.
func ask(peer string, request byte) *net.TCPConn {
	conn := must(net.Dial("tcp", peer)).(*net.TCPConn)
	must(conn.Write([]byte{request}))
	return conn
}

// awaitPeer returns the peer's address when the peer has started.
func awaitPeer(peer string) string {
	for ; ; time.Sleep(100 * time.Millisecond) {
		if conn, err := net.Dial("tcp", peer); err == nil {
			defer conn.Close()
			return conn.RemoteAddr().String()
		}
	}
}

// readLine returns the first two words of the peer's response, and reads no further.
func readLine(conn net.Conn) (first, second string) {
	line := []byte{}
	for next := make([]byte, 1); next[0] != '\n'; line = append(line, next[0]) {
		must(conn.Read(next))
	}
	fmt.Sscan(string(line), &first, &second)
	return
}
