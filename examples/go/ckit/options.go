package main

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"github.com/grafana/ckit"
	"github.com/grafana/ckit/advertise"
	"github.com/grafana/ckit/peer"

	"hearsay.example/hearsay"
)

var (
	rejoinInterval  = time.Minute
	terminatesFirst bool
	isLeaving       atomic.Bool
)

func withOptions(config ckit.Config) ckit.Config {
	if length := hearsay.Option("domain-length", 0, 63, 253, 1000); length > 0 {
		config.Name += "." + string(hearsay.Call{Size: length}.Payload(0))
	}
	config.Label = strings.Repeat("x", hearsay.Option("label-length", 0, 1, 16, 255))
	config.Sharder = newSharder(hearsay.Option("sharder", "", sharders...))
	if hearsay.Flag("no-logger") {
		config.Log = nil
	}
	if hearsay.Flag("interface-address") {
		config.AdvertiseAddr = hearsay.Must(advertise.FirstAddress(nil)).String() + ":80"
	}
	rejoinInterval /= hearsay.Option[time.Duration]("rejoins-per-minute", 1, 4)
	terminatesFirst = hearsay.Flag("terminate-before-stop")
	return config
}

// memberOf returns a peer's name without its domain.
func memberOf(other peer.Peer) string {
	name, _, _ := strings.Cut(other.Name, ".")
	return name
}

func leave(node *ckit.Node) {
	isLeaving.Store(true)
	if terminatesFirst {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		node.ChangeState(ctx, peer.StateTerminating)
	}
	node.Stop()
	hearsay.Assert(errors.Is(node.Start(nil), ckit.ErrStopped), "a stopped node does not start")
}

func oneOf[T any](call hearsay.Call, values ...T) T { return values[call.Random.Intn(len(values))] }
