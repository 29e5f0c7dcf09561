package main

import (
	"cmp"
	"fmt"
	"log"
	"net"
	"strings"

	"github.com/hashicorp/memberlist"

	"hearsay.example/hearsay"
)

var metricLabels = []struct{ Name, Value string }{{"cluster", "hearsay"}}

// applyOptions varies the fields of memberlist's Config that no claim or bound depends on.
func applyOptions(config *memberlist.Config) {
	// Members need not agree on these.
	own := config
	if hearsay.Flag("mixedConfigs") && self.Place%2 == 1 {
		own = &memberlist.Config{}
	}
	vary(own, "EnableCompression", false)
	vary(own, "ProtocolVersion", 1, 3, 4, 5)
	vary(own, "MsgpackUseNewTimeFormat", true)
	vary(own, "HandoffQueueDepth", 4096)
	vary(own, "QueueCheckInterval", 500)
	vary(own, "MetricLabels", metricLabels)
	vary(own, "DNSConfigPath", "missing.conf")

	vary(config, "UDPBufferSize", 1024, 4096, 9000)
	vary(config, "RequireNodeNames", true)
	set(config, "Label", cmp.Or(get[string](config, "Label"), strings.Repeat("x", hearsay.Option("labelBytes", 0, 1, 16, 255))))
	if hearsay.Flag("CIDRsAllowed") {
		set(config, "CIDRsAllowed", []net.IPNet{network("127.0.0.0/8"), network("10.0.0.0/8")})
	}
	if hearsay.Flag("DisableTcpPingsForNode") {
		set(config, "DisableTcpPingsForNode", func(name string) bool { return name == self.Name })
	}
	switch hearsay.Option("advertise", "given", "bound", "private") {
	case "bound":
		config.BindAddr, config.AdvertiseAddr = self.Address, ""
	case "private":
		config.AdvertiseAddr = ""
	}
	applyEncryptionOptions(config)
	if hearsay.Flag("Transport") {
		config.Transport = sizeCheckingTransport{hearsay.Must(listen(config)), config}
	}
	if hearsay.Flag("Logger") {
		config.Logger, config.LogOutput = log.New(config.LogOutput, "", log.LstdFlags), nil
	}
}

func network(cidr string) net.IPNet {
	_, parsed, err := net.ParseCIDR(cidr)
	return *hearsay.Must(parsed, err)
}

// keyOf returns another key for each number, of each length in turn.
func keyOf(number int) []byte { return fmt.Appendf(nil, "%0*d", 16+number%3*8, number) }

// sharedKeys are in every member's keyring from the start, so any of them may be the primary key.
func sharedKeys() [][]byte { return [][]byte{keyOf(0), keyOf(1), keyOf(2)} }

func applyEncryptionOptions(config *memberlist.Config) {
	if hearsay.Flag("Keyring") {
		config.Keyring = hearsay.Must(memberlist.NewKeyring(sharedKeys(), keyOf(self.Place%3)))
	}
	if length := hearsay.Option("secretKeyBytes", 0, 16, 24, 32); length > 0 {
		config.SecretKey = keyOf((length - 16) / 8)
	}
	// A running cluster passes through this state when encryption is switched on.
	if hearsay.Flag("partlyEncrypted") {
		set(config, "GossipVerifyIncoming", false)
		set(config, "GossipVerifyOutgoing", self.Place%2 == 1)
	}
}

// packetRoom returns the size of a user message that fits into a packet with all headers.
func packetRoom(config *memberlist.Config) int {
	const maxHeaderBytes = 64
	return config.UDPBufferSize - len(get[string](config, "Label")) - maxHeaderBytes
}
