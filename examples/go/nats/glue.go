// A client of the local server's key-value store, compiled into the server's own main package.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"hearsay.example/hearsay"
)

func init() {
	go func() {
		ctx, replicas := context.Background(), min(5, len(hearsay.Start(nil).Members))
		conn := hearsay.Must(nats.Connect("127.0.0.1", nats.RetryOnFailedConnect(true), nats.MaxReconnects(-1)))
		js := hearsay.Must(jetstream.New(conn, jetstream.WithDefaultTimeout(2*time.Second)))
		for ; ; time.Sleep(time.Second) {
			if store, err := js.CreateKeyValue(ctx, jetstream.KeyValueConfig{Bucket: "kv", Replicas: replicas}); err == nil {
				hearsay.OnOperation(func(operation hearsay.Operation) (any, error) { return operate(ctx, store, operation) })
				return
			}
		}
	}()
}

// Get may be stale by design, so a read is confirmed by writing its value back at its revision.
func operate(ctx context.Context, store jetstream.KeyValue, operation hearsay.Operation) (any, error) {
	var in struct {
		Key             string
		Value, From, To json.RawMessage
	}
	hearsay.Check(json.Unmarshal(operation.Value, &in))
	if operation.F == "write" {
		return store.Put(ctx, in.Key, in.Value)
	}
	value, revision := json.RawMessage("null"), uint64(0)
	if entry, err := store.Get(ctx, in.Key); err == nil {
		value, revision = entry.Value(), entry.Revision()
	} else if !errors.Is(err, jetstream.ErrKeyNotFound) {
		return nil, hearsay.Failed(err.Error())
	}
	if operation.F == "cas" && string(value) != string(in.From) {
		return nil, hearsay.Mismatch
	} else if operation.F == "cas" {
		value = in.To
	}
	_, err := store.Update(ctx, in.Key, value, revision)
	if errors.Is(err, jetstream.ErrKeyRevisionMismatch) {
		return nil, hearsay.Mismatch
	}
	return map[string]any{"value": value}, err
}
