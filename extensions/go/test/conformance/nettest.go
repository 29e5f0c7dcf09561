package main

import (
	"net"
	"os"
	"testing"

	"golang.org/x/net/nettest"
)

// runNettest prints the output of go test -v, and never returns.
func runNettest(remote string) {
	direct := func() (net.Conn, net.Conn) {
		listener := must(net.Listen("tcp", "127.0.0.1:0"))
		defer listener.Close()
		return must(net.Dial("tcp", listener.Addr().String())), must(listener.Accept())
	}
	relayed := func() (net.Conn, net.Conn) {
		first := ask(remote, relay)
		address, _ := readLine(first)
		return first, must(net.Dial("tcp", address))
	}
	test := func(connect func() (net.Conn, net.Conn)) func(*testing.T) {
		return func(t *testing.T) {
			nettest.TestConn(t, func() (net.Conn, net.Conn, func(), error) {
				a, b := connect()
				return a, b, func() { a.Close(); b.Close() }, nil
			})
		}
	}
	os.Args = []string{os.Args[0], "-test.v"}
	matchAll := func(string, string) (bool, error) { return true, nil }
	testing.Main(matchAll, []testing.InternalTest{{Name: "loopback", F: test(direct)}, {Name: "relayed", F: test(relayed)}}, nil, nil)
}
