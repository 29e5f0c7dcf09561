// A ckit node on HTTP/2 without TLS. Only participants count as alive, as for ckit's sharder. The other files exercise the rest of its API.
package main

import (
	"context"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/go-kit/log"
	"github.com/grafana/ckit"
	"github.com/grafana/ckit/peer"

	"hearsay.example/hearsay"
)

func main() {
	member, protocols := hearsay.Start(nil), new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	client := &http.Client{Transport: &http.Transport{Protocols: protocols}}
	config := withOptions(ckit.Config{Name: member.Name, AdvertiseAddr: member.Address + ":80", Log: log.NewLogfmtLogger(os.Stderr)})
	node := hearsay.Must(ckit.NewNode(client, config))
	http.Handle(node.Handler())
	go (&http.Server{Protocols: protocols}).Serve(hearsay.Must(net.Listen("tcp", ":80")))
	hearsay.OnLeave(func() { leave(node) })
	declareActions(node, config)
	go func() {
		node.Start([]string{"seeds:80"})
		go node.ChangeState(context.Background(), peer.StateParticipant)
		for range time.Tick(rejoinInterval) {
			node.Start([]string{"seeds:80"})
		}
	}()
	hearsay.Watch(100*time.Millisecond, hearsay.Dead, func() map[string]string {
		statuses := map[string]string{}
		for _, other := range node.Peers() {
			if other.State == peer.StateParticipant {
				statuses[memberOf(other)] = hearsay.Alive
			}
		}
		return statuses
	})
}
