package faults

import (
	"log"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/serf/serf"
)

// A compaction that cannot replace the file should only be logged. The failure ends the process.
func TestFailedCompaction(t *testing.T) {
	for _, name := range []string{"control", "failure"} {
		t.Run(name, func(t *testing.T) {
			const compactAtBytes = 128
			path, shutdown := filepath.Join(t.TempDir(), "snapshot"), make(chan struct{})
			var clock serf.LamportClock
			clock.Increment()
			events, snapshotter, err := serf.NewSnapshotter(path, compactAtBytes, false, log.Default(), &clock, nil, shutdown)
			if err != nil {
				t.Fatal(err)
			}
			if name == "failure" {
				os.Remove(path)
			}
			for lamportTime := range serf.LamportTime(100) {
				events <- serf.UserEvent{LTime: lamportTime}
			}
			time.Sleep(time.Second)
			close(shutdown)
			snapshotter.Wait()
			t.Log("the snapshotter has stopped")
		})
	}
}
