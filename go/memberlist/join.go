package main

import (
	"cmp"
	"context"
	"math/rand"
	"net"
	"slices"
	"strings"
	"time"

	"hearsay.example/hearsay"
)

func (n *node) join(address string) error {
	return errorOf(n.joinAll([]string{n.named(cmp.Or(hearsay.NameOf(address), "unknown"), address)}))
}

// named returns an address in the form that the configuration requires.
func (n *node) named(name, address string) string {
	if get[bool](n.config, "RequireNodeNames") {
		return name + "/" + address
	}
	return address
}

// lookUpSeeds returns the seeds' addresses, or none if the lookup fails.
func lookUpSeeds() (addresses []string) {
	ips, _ := net.DefaultResolver.LookupIP(context.Background(), "ip4", "seeds")
	for _, ip := range ips {
		addresses = append(addresses, net.JoinHostPort(ip.String(), "7946"))
	}
	return addresses
}

// joinOnce looks up the seeds once, and tries them until one responds. The rest is left to the library.
func joinOnce(node *node, every time.Duration) {
	for seeds := lookUpSeeds(); len(seeds) > 0; time.Sleep(every) {
		hasJoined := false
		for _, seed := range seeds {
			hasJoined = node.join(seed) == nil || hasJoined
		}
		if hasJoined {
			return
		}
	}
}

// join keeps looking up the seeds, and contacts those that this member does not know yet.
func join(node *node, every time.Duration) {
	for ; ; time.Sleep(every) {
		seeds := lookUpSeeds()
		beliefs := node.beliefs()
		for _, seed := range seeds {
			if !isKnown(seed, beliefs) {
				node.join(seed)
			}
		}
	}
}

// isKnown returns whether the member at the address is listed, even at another address: following a move is left to the library.
func isKnown(address string, beliefs []belief) bool {
	if slices.ContainsFunc(beliefs, func(held belief) bool { return held.address == address && held.Status == "alive" }) {
		return true
	}
	host, _, _ := net.SplitHostPort(address)
	names, _ := net.LookupAddr(host)
	return len(names) > 0 && slices.ContainsFunc(beliefs, func(held belief) bool {
		return strings.HasPrefix(names[0], strings.ToLower(held.Subject)+".")
	})
}

// reconnect joins one dead member at a time at its last known address, so that the sides of a partition merge. memberlist leaves this to applications.
func reconnect(node *node, watch *watch, every time.Duration) {
	time.Sleep(time.Duration(rand.Int63n(int64(every))))
	for ; ; time.Sleep(every) {
		if failed := watch.failed(); len(failed) > 0 {
			node.join(failed[rand.Intn(len(failed))])
		}
	}
}
