// A failure of go-ethereum's discovery v5, with the public API and on loopback only.
// The subtest named "control" passes, and the other fails as long as the table behaves this way.
package faults

import (
	"crypto/ecdsa"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/p2p/discover"
	"github.com/ethereum/go-ethereum/p2p/enode"
)

// A node that was dropped during an outage should return to the table of a peer that it keeps contacting.
func TestReturnAfterOutage(t *testing.T) {
	for name, restarts := range map[string]bool{"same process": false, "control restarted": true} {
		t.Run(name, func(t *testing.T) {
			key := must(crypto.GenerateKey())
			a, _ := start(t, must(crypto.GenerateKey()), 0)
			b, link := start(t, key, 0)
			isListed := func() bool { return len(a.AllNodes()) == 1 }
			must(b.Ping(a.Self()))
			if !await(isListed) {
				t.Fatal("a never listed b")
			}
			link.isDown.Store(true)
			if !await(func() bool { return !isListed() }) {
				t.Fatal("a never dropped b")
			}
			link.isDown.Store(false)
			if restarts {
				b.Close()
				b, _ = start(t, key, b.Self().UDP())
			}
			pongs := 0
			if !await(func() bool {
				if _, err := b.Ping(a.Self()); err == nil {
					pongs++
				}
				return isListed()
			}) {
				t.Errorf("a has answered %d pings of b in 20 s, and does not list it", pongs)
			}
		})
	}
}

// A socket sends nothing while it is down.
type socket struct {
	*net.UDPConn
	isDown atomic.Bool
}

func (s *socket) WriteToUDPAddrPort(packet []byte, to netip.AddrPort) (int, error) {
	if s.isDown.Load() {
		return len(packet), nil
	}
	return s.UDPConn.WriteToUDPAddrPort(packet, to)
}

func start(t *testing.T, key *ecdsa.PrivateKey, port int) (*discover.UDPv5, *socket) {
	loopback := net.IPv4(127, 0, 0, 1)
	link := &socket{UDPConn: must(net.ListenUDP("udp", &net.UDPAddr{IP: loopback, Port: port}))}
	self := enode.NewLocalNode(must(enode.OpenDB("")), key)
	self.SetStaticIP(loopback)
	self.SetFallbackUDP(link.LocalAddr().(*net.UDPAddr).Port)
	node := must(discover.ListenV5(link, self, discover.Config{PrivateKey: key, PingInterval: 500 * time.Millisecond, RefreshInterval: 2 * time.Second}))
	t.Cleanup(node.Close)
	// A table takes no nodes that contact it before its first refresh is done.
	time.Sleep(5 * time.Second)
	return node, link
}

func await(isDone func() bool) bool {
	for deadline := time.Now().Add(20 * time.Second); !isDone(); time.Sleep(200 * time.Millisecond) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
