package jet

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// headsQuota is the smallest quota of a stream of heads, in bytes. A larger quota for all other
// records goes with a larger one for heads: a head lists a part of 512 KiB in less than 64 bytes.
const (
	headsQuota = 64 << 20
	headsShare = 1 << 13
)

// A trial's log has only one session, in which a member writes less than 100 kB of heads with up
// to eleven banks. The key size bounds the number of rounds.
const (
	trialHeadsQuota = 1 << 20
	trialHeadsShare = 16
)

// duplicateWindow is the shortest that the server allows: the subjects make a record write-once.
const duplicateWindow = 100 * time.Millisecond

// Difference is a field of a stream's or a consumer's configuration that does not have the value
// that a log needs.
type Difference struct {
	Field      string // name in jetstream.StreamConfig or jetstream.ConsumerConfig
	Want, Have string // values in JSON
}

// ConfigError means that a stream or a consumer exists, but with a configuration that is unsuitable
// for a log.
type ConfigError struct {
	Name        string
	Differences []Difference
}

// Error lists all differences.
func (e *ConfigError) Error() string {
	parts := make([]string, len(e.Differences))
	for i, d := range e.Differences {
		parts[i] = fmt.Sprintf("%s is %s, want %s", d.Field, d.Have, d.Want)
	}
	return "wrong settings for a log: " + strings.Join(parts, "; ")
}

// heads returns the configuration of the stream that holds a member's heads. It keeps a single
// message for each subject, and never removes or changes one.
func (o *operator) heads(member string) jetstream.StreamConfig {
	var quota int64
	if cmp.Or(o.want.Quota, o.want.NewQuota) > 0 {
		quota = o.headsSize()
	}
	c := o.stream(HeadsStream(o.want.Name, member), quota)
	c.Subjects = []string{HeadsPrefix + o.want.Name + ".risk.*.*.*.all." + member + ".head"}
	c.MaxMsgSize = MaxHeadMessage
	c.DiscardNewPerSubject = true
	c.MaxMsgsPerSubject = 1
	c.AllowDirect = true
	return c
}

// headsSize returns the quota for a member's heads that goes with the quota for its parts.
func (o *operator) headsSize() int64 {
	parts := cmp.Or(o.want.Quota, o.want.NewQuota)
	least := int64(headsQuota)
	if o.trial {
		least = min(least, max(trialHeadsQuota, o.want.Quota/trialHeadsShare))
	}
	return max(least, parts/headsShare)
}

// parts returns the configuration of the stream that holds all other records of a member.
func (o *operator) parts(member string) jetstream.StreamConfig {
	c := o.stream(PartsStream(o.want.Name, member), cmp.Or(o.want.Quota, o.want.NewQuota))
	c.Subjects = []string{PartsPrefix + o.want.Name + ".risk.*.*.*.*." + member + ".*"}
	c.MaxMsgSize = MaxPartMessage
	c.DiscardNewPerSubject = true
	c.MaxMsgsPerSubject = 1
	c.AllowDirect = true
	return c
}

// copied returns the configuration of a stream with a copy of a member's heads, see [Retake]. With
// certain headers, the member can make it take all heads again whenever a server starts. So it has
// twice the quota of the heads: room for some second copies and for the headers that are added.
func (o *operator) copied(member, mark string, quota int64) jetstream.StreamConfig {
	c := o.taking(CopyStream(o.want.Name, member, mark), HeadsStream(o.want.Name, member))
	c.MaxBytes = max(-1, 2*quota)
	c.Metadata = nil // a repair does not claim the log
	return c
}

// common returns the configuration of the common stream.
func (o *operator) common() jetstream.StreamConfig {
	var sources []string
	for _, member := range o.want.Members {
		sources = append(sources, HeadsStream(o.want.Name, member))
	}
	c := o.taking(o.want.Name, sources...)
	c.MaxBytes = o.commonSize(len(sources), o.restored)
	return c
}

// taking returns the configuration of a stream that takes over the messages of others. It must not
// refuse a second message under a subject: then it would never take over anything from there again.
func (o *operator) taking(name string, from ...string) jetstream.StreamConfig {
	c := o.stream(name, 0)
	for _, source := range from {
		c.Sources = append(c.Sources, &jetstream.StreamSource{Name: source})
	}
	return c
}

