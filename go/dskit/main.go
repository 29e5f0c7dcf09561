// An ingester's part in the ring of Loki, Mimir and Tempo: dskit's lifecycler, on its memberlist store. The flags are dskit's own.
package main

import (
	"context"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/go-kit/log/level"
	"github.com/grafana/dskit/kv/memberlist"
	"github.com/grafana/dskit/services"
	"github.com/prometheus/client_golang/prometheus"

	"hearsay.example/hearsay"
)

const (
	ringName, ringKey = "ingester", "ring"
	// storedRingKey has the default of -ring.prefix.
	storedRingKey = "collectors/" + ringKey
	// stopTimeout allows for both of the store's timeouts at a shutdown, and for a join or packets that are under way.
	stopTimeout = 2 * time.Minute
)

type member struct {
	*config
	// metrics is nil unless an option asks for it.
	metrics    prometheus.Registerer
	service    *memberlist.KVInitService
	store      *memberlist.KV
	lifecycler lifecycler
}

// parts run as soon as the store is starting. Each file adds its own, so that one can be left out for a version that lacks its API.
var parts []func(*member)

func main() {
	m := &member{config: newConfig()}
	for _, argument := range os.Args[1:] {
		name, value, _ := strings.Cut(strings.TrimPrefix(argument, "-"), "=")
		m.set(name, value)
	}
	m.applyOptions()
	if hearsay.Flag("metrics") {
		m.metrics = prometheus.NewPedanticRegistry()
	}
	m.service = m.newStore(m.metrics)
	m.store = hearsay.Must(m.service.GetMemberlistKV())
	m.lifecycler = m.newLifecycler(hearsay.Flag("basic-lifecycler"), m.metrics)
	go m.reportView()

	// Like those services: exit if the lifecycler fails. On SIGTERM stop it first, so that the store can still gossip its last writes.
	untilSignal, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	hearsay.Check(m.service.StartAsync(context.Background()))
	hearsay.Check(m.lifecycler.StartAsync(untilSignal))
	for _, start := range parts {
		start(m)
	}
	if m.lifecycler.AwaitTerminated(context.Background()); untilSignal.Err() == nil {
		level.Error(logger).Log("err", m.lifecycler.FailureCase())
		os.Exit(1)
	}
	stop(m.service)
}

func stop(service services.Service) (err error) {
	hearsay.MustReturn("StopAndAwaitTerminated", stopTimeout, func() { err = services.StopAndAwaitTerminated(context.Background(), service) })
	return err
}
