// A key-value store on SeaweedFS's Raft and its gRPC transport. Reads go through the log too.
package main

import (
	"encoding/json"
	"net"
	"time"

	"github.com/seaweedfs/raft"
	"github.com/seaweedfs/raft/protobuf"
	"google.golang.org/grpc"
	"hearsay.example/hearsay"
)

var values = map[string]any{}

type command struct {
	F, Key          string
	Value, From, To any
}

func (*command) CommandName() string { return "kv" }

func (c *command) Apply(raft.Context) (any, error) {
	if c.F == "cas" && values[c.Key] != c.From {
		return nil, hearsay.Mismatch
	} else if c.F != "read" {
		values[c.Key] = map[string]any{"write": c.Value, "cas": c.To}[c.F]
		hearsay.View(values)
	}
	return map[string]any{"value": values[c.Key]}, nil
}

func main() {
	member, server := hearsay.Start(nil), grpc.NewServer()
	hearsay.View(values)
	raft.RegisterCommand(&command{})
	node := hearsay.Must(raft.NewServer(member.Name, ".", raft.NewGrpcTransporter(grpc.WithInsecure()), nil, nil, ""))
	node.SetHeartbeatInterval(300 * time.Millisecond)
	node.SetElectionTimeout(2 * time.Second)
	hearsay.Check(node.Start())
	for _, name := range member.Members {
		hearsay.Check(node.AddPeer(name, name+":9333"))
	}
	if member.Place == 0 && node.IsLogEmpty() {
		go node.Do(&raft.DefaultJoinCommand{Name: member.Name})
	}
	hearsay.OnOperation(func(operation hearsay.Operation) (any, error) {
		c := &command{F: operation.F}
		hearsay.Check(json.Unmarshal(operation.Value, c))
		return node.Do(c)
	})
	protobuf.RegisterRaftServer(server, raft.NewGrpcServer(node))
	hearsay.Check(server.Serve(hearsay.Must(net.Listen("tcp", ":9333"))))
}
