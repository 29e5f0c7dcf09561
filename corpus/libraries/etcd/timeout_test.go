// A failure of the transport that etcd dials its peers with, with the public API and on loopback only.
// The subtest named "control" passes, and the other fails as long as etcd has the defect.
package faults

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
)

// A stream that goes silent should fail after the read timeout.
func TestReadTimeout(t *testing.T) {
	for name, hasDialContext := range map[string]bool{"as returned": true, "control without DialContext": false} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				w.(http.Flusher).Flush()
				<-r.Context().Done()
			}))
			defer server.Close()

			const timeout = 500 * time.Millisecond
			tripper, err := transport.NewTimeoutTransport(transport.TLSInfo{}, time.Second, timeout, timeout)
			if err != nil {
				t.Fatal(err)
			}
			if !hasDialContext && tripper.Dial != nil {
				tripper.DialContext = nil
			}
			ctx, cancel := context.WithTimeout(t.Context(), 10*timeout)
			defer cancel()
			request, _ := http.NewRequestWithContext(ctx, http.MethodGet, server.URL, nil)
			response, err := tripper.RoundTrip(request)
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			if _, err := io.ReadAll(response.Body); !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Error("the read was still blocked after ten read timeouts:", err)
			}
		})
	}
}
