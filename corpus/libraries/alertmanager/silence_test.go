//go:build unix

// Failures of Alertmanager's silences, with the public API of its packages and no network.
// In each test the subtests named "control" pass, and the others fail as long as Alertmanager has the defect.
package faults

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/model"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/prometheus/alertmanager/eventrecorder"
	"github.com/prometheus/alertmanager/labelset"
	"github.com/prometheus/alertmanager/silence"
	"github.com/prometheus/alertmanager/silence/silencepb"
)

// A member that lists a silence as active should mute the alerts that it matches, however late it learned of an extension.
func TestLateExtension(t *testing.T) {
	for name, c := range map[string]struct {
		delay     time.Duration
		isFlushed bool
	}{
		"arrives after the old end":           {2 * time.Minute, true},
		"control arrives before the old end":  {30 * time.Second, true},
		"control alert not checked meanwhile": {2 * time.Minute, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a, b := must(open("")), must(open(""))
				pushPull := func() { check(b.Merge(must(a.MarshalBinary()))) }
				silencer := silence.NewSilencer(b, slog.New(slog.DiscardHandler), eventrecorder.NopRecorder())
				isMuted := func() bool { return silencer.Mutes(t.Context(), labelset.FromModel(model.LabelSet{"job": "db"})) }

				created := newSilence("db", time.Minute)
				check(a.Set(t.Context(), created))
				pushPull()
				if !isMuted() {
					t.Fatal("the new silence does not mute the alert")
				}

				time.Sleep(time.Second)
				extended := newSilence("db", 24*time.Hour)
				extended.Id, extended.StartsAt = created.Id, created.StartsAt
				check(a.Set(t.Context(), extended))
				time.Sleep(c.delay)
				if c.isFlushed {
					isMuted()
				}
				pushPull()

				time.Sleep(time.Hour)
				pushPull()
				if active := countActive(t, b); active != 1 {
					t.Fatal("active silences:", active)
				}
				if !isMuted() {
					t.Error("an hour later the silence is active, and the alert is not muted")
				}
			})
		})
	}
}

// A snapshot that cannot be written should leave the last good one in place.
func TestFailedSnapshot(t *testing.T) {
	const count = 100
	for name, freeBytes := range map[string]uint64{
		"no space":                 0,
		"space for a part":         4096,
		"control space for it all": 1 << 20,
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "silences")
			silences := must(open(file))
			for i := range count {
				check(silences.Set(t.Context(), newSilence(fmt.Sprint(i), time.Hour)))
			}
			// With a closed channel, Maintenance writes one snapshot and returns.
			stopped := make(chan struct{})
			close(stopped)
			silences.Maintenance(time.Hour, file, stopped, nil)

			// The limit on file sizes makes a write fail part of the way, as a full disk does.
			var before syscall.Rlimit
			check(syscall.Getrlimit(syscall.RLIMIT_FSIZE, &before))
			check(syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: freeBytes, Max: before.Max}))
			silences.Maintenance(time.Hour, file, stopped, nil)
			check(syscall.Setrlimit(syscall.RLIMIT_FSIZE, &before))

			restarted, err := open(file)
			if err != nil {
				t.Fatal("the next start fails:", err)
			}
			if active := countActive(t, restarted); active != count {
				t.Errorf("the next start has %d of %d silences", active, count)
			}
		})
	}
}

func open(snapshot string) (*silence.Silences, error) {
	return silence.New(silence.Options{SnapshotFile: snapshot, Retention: 120 * time.Hour, Metrics: prometheus.NewRegistry()})
}

func newSilence(job string, duration time.Duration) *silencepb.Silence {
	return &silencepb.Silence{
		MatcherSets: []*silencepb.MatcherSet{{Matchers: []*silencepb.Matcher{{Name: "job", Pattern: job}}}},
		EndsAt:      timestamppb.New(time.Now().Add(duration)),
	}
}

func countActive(t *testing.T, silences *silence.Silences) int {
	active, _, err := silences.Query(t.Context(), silence.QState(silence.SilenceStateActive))
	check(err)
	return len(active)
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
