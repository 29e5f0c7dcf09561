// Compiled into CometBFT's own main package: writes a validator's files, and is a client of the built-in kvstore.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/cometbft/cometbft/crypto/ed25519"
	"github.com/cometbft/cometbft/p2p"
	"github.com/cometbft/cometbft/privval"
	rpc "github.com/cometbft/cometbft/rpc/client/http"
	"github.com/cometbft/cometbft/types"
	"hearsay.example/hearsay"
)

func init() {
	member, genesis, peers := hearsay.Start(nil), types.GenesisDoc{ChainID: "test", GenesisTime: time.Unix(1, 0)}, ""
	for _, name := range member.Members {
		key := ed25519.GenPrivKeyFromSecret([]byte(name))
		genesis.Validators = append(genesis.Validators, types.GenesisValidator{PubKey: key.PubKey(), Power: 1})
		if name != member.Name {
			peers += fmt.Sprintf("%s@%s:26656,", p2p.PubKeyToID(key.PubKey()), name)
		} else if os.Mkdir("config", 0o700) == nil && os.Mkdir("data", 0o700) == nil {
			privval.NewFilePV(key, "config/priv_validator_key.json", "data/priv_validator_state.json").Save()
			hearsay.Check((&p2p.NodeKey{PrivKey: key}).SaveAs("config/node_key.json"))
		}
	}
	hearsay.Check(genesis.SaveAs("config/genesis.json"))
	os.Args = append(os.Args, "start", "--home=.", "--proxy_app=persistent_kvstore", "--p2p.persistent_peers="+peers)
	ctx, client := context.Background(), hearsay.Must(rpc.New("http://127.0.0.1:26657", "/websocket"))
	hearsay.OnOperation(func(operation hearsay.Operation) (any, error) {
		result, err := client.BroadcastTxCommit(ctx, fmt.Appendf(nil, "%s=1", operation.Value))
		if err == nil && result.Height == 0 {
			err = hearsay.Failed(result.CheckTx.Log)
		}
		return nil, err
	})
	go func() {
		for height, set := int64(1), map[json.Number]bool{}; ; time.Sleep(500 * time.Millisecond) {
			for block, err := client.Block(ctx, &height); err == nil; block, err = client.Block(ctx, &height) {
				for _, tx := range block.Block.Txs {
					set[json.Number(tx[:len(tx)-2])] = true
				}
				height++
			}
			hearsay.View(map[string]any{"values": slices.AppendSeq([]json.Number{}, slices.Values(slices.Sorted(maps.Keys(set))))})
		}
	}()
}
