package main

import (
	"strings"
	"time"

	"hearsay.example/hearsay"
)

// flagValues are the values to try for a flag, apart from its default.
type flagValues struct {
	name   string
	values []string
}

// safeFlags keep the ring's claims and bounds, whatever the faults. The others are settings, or are varied in local clusters.
var safeFlags = []flagValues{
	{"memberlist.notify-interval", []string{"10ms", "250ms", "1s"}},
	{"memberlist.message-history-buffer-bytes", []string{"1", "1000", "20000"}},
	{"memberlist.compression-enabled", []string{"false"}},
	{"memberlist.compression-algorithm", []string{"snappy"}},
	{"memberlist.retransmit-factor", []string{"6"}},
	{"memberlist.dead-node-reclaim-time", []string{"1ms", "10s"}},
	{"memberlist.received-messages-queue-size", []string{"4096"}},
	{"memberlist.processed-messages-queue-size", []string{"64"}},
	{"memberlist.watch-prefix-buffer-size", []string{"1024"}},
	{"memberlist.cas-retry-min-backoff", []string{"1ms", "10ms"}},
	{"memberlist.cas-retry-max-backoff", []string{"20ms"}},
	{"memberlist.min-join-backoff", []string{"2s"}},
	{"memberlist.max-join-retries", []string{"0"}},
	{"memberlist.leave-timeout", []string{"5s"}},
	{"memberlist.broadcast-timeout-for-local-updates-on-shutdown", []string{"0s"}},
	{"memberlist.max-concurrent-writes", []string{"5", "32"}},
	{"memberlist.packet-write-timeout", []string{"2s"}},
	{"memberlist.transport-debug", []string{"true"}},
	{"distributor.replication-factor", []string{"1", "2", "5"}},
	{"ingester.min-ready-duration", []string{"0s", "1s"}},
	{"ingester.readiness-check-ring-health", []string{"false"}},
}

// zoneNames has the zones of Mimir's Helm chart, of the large clouds and of private data centres. A name may have 16 bytes.
var zoneNames = [][]string{
	{"zone-a", "zone-b", "zone-c"},
	{"us-central1-f", "us-central1-b"},
	{"use1-az1", "use1-az2", "use1-az4"},
	{"1", "2", "3"},
	{"FRA", "AMS", "Zürich", "north", "south", "sixteen-bytes-xx"},
	{"default"},
}

// A label may have 255 bytes.
var labelLengths = []int{1, 16, 255}

func (c *config) applyOptions() {
	self := hearsay.Start(nil)
	for _, option := range safeFlags {
		if value := hearsay.Option(option.name, "", option.values...); value != "" {
			c.set(option.name, value)
		}
	}
	// Zones with both roles are for local clusters: they are cut off from a bridge's crash until its detection.
	role := hearsay.Option("zone-aware-routing", "", "bridge", "member")
	if zones := hearsay.Option("zones", nil, zoneNames...); zones != nil || role != "" {
		if zones == nil {
			zones = zoneNames[0]
		}
		c.setZone(zones[max(self.Place, 0)%len(zones)], role)
	}
	// The label of the setting `label` must keep clusters apart.
	length, isUnverified := hearsay.Option("label-length", 0, labelLengths...), hearsay.Flag("unverified-labels")
	if c.gossip.ClusterLabel == "" {
		c.gossip.ClusterLabel, c.gossip.ClusterLabelVerificationDisabled = strings.Repeat("x", length), isUnverified
		if isUnverified && self.Place%2 == 0 {
			c.gossip.ClusterLabel = self.Name
		}
	}
	if length := hearsay.Option("node-name-length", 0, 63, 253); length > 0 {
		c.gossip.NodeName = self.Name + strings.Repeat("x", max(0, length-len(self.Name)))
	}
	if hearsay.Flag("explicit-addresses") {
		c.set("memberlist.bind-addr", self.Address)
		c.set("memberlist.bind-addr", loopback)
		c.set("memberlist.advertise-addr", self.Address)
		c.set("ingester.lifecycler.addr", self.Address)
	}
	if hearsay.Flag("rejoin-seed-nodes") {
		c.set("memberlist.rejoin-seed-nodes", c.gossip.JoinMembers[0])
	}
	if hearsay.Flag("propagation-delay-tracker") {
		const tracker = "memberlist.propagation-delay-tracker."
		c.set(tracker+"enabled", true)
		c.set(tracker+"beacon-interval", c.ring.HeartbeatPeriod)
		c.set(tracker+"beacon-lifetime", 2*c.ring.HeartbeatPeriod)
		c.set(tracker+"log-beacons-latency-longer-than", time.Second)
	}
	c.gossip.MetricsNamespace = hearsay.Option("metrics-namespace", "", "cortex")
	c.ring.RingConfig.SubringCacheDisabled = hearsay.Flag("no-subring-cache")
}

// setZone switches on zone-aware replication, and zone-aware routing too if there is a role.
func (c *config) setZone(zone, role string) {
	c.ring.Zone, c.ring.RingConfig.ZoneAwarenessEnabled = zone, true
	if role != "" {
		c.set("memberlist.zone-aware-routing.enabled", true)
		c.set("memberlist.zone-aware-routing.instance-availability-zone", zone)
		c.set("memberlist.zone-aware-routing.role", role)
	}
}

func oneOf[T any](call hearsay.Call, values ...T) T { return values[call.Random.Intn(len(values))] }
