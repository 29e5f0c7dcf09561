package main

import (
	"fmt"
	"io"
	"net/http"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
)

// serve lets clients count the topic's peers, publish a message, and receive the messages, one on each line.
func serve(address string, topic *pubsub.Topic) error {
	http.HandleFunc("GET /peers", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, len(topic.ListPeers()))
	})
	http.HandleFunc("POST /messages", func(w http.ResponseWriter, r *http.Request) {
		message, err := io.ReadAll(r.Body)
		if err == nil {
			err = topic.Publish(r.Context(), message)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	http.HandleFunc("GET /messages", func(w http.ResponseWriter, r *http.Request) {
		subscription := must(topic.Subscribe())
		defer subscription.Cancel()
		for {
			w.(http.Flusher).Flush()
			message, err := subscription.Next(r.Context())
			if err != nil {
				return
			}
			fmt.Fprintf(w, "%s\n", message.Data)
		}
	})
	return http.ListenAndServe(address, nil)
}
