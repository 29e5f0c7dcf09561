// A failure of ckit's transport, with the public API and on loopback only. It takes 90 s.
// The subtest named "control" passes, and the other fails as long as ckit has the defect.
package faults

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"regexp"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-kit/log"
	"github.com/grafana/ckit"
)

// Healthy nodes should not suspect each other because another node has failed.
func TestSilentPeer(t *testing.T) {
	for name, isSilent := range map[string]bool{"requests time out": true, "control requests are refused": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var ofHealthy, ofFailed atomic.Int32
			suspicion := regexp.MustCompile(`Suspect (healthy|failed)`)
			logger := log.LoggerFunc(func(fields ...any) error {
				if match := suspicion.FindStringSubmatch(fmt.Sprint(fields...)); match != nil {
					map[string]*atomic.Int32{"healthy": &ofHealthy, "failed": &ofFailed}[match[1]].Add(1)
				}
				return nil
			})

			network := &network{isSilent: isSilent}
			addresses := []string{network.start(t, "failed", nil, nil).address}
			for i := range 4 {
				addresses = append(addresses, network.start(t, fmt.Sprint("healthy", i), addresses, logger).address)
			}
			time.Sleep(5 * time.Second)
			network.failed.Store(addresses[0])
			time.Sleep(85 * time.Second)

			if ofFailed.Load() == 0 {
				t.Fatal("nobody suspected the failed node")
			}
			if count := ofHealthy.Load(); count > 0 {
				t.Errorf("healthy nodes suspected each other %d times", count)
			}
		})
	}
}

// A network fails the requests from and to one address, at once or when they time out.
type network struct {
	failed   atomic.Value
	isSilent bool
}

type member struct {
	*ckit.Node
	address string
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(request *http.Request) (*http.Response, error) { return f(request) }

func (n *network) start(t *testing.T, name string, peers []string, logger log.Logger) member {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address, protocols := listener.Addr().String(), new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	transport := &http.Transport{Protocols: protocols}
	client := &http.Client{Transport: roundTripper(func(request *http.Request) (*http.Response, error) {
		if failed := n.failed.Load(); failed != address && failed != request.URL.Host {
			return transport.RoundTrip(request)
		}
		if n.isSilent {
			<-request.Context().Done()
		}
		return nil, errors.New("unreachable")
	})}

	node, err := ckit.NewNode(client, ckit.Config{Name: name, AdvertiseAddr: address, Log: logger})
	if err != nil {
		t.Fatal(err)
	}
	_, handler := node.Handler()
	server := &http.Server{Handler: handler, Protocols: protocols}
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
	if err := node.Start(peers); err != nil {
		t.Fatal(err)
	}
	return member{node, address}
}
