// A member of one gossipsub topic. It uses only TCP and dials only the peers that it is given: there is no discovery,
// relay or port mapping.
package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"flag"
	"log"
	"math"
	"os"
	"time"

	"github.com/libp2p/go-libp2p"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
)

const topicName = "messages"

func main() {
	address := flag.String("address", "127.0.0.1", "the IPv4 address to listen on")
	idontwant := flag.Bool("idontwant", true, "tell mesh peers which messages have arrived")
	validation := flag.Duration("validation", 0, "how long the validation of a message takes")
	flag.Parse()
	name, peers := must(os.Hostname()), flag.Args()

	node := must(libp2p.New(
		libp2p.Identity(keyOf(name)),
		libp2p.Transport(tcp.NewTCPTransport, tcp.DisableReuseport()),
		libp2p.ListenAddrStrings("/ip4/"+*address+"/tcp/4001"),
		libp2p.DisableRelay(),
		libp2p.DisableMetrics(),
		// The default limits the connections from one subnet, and all members are in one.
		libp2p.ResourceManager(&network.NullResourceManager{}),
	))
	params := pubsub.DefaultGossipSubParams()
	if !*idontwant {
		params.IDontWantMessageThreshold = math.MaxInt
	}
	router := must(pubsub.NewGossipSub(context.Background(), node, pubsub.WithGossipSubParams(params)))
	validate := func(context.Context, peer.ID, *pubsub.Message) bool {
		time.Sleep(*validation)
		return true
	}
	if err := router.RegisterTopicValidator(topicName, validate); err != nil {
		log.Fatal(err)
	}
	topic := must(router.Join(topicName))
	must(topic.Relay())

	for _, other := range peers {
		// One connection for each pair is enough.
		if other < name {
			go stayConnected(node, other)
		}
	}
	log.Fatal(serve(*address+":8080", topic))
}

// keyOf derives a member's key from its name, so that its peers know its id. Such a key is fit only for a test.
func keyOf(name string) crypto.PrivKey {
	seed := sha256.Sum256([]byte(name))
	key, _, err := crypto.GenerateEd25519Key(bytes.NewReader(seed[:]))
	return must(key, err)
}

func stayConnected(node host.Host, name string) {
	id := must(peer.IDFromPrivateKey(keyOf(name)))
	info := must(peer.AddrInfoFromString("/dns4/" + name + "/tcp/4001/p2p/" + id.String()))
	ctx := network.WithForceDirectDial(context.Background(), "retry without back-off")
	for ; ; time.Sleep(time.Second) {
		if err := node.Connect(ctx, *info); err != nil {
			log.Printf("cannot reach %s: %v", name, err)
		}
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
