// A client of the local etcd server, compiled into etcd's own main package.
package main

import (
	"context"
	"encoding/json"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
	"hearsay.example/hearsay"
)

func init() {
	client := hearsay.Must(etcd.New(etcd.Config{Endpoints: []string{"127.0.0.1:2379"}}))
	hearsay.OnOperation(func(operation hearsay.Operation) (any, error) {
		var in struct {
			Key             string
			Value, From, To json.Number
		}
		hearsay.Check(json.Unmarshal(operation.Value, &in))
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		switch operation.F {
		case "write":
			_, err := client.Put(ctx, in.Key, string(in.Value))
			return nil, err
		case "cas":
			matches := etcd.Compare(etcd.Value(in.Key), "=", string(in.From))
			result, err := client.Txn(ctx).If(matches).Then(etcd.OpPut(in.Key, string(in.To))).Commit()
			if err == nil && !result.Succeeded {
				err = hearsay.Mismatch
			}
			return nil, err
		}
		result, err := client.Get(ctx, in.Key)
		if err != nil || len(result.Kvs) == 0 {
			return map[string]any{"value": nil}, err
		}
		return map[string]any{"value": json.Number(result.Kvs[0].Value)}, nil
	})
}
