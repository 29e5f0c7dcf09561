package main

import (
	"encoding/json"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"service/shared"
)

const timeout = time.Second

var client = http.Client{Timeout: timeout}

func serve(node *raft.Raft, state *store) {
	http.HandleFunc("GET /members", func(w http.ResponseWriter, _ *http.Request) {
		members := map[string]string{shared.Name: "alive"}
		for name := range voters(node) {
			members[name] = "alive"
		}
		role := "follower"
		if node.State() == raft.Leader {
			role = "leader"
		}
		json.NewEncoder(w).Encode(map[string]any{"members": members, "roles": []string{role}, "isReady": node.Leader() != ""})
	})
	atLeader(node, "GET /kv/{key}", func(key, _ string) (string, error) {
		err := node.Barrier(timeout).Error()
		return state.get(key), err
	})
	atLeader(node, "PUT /kv/{key}", func(key, value string) (string, error) {
		return "", node.Apply(shared.Must(json.Marshal(write{key, value})), timeout).Error()
	})
	atLeader(node, "PUT /voters/{key}", func(name, address string) (string, error) {
		return "", node.AddVoter(raft.ServerID(name), raft.ServerAddress(address), 0, timeout).Error()
	})
	atLeader(node, "DELETE /voters/{key}", func(name, _ string) (string, error) {
		return "", node.RemoveServer(raft.ServerID(name), 0, timeout).Error()
	})
}

// atLeader registers a handler that only the leader runs. Other members forward the request.
func atLeader(node *raft.Raft, pattern string, handle func(key, body string) (string, error)) {
	http.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		} else if node.State() != raft.Leader {
			forward(w, r, string(body), node.Leader())
		} else if answer, err := handle(r.PathValue("key"), string(body)); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		} else {
			io.WriteString(w, answer)
		}
	})
}

func forward(w http.ResponseWriter, r *http.Request, body string, leader raft.ServerAddress) {
	host, _, err := net.SplitHostPort(string(leader))
	if err != nil || r.URL.Query().Has("forwarded") {
		http.Error(w, "no leader", http.StatusServiceUnavailable)
		return
	}
	url := "http://" + host + ":8080" + r.URL.EscapedPath() + "?forwarded"
	response, err := client.Do(shared.Must(http.NewRequest(r.Method, url, strings.NewReader(body))))
	var answer []byte
	if err == nil {
		defer response.Body.Close()
		answer, err = io.ReadAll(response.Body)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	w.WriteHeader(response.StatusCode)
	w.Write(answer)
}
