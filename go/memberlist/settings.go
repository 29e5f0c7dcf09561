package main

import (
	"time"

	"github.com/hashicorp/memberlist"
)

// settings mirrors extensions/go/libraries/memberlist.ts. Times are in ms.
type settings struct {
	Library       string
	Configuration string
	// Overrides has the fields of memberlist's Config that differ from the configuration. The others keep the library's own defaults.
	Overrides []struct {
		Field string
		Value any
	}
	Label               bool
	ReconnectIntervalMs float64
	ReconnectTimeoutMs  float64
	TombstoneTimeoutMs  float64
	JoinRetryMs         float64
	Rejoin              bool
}

func ms(value float64) time.Duration { return time.Duration(value * float64(time.Millisecond)) }

func (s settings) config() *memberlist.Config {
	preset := memberlist.DefaultLANConfig
	switch s.Configuration {
	case "wan":
		preset = memberlist.DefaultWANConfig
	case "local":
		preset = memberlist.DefaultLocalConfig
	}
	config := preset()
	config.Name = self.Name
	config.AdvertiseAddr = self.Address
	mustSet := func(field string, value any) {
		if !set(config, field, value) {
			panic("this version of memberlist has no Config." + field + "; leave its setting at the default")
		}
	}
	for _, override := range s.Overrides {
		mustSet(override.Field, override.Value)
	}
	if s.Label && self.IsForeign {
		mustSet("Label", self.Name)
	} else if s.Label {
		mustSet("Label", "hearsay")
	}
	return config
}
