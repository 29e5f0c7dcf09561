package faults

import (
	"io"
	"testing"
	"time"

	"github.com/hashicorp/serf/serf"
)

// slowMerge delays Create, which asks it about the member itself.
type slowMerge func()

func (wait slowMerge) NotifyMerge([]*serf.Member) error {
	wait()
	return nil
}

func createAt(t *testing.T, name string, port uint16, merge serf.MergeDelegate) *serf.Serf {
	config := serf.DefaultConfig()
	config.NodeName, config.LogOutput, config.Merge = name, io.Discard, merge
	inner := config.MemberlistConfig
	inner.BindAddr, inner.BindPort, inner.LogOutput, inner.ProbeInterval = "127.0.0.1", int(port), io.Discard, time.Hour
	created, err := serf.Create(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { created.Shutdown() })
	return created
}

// The control's query needs no reply. The failure ends the process.
func TestQueryDuringCreate(t *testing.T) {
	for _, name := range []string{"control", "failure"} {
		t.Run(name, func(t *testing.T) {
			a, b := createAt(t, "a", 0, nil), createAt(t, "b", 0, nil)
			if _, err := a.Join([]string{b.Memberlist().LocalNode().Address()}, false); err != nil {
				t.Fatal(err)
			}
			time.Sleep(2 * time.Second)
			b.Shutdown()
			createAt(t, "b", b.LocalMember().Port, slowMerge(func() {
				a.Query("any", nil, &serf.QueryParam{RequestAck: name == "failure"})
				time.Sleep(time.Second)
			}))
			t.Log("b has restarted")
		})
	}
}
