package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/grafana/dskit/ring"
	"github.com/grafana/dskit/services"
	"github.com/prometheus/client_golang/prometheus"

	"hearsay.example/hearsay"
)

// lifecycler is what ring.Lifecycler and ring.BasicLifecycler have in common.
type lifecycler interface {
	services.Service
	http.Handler
	ServiceContext() context.Context
	GetState() ring.InstanceState
	ChangeState(context.Context, ring.InstanceState) error
}

func (c *config) newLifecycler(isBasic bool, metrics prometheus.Registerer) lifecycler {
	if !isBasic {
		return hearsay.Must(ring.NewLifecycler(c.ring, nil, ringName, ringKey, false, logger, metrics))
	}
	basic := ring.BasicLifecyclerConfig{
		ID:                              c.ring.ID,
		Addr:                            fmt.Sprint(cmp.Or(c.ring.Addr, hearsay.Start(nil).Address), ":", c.ring.Port),
		Zone:                            c.ring.Zone,
		HeartbeatPeriod:                 c.ring.HeartbeatPeriod,
		HeartbeatTimeout:                c.ring.RingConfig.HeartbeatTimeout,
		NumTokens:                       c.ring.NumTokens,
		KeepInstanceInTheRingOnShutdown: !c.ring.UnregisterOnShutdown,
	}
	var delegate ring.BasicLifecyclerDelegate = ring.NewInstanceRegisterDelegate(ring.ACTIVE, basic.NumTokens)
	delegate = ring.NewLeaveOnStoppingDelegate(delegate, logger)
	delegate = ring.NewTokensPersistencyDelegate(c.ring.TokensFilePath, ring.ACTIVE, delegate, logger)
	// Both would invalidate the ring's claims: an instance that stops while it observes its tokens stays, and a crashed one goes.
	if c.isLocal {
		basic.TokensObservePeriod = c.ring.ObservePeriod
		delegate = ring.NewAutoForgetDelegate(time.Minute, delegate, logger)
	}
	return hearsay.Must(ring.NewBasicLifecycler(basic, ringName, ringKey, c.newClient(ring.GetCodec()), delegate, logger, metrics))
}
