package main

import (
	"flag"
	"fmt"
	"os"
	"reflect"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/grafana/dskit/dns"
	"github.com/grafana/dskit/kv"
	"github.com/grafana/dskit/kv/codec"
	"github.com/grafana/dskit/kv/memberlist"
	"github.com/grafana/dskit/ring"
	"github.com/prometheus/client_golang/prometheus"

	"hearsay.example/hearsay"
)

var (
	logger = level.NewFilter(log.With(log.NewLogfmtLogger(os.Stderr), "ts", log.DefaultTimestampUTC), level.AllowInfo())
	codecs = []codec.Codec{ring.GetCodec(), recordCodec{}}
)

// config is that of one store and its lifecycler. It is accessed by flag name where other versions may lack a field.
type config struct {
	flags  flag.FlagSet
	gossip memberlist.KVConfig
	ring   ring.LifecyclerConfig
	// isLocal is set in a localCluster.
	isLocal bool
}

func newConfig() *config {
	c := &config{gossip: memberlist.KVConfig{Codecs: codecs}}
	c.gossip.RegisterFlags(&c.flags)
	c.ring.RegisterFlags(&c.flags, logger)
	return c
}

func (c *config) set(name string, value any) {
	if c.flags.Lookup(name) == nil {
		level.Warn(logger).Log("msg", "this version of dskit lacks a flag", "flag", name)
		return
	}
	hearsay.Check(c.flags.Set(name, fmt.Sprint(value)))
}

// duration returns 0 if this version lacks the flag.
func (c *config) duration(name string) time.Duration {
	if found := c.flags.Lookup(name); found != nil {
		return hearsay.Must(time.ParseDuration(found.Value.String()))
	}
	return 0
}

func (c *config) newStore(metrics prometheus.Registerer) *memberlist.KVInitService {
	if gossip, canValidate := any(&c.gossip).(interface{ Validate() error }); canValidate {
		hearsay.Check(gossip.Validate())
	}
	service := memberlist.NewKVInitService(&c.gossip, logger, newResolver(), metrics)
	c.ring.RingConfig.KVStore.MemberlistKV = service.GetMemberlistKV
	return service
}

func (c *config) newClient(format codec.Codec) kv.Client {
	return hearsay.Must(kv.NewClient(c.ring.RingConfig.KVStore, format, nil, logger))
}

// newResolver passes the arguments of dns.NewProvider by their types, since versions differ in their number and order.
func newResolver() *dns.Provider {
	create := reflect.ValueOf(dns.NewProvider)
	var arguments []reflect.Value
	for parameter := range create.Type().Ins() {
		argument := reflect.Zero(parameter)
		for _, known := range []any{dns.GolangResolverType, logger} {
			if reflect.TypeOf(known).AssignableTo(parameter) {
				argument = reflect.ValueOf(known)
			}
		}
		arguments = append(arguments, argument)
	}
	return create.Call(arguments)[0].Interface().(*dns.Provider)
}
