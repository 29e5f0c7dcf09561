// One member of a cluster of HashiCorp's memberlist, or of Serf, which is built on it. Both run unmodified.
//
// Files named serf* need Serf, which the tag noserf leaves out. Files named *loopback* have actions on a second cluster inside this
// process, and files named *model* compare a data structure with a model of it.
package main

import (
	"time"

	"github.com/hashicorp/go-metrics"
	"github.com/hashicorp/memberlist"

	"hearsay.example/hearsay"
)

// self is this member.
var self hearsay.Member

// node is what the two libraries have in common.
type node struct {
	list    *memberlist.Memberlist
	config  *memberlist.Config
	beliefs func() []belief
	// joinAll returns how many of the addresses responded.
	joinAll  func(addresses []string) (int, error)
	leave    func() error
	shutDown func() error
	// Only Serf has this.
	forceLeave func(name string, prune bool) error
}

// startSerf is nil in a build without Serf.
var startSerf func(*memberlist.Config, settings, *watch) *node

func main() {
	var s settings
	self = hearsay.Start(&s)
	config := s.config()
	watch := newWatch(self.Name)
	watch.state.onChange = func() {
		// The state is random, and trying to compress it would take seconds in each exchange.
		config.EnableCompression = false
		hearsay.View(watch.view())
	}
	config.LogOutput = watch
	metrics.NewGlobal(&metrics.Config{FilterDefault: true, TimerGranularity: time.Millisecond}, watch)
	applyOptions(config)
	var node *node
	if s.Library == "serf" {
		node = startSerf(config, s, watch)
	} else {
		node = startMemberlist(config, watch)
	}
	handleStops(node)
	hearsay.OnOperation(func(operation hearsay.Operation) (any, error) { return operate(operation, node, watch) })
	if self.TracksRetention {
		watch.entries = &entryReporter{}
		go watch.lookEvery(time.Second)
	}
	// By now the library has counted this member's own join. Serf's events need no help.
	if !watch.hasMetrics.Load() && s.Library != "serf" {
		go watch.lookEvery(config.ProbeInterval / 20)
	}
	go watch.run(node)
	if s.Rejoin {
		go join(node, ms(s.JoinRetryMs))
	} else {
		go joinOnce(node, ms(s.JoinRetryMs))
	}
	if s.Rejoin && s.Library != "serf" {
		go reconnect(node, watch, ms(s.ReconnectIntervalMs))
	}
	select {}
}
