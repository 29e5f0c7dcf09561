// Starts stores and instances on loopback for ring_test.go.
package faults

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-kit/log"
	"github.com/grafana/dskit/dns"
	"github.com/grafana/dskit/kv"
	"github.com/grafana/dskit/kv/codec"
	"github.com/grafana/dskit/kv/memberlist"
	"github.com/grafana/dskit/ring"
	"github.com/grafana/dskit/services"
)

const ringKey, absent = "ring", "absent"

var logger = log.NewNopLogger()

func startStore(t *testing.T, args ...string) *memberlist.KV {
	config, flags := memberlist.KVConfig{Codecs: []codec.Codec{ring.GetCodec()}}, flag.NewFlagSet("", flag.ContinueOnError)
	config.RegisterFlags(flags)
	common := []string{
		"-memberlist.bind-addr=127.0.0.1", "-memberlist.bind-port=0", "-memberlist.pullpush-interval=1s",
		"-memberlist.leave-timeout=1s", "-memberlist.broadcast-timeout-for-local-updates-on-shutdown=1s",
	}
	check(t, flags.Parse(append(common, args...)))
	store := memberlist.NewKV(config, logger, dns.NewProvider(dns.GolangResolverType, 0, logger, nil), nil)
	check(t, services.StartAndAwaitRunning(context.Background(), store))
	t.Cleanup(func() { _ = stop(store) })
	return store
}

func startInstance(t *testing.T, store *memberlist.KV, id string, args ...string) *ring.Lifecycler {
	config, flags := ring.LifecyclerConfig{}, flag.NewFlagSet("", flag.ContinueOnError)
	config.RegisterFlags(flags, logger)
	common := []string{"-ring.store=memberlist", "-ingester.lifecycler.addr=127.0.0.1", "-ingester.lifecycler.ID=" + id, "-ingester.heartbeat-period=2s"}
	check(t, flags.Parse(append(common, args...)))
	config.RingConfig.KVStore.MemberlistKV = func() (*memberlist.KV, error) { return store, nil }
	instance, err := ring.NewLifecycler(config, nil, "ingester", ringKey, false, logger, nil)
	check(t, err)
	check(t, instance.StartAsync(context.Background()))
	t.Cleanup(func() { _ = stop(instance) })
	return instance
}

func stop(service services.Service) error {
	return services.StopAndAwaitTerminated(context.Background(), service)
}

// A link connects stores through proxies. While it is down, they close every connection.
type link struct{ isDown atomic.Bool }

func (l *link) startStore(t *testing.T, args ...string) *memberlist.KV {
	proxy, proxyPort := listen(t)
	t.Cleanup(func() { proxy.Close() })
	reserved, port := listen(t)
	reserved.Close()
	store := startStore(t, append(args, fmt.Sprint("-memberlist.bind-port=", port),
		"-memberlist.advertise-addr=127.0.0.1", fmt.Sprint("-memberlist.advertise-port=", proxyPort))...)
	go func() {
		for {
			in, err := proxy.Accept()
			if err != nil {
				return
			}
			go l.forward(in, port)
		}
	}()
	return store
}

func (l *link) forward(in net.Conn, port int) {
	defer in.Close()
	if l.isDown.Load() {
		return
	}
	out, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		return
	}
	defer out.Close()
	go io.Copy(in, out)
	io.Copy(out, in)
}

func listen(t *testing.T) (net.Listener, int) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	return listener, listener.Addr().(*net.TCPAddr).Port
}

func entryIn(client kv.Client, id string) (ring.InstanceDesc, bool) {
	value, err := client.Get(context.Background(), ringKey)
	if err != nil {
		panic(err)
	}
	entry, ok := ring.GetOrCreateRingDesc(value).Ingesters[id]
	return entry, ok
}

func stateIn(client kv.Client, id string) string {
	if entry, ok := entryIn(client, id); ok {
		return entry.State.String()
	}
	return absent
}

func await(t *testing.T, what string, isDone func() bool) {
	t.Helper()
	for deadline := time.Now().Add(30 * time.Second); !isDone(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("timed out waiting for", what)
		}
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
