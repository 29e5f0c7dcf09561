// A node of Ethereum's discovery protocol. A peer is alive once it has passed the table's liveness check.
package main

import (
	"net"
	"time"

	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/p2p/discover"
	"github.com/ethereum/go-ethereum/p2p/enode"
	"hearsay.example/hearsay"
)

const port = 30303

func main() {
	member, names := hearsay.Start(nil), map[enode.ID]string{}
	config := discover.Config{RefreshInterval: 30 * time.Second}
	for _, name := range member.Members {
		key := hearsay.Must(crypto.ToECDSA(crypto.Keccak256([]byte(name))))
		names[enode.PubkeyToIDV4(&key.PublicKey)] = name
		if name == member.Name {
			config.PrivateKey = key
		} else if ips, err := net.LookupIP(name); err == nil {
			config.Bootnodes = append(config.Bootnodes, enode.NewV4(&key.PublicKey, ips[0], 0, port))
		}
	}
	self := enode.NewLocalNode(hearsay.Must(enode.OpenDB("nodes")), config.PrivateKey)
	self.SetStaticIP(net.ParseIP(member.Address))
	self.SetFallbackUDP(port)
	node := hearsay.Must(discover.ListenV5(hearsay.Must(net.ListenUDP("udp", &net.UDPAddr{Port: port})), self, config))
	hearsay.Watch(250*time.Millisecond, hearsay.Dead, func() map[string]string {
		statuses := map[string]string{member.Name: hearsay.Alive}
		for _, bucket := range node.Nodes() {
			for _, entry := range bucket {
				if name := names[entry.Node.ID()]; entry.Live && name != "" {
					statuses[name] = hearsay.Alive
				}
			}
		}
		return statuses
	})
}
