// A server of libp2p's Kademlia DHT, on TCP, Noise and yamux. Its view is its routing table.
package main

import (
	"context"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p"
	dht "github.com/libp2p/go-libp2p-kad-dht"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/security/noise"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	"hearsay.example/hearsay"
)

func keyOf(name string) crypto.PrivKey {
	key, _, err := crypto.GenerateEd25519Key(strings.NewReader(name + strings.Repeat(" ", 32)))
	return hearsay.Must(key, err)
}

func main() {
	member, names := hearsay.Start(nil), map[peer.ID]string{}
	host := hearsay.Must(libp2p.New(libp2p.Identity(keyOf(member.Name)), libp2p.ListenAddrStrings("/ip4/0.0.0.0/tcp/4001"),
		libp2p.Transport(tcp.NewTCPTransport), libp2p.Security(noise.ID, noise.New)))
	node := hearsay.Must(dht.New(host, dht.Mode(dht.ModeServer), dht.RoutingTableRefreshPeriod(30*time.Second)))
	for _, name := range member.Members {
		id := hearsay.Must(peer.IDFromPrivateKey(keyOf(name)))
		names[id] = name
		go func() {
			other := hearsay.Must(peer.AddrInfoFromString("/dns4/" + name + "/tcp/4001/p2p/" + id.String()))
			for ; name != member.Name; time.Sleep(10 * time.Second) {
				host.Connect(context.Background(), *other)
			}
		}()
	}
	hearsay.Watch(250*time.Millisecond, hearsay.Dead, func() map[string]string {
		statuses := map[string]string{member.Name: hearsay.Alive}
		for _, id := range node.RoutingTable().ListPeers() {
			statuses[names[id]] = hearsay.Alive
		}
		return statuses
	})
}
