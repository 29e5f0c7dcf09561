package main

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"time"

	"github.com/grafana/ckit"
	"github.com/grafana/ckit/peer"

	"hearsay.example/hearsay"
)

// localNode is a node on loopback that lives for one call.
type localNode struct {
	*ckit.Node
	config    ckit.Config
	observers *observers
	close     func()
}

// tlsConfig is nil for HTTP/2 without TLS. A port of 0 in the address is replaced.
func newLocalNode(config ckit.Config, tlsConfig *tls.Config) (*localNode, error) {
	listener, err := net.Listen("tcp", config.AdvertiseAddr)
	if err != nil {
		return nil, err
	}
	config.AdvertiseAddr = listener.Addr().String()
	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(tlsConfig == nil)
	if tlsConfig != nil {
		protocols.SetHTTP2(true)
		listener = tls.NewListener(listener, tlsConfig)
	}
	transport := &http.Transport{Protocols: protocols, TLSClientConfig: tlsConfig}
	node := hearsay.Must(ckit.NewNode(&http.Client{Transport: transport}, config))
	_, handler := node.Handler()
	server := &http.Server{Protocols: protocols, Handler: handler}
	go server.Serve(listener)
	return &localNode{node, config, observe(node), func() {
		hearsay.MustReturn("Stop", 30*time.Second, func() { node.Stop() })
		server.Close()
		transport.CloseIdleConnections()
	}}, nil
}

// change does not wait long, since a node may lose its last peer before it has broadcast the change.
func (n *localNode) change(to peer.State) error {
	ctx, cancel := context.WithTimeout(context.Background(), localTime)
	defer cancel()
	err := n.ChangeState(ctx, to)
	hearsay.Assert(n.CurrentState() == to, "CurrentState is that of the last change", to, err)
	return err
}
