//go:build !noserf

package main

import (
	"cmp"
	"time"

	"github.com/hashicorp/serf/serf"

	"hearsay.example/hearsay"
)

const coalescePeriod = 300 * time.Millisecond

// applySerfOptions varies the fields of Serf's Config that no claim or bound depends on.
func applySerfOptions(config *serf.Config) {
	vary(config, "serf.ProtocolVersion", 5)
	vary(config, "serf.ReapInterval", 500)
	vary(config, "serf.FlapTimeout", 1000)
	vary(config, "serf.QueueCheckInterval", 500)
	vary(config, "serf.QueueDepthWarning", 1)
	vary(config, "serf.MinQueueDepth", 1024)
	vary(config, "serf.RecentIntentTimeout", 60_000)
	vary(config, "serf.EventBuffer", 100)
	vary(config, "serf.QueryBuffer", 100)
	vary(config, "serf.QueryTimeoutMult", 24)
	vary(config, "serf.QuerySizeLimit", 512, 4096)
	vary(config, "serf.QueryResponseSizeLimit", 512, 4096)
	vary(config, "serf.UserEventSizeLimit", 256, 9*1024)
	vary(config, "serf.SnapshotPath", "snapshot")
	vary(config, "serf.RejoinAfterLeave", true)
	vary(config, "serf.KeyringFile", "keyring")
	vary(config, "serf.DisableCoordinates", true)
	vary(config, "serf.ValidateNodeNames", true)
	vary(config, "serf.MetricLabels", metricLabels)
	vary(config, "serf.MsgpackUseNewTimeFormat", true)
	// Serf leaves it to the user that these fit into a packet.
	config.QuerySizeLimit = min(config.QuerySizeLimit, packetRoom(config.MemberlistConfig))
	config.QueryResponseSizeLimit = min(config.QueryResponseSizeLimit, packetRoom(config.MemberlistConfig))
	if hearsay.Flag("serf.coalesceMembers") {
		config.CoalescePeriod, config.QuiescentPeriod = coalescePeriod, coalescePeriod/3
	}
	if hearsay.Flag("serf.coalesceUserEvents") {
		config.UserCoalescePeriod, config.UserQuiescentPeriod = coalescePeriod, coalescePeriod/3
	}
	if hearsay.Flag("serf.Merge") {
		config.Merge = mergeFunc(func(member *serf.Member) error {
			assertAnnounced(*member, config)
			return nil
		})
	}
}

// mergeFunc is a MergeDelegate that decides on each member.
type mergeFunc func(*serf.Member) error

func (accept mergeFunc) NotifyMerge(members []*serf.Member) (err error) {
	for _, member := range members {
		err = cmp.Or(err, accept(member))
	}
	return err
}
