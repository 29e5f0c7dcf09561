package main

import (
	"errors"
	"fmt"
	"io"
	"math/rand"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"hearsay.example/hearsay"
)

// The timers of a loopback cluster.
const (
	probeInterval  = 100 * time.Millisecond
	gossipInterval = 20 * time.Millisecond
	// quietTime is how long gossip about a change goes on.
	quietTime = 15 * gossipInterval
	// patience is the timeout of whatever must happen eventually.
	patience = 5 * time.Second
	// loopbackTimeout is the timeout of a whole action.
	loopbackTimeout = time.Minute
)

// names differ in length, as a guard against emptyQueue: only broadcasts of one length overwrite each other.
var names = []string{"a", "bb", "ccc", "dddd", "eeeee"}

// fields are values for a Config, by name.
type fields = map[string]any

// configure ends the call if this version lacks a field.
func configure(config any, all ...fields) {
	for _, values := range all {
		for name, value := range values {
			if !set(config, name, value) {
				panic(failure{hearsay.Rejected("this version has no Config." + name)})
			}
		}
	}
}

// loopback is a cluster inside this process, for the time of one call. The call sees all its members and controls its links, so it can
// check exact results, and use configurations that would break the claims of the real cluster.
type loopback struct {
	hearsay.Call
	// common is what all members have in memberlist's Config.
	common fields
	// filter returns what becomes of a packet from a name to an address: nil if it is lost.
	filter   atomic.Pointer[func(from, to string, packet []byte) []byte]
	usesTCP  bool
	cleanups []func()
}

// onLoopback runs each scenario on a new cluster.
func onLoopback(scenarios ...func(*loopback)) func(hearsay.Call) error {
	return func(call hearsay.Call) (rejection error) {
		for _, scenario := range scenarios {
			l := &loopback{Call: call, common: randomEncoding(call.Random)}
			err := checked(func(hearsay.Call) { scenario(l) })(call)
			for _, cleanup := range slices.Backward(l.cleanups) {
				cleanup()
			}
			if errors.As(err, new(hearsay.Rejected)) {
				rejection = err
			} else if err != nil {
				return err
			}
		}
		return rejection
	}
}

func randomEncoding(random *rand.Rand) fields {
	encoding := fields{"EnableCompression": random.Intn(4) == 0, "SecretKey": pick(random, nil, keyOf(random.Intn(3)))}
	if label := pick(random, "", "loopback"); set(&memberlist.Config{}, "Label", label) {
		encoding["Label"] = label
	}
	return encoding
}

func (l *loopback) onEnd(cleanup func()) { l.cleanups = append(l.cleanups, cleanup) }

// file returns a path that is removed at the end.
func (l *loopback) file(name string) string {
	path := fmt.Sprint("call-", l.Id, "-", name)
	l.onEnd(func() { os.Remove(path) })
	return path
}

// config has no periodic push-pull, which would make up for broken gossip.
func (l *loopback) config(name string, own ...fields) *memberlist.Config {
	config := memberlist.DefaultLANConfig()
	config.Name, config.BindAddr, config.BindPort, config.LogOutput = name, "127.0.0.1", 0, io.Discard
	config.ProbeInterval, config.ProbeTimeout, config.GossipInterval = probeInterval, probeInterval*3/10, gossipInterval
	config.PushPullInterval, config.TCPTimeout, config.RetransmitMult = 0, 2*probeInterval, 8
	config.SuspicionMult, config.SuspicionMaxTimeoutMult, config.AwarenessMaxMultiplier = 4, 4, 4
	configure(config, l.common)
	configure(config, own...)
	return config
}
