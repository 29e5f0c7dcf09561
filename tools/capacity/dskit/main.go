// This program serves dskit's memberlist KV store over HTTP, with the store's own flags and defaults.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"log"
	"net/http"
	"os"
	"reflect"
	"time"

	kitlog "github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/grafana/dskit/kv/memberlist"
	"github.com/grafana/dskit/services"
	swim "github.com/hashicorp/memberlist"
)

// The seeds are IP addresses, so nothing needs to be resolved.
type seeds []string

func (seeds) Resolve(context.Context, []string) error { return nil }
func (s seeds) Addresses() []string                   { return s }

func handle(pattern string, answer func(*http.Request) (any, error)) {
	http.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		if value, err := answer(r); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		} else {
			json.NewEncoder(w).Encode(value)
		}
	})
}

func main() {
	var config memberlist.KVConfig
	config.RegisterFlags(flag.CommandLine)
	flag.Parse()
	config.Codecs = append(config.Codecs, registerCodec{})
	logger := level.NewFilter(kitlog.NewLogfmtLogger(os.Stderr), level.AllowInfo())
	kv := memberlist.NewKV(config, logger, seeds(config.JoinMembers), nil)
	if err := services.StartAndAwaitRunning(context.Background(), kv); err != nil {
		log.Fatal(err)
	}
	// dskit lists its members only on a status page that copies the whole store, which is too costly to poll.
	list := (*swim.Memberlist)(reflect.ValueOf(kv).Elem().FieldByName("memberlist").UnsafePointer())

	handle("GET /members", func(*http.Request) (any, error) {
		view := map[string]string{}
		for _, member := range list.Members() {
			view[member.Name] = "alive"
		}
		return view, nil
	})
	handle("GET /keys/{key}", func(r *http.Request) (any, error) {
		stored, err := kv.Get(r.PathValue("key"), registerCodec{})
		if stored == nil {
			return nil, err
		}
		return stored.(*register).Value, err
	})
	handle("PUT /keys/{key}", func(r *http.Request) (any, error) {
		var value *string
		if err := json.NewDecoder(r.Body).Decode(&value); err != nil {
			return nil, err
		}
		return nil, kv.CAS(r.Context(), r.PathValue("key"), registerCodec{}, func(any) (any, bool, error) {
			return &register{time.Now().UnixNano(), value}, true, nil
		})
	})
	log.Fatal(http.ListenAndServe(config.AdvertiseAddr+":8080", nil))
}
