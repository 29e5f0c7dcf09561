package main

import (
	"encoding/json"
	"time"

	"github.com/grafana/dskit/kv/memberlist"
)

// The last write to a register wins, and a deletion writes null.
type register struct {
	Time  int64
	Value *string
}

func (r *register) Merge(other memberlist.Mergeable, _ bool) (memberlist.Mergeable, error) {
	if newer, ok := other.(*register); ok && newer.Time > r.Time {
		*r = *newer
		return r.Clone(), nil
	}
	return nil, nil
}

func (r *register) MergeContent() []string                { return []string{"value"} }
func (r *register) RemoveTombstones(time.Time) (int, int) { return 0, 0 }
func (r *register) Clone() memberlist.Mergeable           { return &register{r.Time, r.Value} }

type registerCodec struct{}

func (registerCodec) CodecID() string                  { return "register" }
func (registerCodec) Encode(value any) ([]byte, error) { return json.Marshal(value) }
func (registerCodec) Decode(data []byte) (any, error) {
	r := &register{}
	return r, json.Unmarshal(data, r)
}