// stream returns what the configurations of all streams have in common.
func (o *operator) stream(name string, quota int64) jetstream.StreamConfig {
	return jetstream.StreamConfig{
		Name:              name,
		Storage:           jetstream.FileStorage,
		Replicas:          o.replicas,
		Metadata:          o.want.Owner.mark(o.savedOwner),
		Retention:         jetstream.LimitsPolicy,
		Discard:           jetstream.DiscardNew,
		MaxMsgsPerSubject: -1,
		MaxMsgSize:        -1,
		MaxMsgs:           -1,
		MaxBytes:          cmp.Or(quota, -1),
		MaxConsumers:      -1,
		DenyDelete:        true,
		DenyPurge:         true,
		Duplicates:        duplicateWindow,
	}
}

// consumer returns the configuration of a reader's consumer.
func (o *operator) consumer(reader string) jetstream.ConsumerConfig {
	return jetstream.ConsumerConfig{
		Durable:        reader,
		Name:           reader,
		DeliverSubject: Deliveries(o.want.Name, reader),
		DeliverPolicy:  jetstream.DeliverAllPolicy,
		AckPolicy:      jetstream.AckNonePolicy,
		ReplayPolicy:   jetstream.ReplayInstantPolicy,
		MaxDeliver:     -1,
		FlowControl:    true,
		IdleHeartbeat:  heartbeat,
	}
}

// adapted returns a wanted configuration with what an existing stream keeps: what an operator may
// choose, its quota if no other one is wanted, further replicas, the sources of members that are
// not listed any more, and copies as sources.
func (o *operator) adapted(want jetstream.StreamConfig, info *jetstream.StreamInfo) jetstream.StreamConfig {
	have := info.Config
	if o.want.Quota == 0 {
		want.MaxBytes = have.MaxBytes
	}
	want.Replicas = max(want.Replicas, have.Replicas)
	sources := slices.Clone(have.Sources)
	for _, s := range want.Sources {
		if !slices.ContainsFunc(have.Sources, func(there *jetstream.StreamSource) bool {
			return o.same(there.Name, s.Name)
		}) {
			sources = append(sources, s)
		}
	}
	want.Sources = sources
	if size := o.commonSize(len(sources), int64(info.State.Bytes)); size > 0 && want.Name == o.want.Name {
		want.MaxBytes = max(size, have.MaxBytes)
	}
	want.Description = have.Description
	want.Placement = have.Placement
	want.Metadata = maps.Clone(have.Metadata)
	if o.want.Quota > 0 {
		delete(want.Metadata, formerQuotaKey)
	} else if formerQuota(have.Metadata) > 0 {
		want.MaxBytes = have.MaxBytes
	}
	want.Compression = have.Compression
	return want
}

// placement returns where a new stream goes: where a provider has put the common stream of its log,
// or, in a new log, the previous log.
func (o *operator) placement(ctx context.Context) (*jetstream.Placement, error) {
	if !o.cluster {
		return nil, nil
	}
	common, err := o.js.Stream(ctx, o.want.Name)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		return o.want.Previous.placement, nil
	}
	if err != nil {
		return nil, err
	}
	return common.CachedInfo().Config.Placement, nil
}

// same reports whether a stream is that of a member's heads, or a copy of it.
func (o *operator) same(stream, heads string) bool {
	member := strings.TrimPrefix(heads, HeadsStream(o.want.Name, ""))
	mark, copied := strings.CutPrefix(stream, CopyStream(o.want.Name, member, ""))
	return stream == heads || (copied && len(mark) == markLength)
}

// free are the fields of a configuration that an operator may choose.
var free = []string{"Description", "Placement", "Metadata", "Compression"}

// differences compares all fields that affect how a stream or a consumer behaves.
func differences[C any](want, have C) []Difference {
	var out []Difference
	w, h := reflect.ValueOf(want), reflect.ValueOf(have)
	for i := range w.NumField() {
		name := w.Type().Field(i).Name
		wanted, _ := json.Marshal(w.Field(i).Interface())
		there, _ := json.Marshal(h.Field(i).Interface())
		if !bytes.Equal(wanted, there) && !slices.Contains(free, name) {
			out = append(out, Difference{Field: name, Want: string(wanted), Have: string(there)})
		}
	}
	return out
}
