package main

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"time"

	"github.com/grafana/dskit/kv/memberlist"
	"github.com/prometheus/client_golang/prometheus"

	"hearsay.example/hearsay"
)

// What an operator does: joins, status pages and metrics.
func init() {
	parts = append(parts, func(m *member) {
		m.declare(hearsay.Action{Name: "status-pages", Run: m.readStatusPages})
		hearsay.Declare(
			hearsay.Action{Name: "JoinMembers", Timeout: 2 * time.Minute, Run: m.join},
			hearsay.Action{Name: "metrics", Needs: []string{"metrics"}, Run: m.scrape},
		)
	})
}

func (m *member) join(call hearsay.Call) error {
	address, _, err := net.SplitHostPort(instancesIn(m.store)[call.Peer].Addr)
	if err != nil {
		return hearsay.Rejected("the peer is not in the ring")
	}
	wasRunning := m.isRunning()
	reached, err := m.store.JoinMembers([]string{fmt.Sprint(address, ":", m.gossip.TCPTransport.BindPort)})
	hearsay.Assert((reached == 1) == (err == nil), "JoinMembers counts the members that it reached", reached, err)
	if err != nil && !(wasRunning && m.isRunning()) {
		return hearsay.Rejected(err.Error())
	}
	return err
}

func (m *member) scrape(hearsay.Call) error {
	families, err := m.metrics.(prometheus.Gatherer).Gather()
	hearsay.Assert(err == nil, "metrics can be gathered", err)
	for _, family := range families {
		for _, metric := range family.GetMetric() {
			hearsay.Assert(metric.GetGauge().GetValue() >= 0, "no gauge is negative", family.GetName())
		}
	}
	return nil
}

func request(page http.Handler, method, query, accept string) *httptest.ResponseRecorder {
	sent, response := httptest.NewRequest(method, "/?"+query, nil), httptest.NewRecorder()
	sent.Header.Set("Accept", accept)
	page.ServeHTTP(response, sent)
	return response
}

func (m *member) readStatusPages(call hearsay.Call) (err error) {
	get := func(page http.Handler, query, accept string, statuses ...int) []byte {
		response := request(page, http.MethodGet, query, accept)
		// A template that fails has already sent its status.
		isWhole := accept != "text/html" || strings.Contains(response.Body.String(), "</html>")
		if !slices.Contains(statuses, response.Code) || !isWhole {
			err = fmt.Errorf("%T, query %q: status %d, complete: %t", page, query, response.Code, isWhole)
		}
		return response.Body.Bytes()
	}
	format := "&format=" + oneOf(call, "", "json", "json-pretty")
	get(m.service, "viewKey=missing", "", http.StatusNotFound)
	get(m.service, "downloadKey=missing", "", http.StatusNotFound)
	get(m.service, "viewMsg=x", "", http.StatusBadRequest)
	get(m.lifecycler, oneOf(call, "", "tokens=true"), oneOf(call, "text/html", "application/json"), http.StatusOK)
	if err != nil {
		return err
	}
	for _, key := range append(m.store.List(sharedPrefix), m.store.List(storedRingKey)...) {
		get(m.service, "viewKey="+key+format, "", http.StatusOK)
		get(m.service, "downloadKey="+key, "", http.StatusOK)
	}
	get(m.service, "", "text/html", http.StatusOK)
	var status struct{ SentMessages, ReceivedMessages []memberlist.Message }
	if invalid := json.Unmarshal(get(m.service, "", "application/json", http.StatusOK), &status); invalid != nil {
		return invalid
	}
	for _, messages := range [][]memberlist.Message{status.SentMessages, status.ReceivedMessages} {
		size := 0
		for _, message := range messages {
			size += message.Size
		}
		hearsay.Assert(size <= m.gossip.MessageHistoryBufferBytes, "the message history fits its buffer", size)
		if size > 0 {
			get(m.service, fmt.Sprint("viewMsg=", oneOf(call, messages...).ID, format), "", http.StatusOK, http.StatusNotFound)
		}
	}
	if oneOf(call, false, true) {
		get(m.service, "deleteMessages=true", "", http.StatusFound)
	}
	return err
}
