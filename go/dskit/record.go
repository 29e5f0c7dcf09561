package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/grafana/dskit/kv"
	"github.com/grafana/dskit/kv/memberlist"

	"hearsay.example/hearsay"
)

// record is an application's value in the store: a map whose fields merge by version. Each field has one writer.
type record map[string]field

type field struct {
	Version int64
	Text    string
}

func (r record) Merge(other memberlist.Mergeable, _ bool) (memberlist.Mergeable, error) {
	change := record{}
	for name, incoming := range other.(record) {
		if incoming.Version > r[name].Version {
			r[name], change[name] = incoming, incoming
		}
	}
	if len(change) == 0 {
		return nil, nil
	}
	return change, nil
}

func (r record) MergeContent() []string                          { return slices.Collect(maps.Keys(r)) }
func (r record) RemoveTombstones(time.Time) (total, removed int) { return 0, 0 }
func (r record) Clone() memberlist.Mergeable                     { return maps.Clone(r) }

// recordCodec writes a line for each field. JSON would take most of a run's CPU time.
type recordCodec struct{}

func (recordCodec) CodecID() string { return "record" }

func (recordCodec) Encode(value any) (data []byte, _ error) {
	for name, one := range value.(record) {
		data = fmt.Appendf(data, "%s %d %s\n", name, one.Version, one.Text)
	}
	return data, nil
}

func (recordCodec) Decode(data []byte) (any, error) {
	value := record{}
	for line := range strings.Lines(string(data)) {
		name, rest, _ := strings.Cut(line, " ")
		digits, text, _ := strings.Cut(rest, " ")
		version, err := strconv.ParseInt(digits, 10, 64)
		if err != nil {
			return nil, err
		}
		value[name] = field{version, strings.TrimSuffix(text, "\n")}
	}
	return value, nil
}

func recordOf(value any) record {
	if value == nil {
		return record{}
	}
	return value.(record)
}

func recordIn(store *memberlist.KV, key string) record {
	return recordOf(hearsay.Must(store.Get(key, recordCodec{})))
}

func recordClient(store *memberlist.KV) kv.Client {
	return hearsay.Must(memberlist.NewClient(store, recordCodec{}))
}

// put writes a field, and reads it back. Nothing else may write that field meanwhile.
func put(store *memberlist.KV, key, name, text string) error {
	var written record
	err := recordClient(store).CAS(context.Background(), key, func(in any) (any, bool, error) {
		written = recordOf(in)
		written[name] = field{written[name].Version + 1, text}
		return written, true, nil
	})
	if err != nil {
		return err
	}
	// The store must have made a copy.
	clear(written)
	if value, err := recordClient(store).Get(context.Background(), key); err == nil {
		hearsay.Assert(recordOf(value)[name].Text == text, "Get returns what CAS wrote", key)
	}
	return nil
}
