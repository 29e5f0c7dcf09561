package main

import (
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// link is a member's transport.
type link struct {
	memberlist.Transport
	cluster  *loopback
	name     string
	shutDown func() error
}

func (l *loopback) connect(config *memberlist.Config) {
	inner, err := listen(config)
	succeed("NewNetTransport", err)
	config.BindPort = inner.GetAutoBindPort()
	var transport memberlist.Transport = inner
	if l.usesTCP {
		transport = overTCP(inner)
	}
	own := link{sizeCheckingTransport{transport, config}, l, config.Name, sync.OnceValue(transport.Shutdown)}
	config.Transport = own
	l.onEnd(func() { own.Shutdown() })
}

func (k link) Shutdown() error { return k.shutDown() }

func (k link) WriteTo(packet []byte, address string) (time.Time, error) {
	if filter := k.cluster.filter.Load(); filter != nil {
		if packet = (*filter)(k.name, address, packet); packet == nil {
			return time.Now(), nil
		}
	}
	return k.Transport.WriteTo(packet, address)
}

func (l *loopback) setFilter(filter func(from, to string, packet []byte) []byte) {
	l.filter.Store(&filter)
}
func (l *loopback) heal() { l.filter.Store(nil) }

// cut drops the packets between two members, but not their streams.
func (l *loopback) cut(a, b *memberlist.Node) {
	l.setFilter(func(from, to string, packet []byte) []byte {
		if from == a.Name && to == b.Address() || from == b.Name && to == a.Address() {
			return nil
		}
		return packet
	})
}
