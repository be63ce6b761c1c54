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

// A heads stream's quota is the parts quota divided by headsShare, but at least headsQuota bytes.
// The ratio suffices because a head needs less than 64 bytes to list a 512 KiB part.
const (
	headsQuota = 64 << 20
	headsShare = 1 << 13
)

// In a trial log (riskprop demo --setup), the minimum quota of a heads stream is the parts quota
// divided by trialHeadsShare, clamped between trialHeadsQuota and headsQuota. Such a log holds one
// session, and the key size bounds its number of rounds. In a trial of up to eleven banks, each
// bank writes less than 100 kB of heads.
const (
	trialHeadsQuota = 1 << 20
	trialHeadsShare = 16
)

// duplicateWindow is the shortest deduplication window that the server allows. Deduplication is
// unnecessary because each record's subject can be written only once.
const duplicateWindow = 100 * time.Millisecond

// Difference describes a stream or consumer setting that differs from the value a log requires.
type Difference struct {
	Field      string // name in jetstream.StreamConfig or jetstream.ConsumerConfig
	Want, Have string // required and actual values, encoded as JSON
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

// headsConfig returns the configuration of member's heads stream. The stream keeps a single message
// per subject, and never removes or changes one.
func (o *operator) headsConfig(member string) jetstream.StreamConfig {
	var quota int64
	if cmp.Or(o.want.Quota, o.want.NewQuota) > 0 {
		quota = o.headsSize()
	}
	c := o.baseConfig(HeadsStream(o.want.Name, member), quota)
	c.Subjects = []string{HeadsPrefix + o.want.Name + ".risk.*.*.*.all." + member + ".head"}
	c.MaxMsgSize = MaxHeadMessage
	c.DiscardNewPerSubject = true
	c.MaxMsgsPerSubject = 1
	c.AllowDirect = true
	return c
}

// headsSize returns the quota of a heads stream in bytes, derived from the parts quota.
func (o *operator) headsSize() int64 {
	parts := cmp.Or(o.want.Quota, o.want.NewQuota)
	least := int64(headsQuota)
	if o.trial {
		least = min(least, max(trialHeadsQuota, o.want.Quota/trialHeadsShare))
	}
	return max(least, parts/headsShare)
}

// partsConfig returns the configuration of the stream that holds member's records other than heads.
func (o *operator) partsConfig(member string) jetstream.StreamConfig {
	c := o.baseConfig(PartsStream(o.want.Name, member), cmp.Or(o.want.Quota, o.want.NewQuota))
	c.Subjects = []string{PartsPrefix + o.want.Name + ".risk.*.*.*.*." + member + ".*"}
	c.MaxMsgSize = MaxPartMessage
	c.DiscardNewPerSubject = true
	c.MaxMsgsPerSubject = 1
	c.AllowDirect = true
	return c
}

// copyConfig returns the configuration of a stream that copies member's heads; see [Retake]. Its
// size limit is 2*quota, to leave space for the headers that the server adds and for some
// duplicates. A member can cause duplicates: certain message headers make the server copy all of
// that member's heads again on every start.
func (o *operator) copyConfig(member, mark string, quota int64) jetstream.StreamConfig {
	c := o.sourcingConfig(CopyStream(o.want.Name, member, mark), HeadsStream(o.want.Name, member))
	c.MaxBytes = max(-1, 2*quota)
	c.Metadata = nil // creating a copy must not claim ownership of the log
	return c
}

// commonConfig returns the configuration of the common stream.
func (o *operator) commonConfig() jetstream.StreamConfig {
	var sources []string
	for _, member := range o.want.Members {
		sources = append(sources, HeadsStream(o.want.Name, member))
	}
	c := o.sourcingConfig(o.want.Name, sources...)
	c.MaxBytes = o.commonSize(len(sources), o.restored)
	return c
}

// sourcingConfig returns the configuration of a stream that copies messages from other streams. The
// stream must accept several messages per subject, because rejecting a message would permanently
// stop the copying from that source.
func (o *operator) sourcingConfig(name string, from ...string) jetstream.StreamConfig {
	c := o.baseConfig(name, 0)
	for _, source := range from {
		c.Sources = append(c.Sources, &jetstream.StreamSource{Name: source})
	}
	return c
}

// baseConfig returns the default settings for a log's streams.
func (o *operator) baseConfig(name string, quota int64) jetstream.StreamConfig {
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

// consumerConfig returns the configuration of reader's consumer.
func (o *operator) consumerConfig(reader string) jetstream.ConsumerConfig {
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

// mergeExisting returns want, adjusted to preserve settings of the existing stream. It keeps the
// fields in ignoredFields, any extra replicas and all current sources. The sources may include
// former members' streams and copies of heads streams. It also keeps the quota, unless a new one is
// requested or the common stream needs to grow.
func (o *operator) mergeExisting(want jetstream.StreamConfig, info *jetstream.StreamInfo) jetstream.StreamConfig {
	have := info.Config
	if o.want.Quota == 0 {
		want.MaxBytes = have.MaxBytes
	}
	want.Replicas = max(want.Replicas, have.Replicas)
	sources := slices.Clone(have.Sources)
	for _, s := range want.Sources {
		if !slices.ContainsFunc(have.Sources, func(there *jetstream.StreamSource) bool {
			return o.isHeadsOrCopy(there.Name, s.Name)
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

// placement returns the cluster placement for a new stream. It uses the common stream's placement,
// which a NATS provider may have set. If there is no common stream, it uses the placement of the
// log o.want.Previous.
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

// isHeadsOrCopy reports whether stream is the given heads stream or a copy of it.
func (o *operator) isHeadsOrCopy(stream, heads string) bool {
	member := strings.TrimPrefix(heads, HeadsStream(o.want.Name, ""))
	mark, copied := strings.CutPrefix(stream, CopyStream(o.want.Name, member, ""))
	return stream == heads || (copied && len(mark) == markLength)
}

// ignoredFields lists the configuration fields that an operator may set freely.
var ignoredFields = []string{"Description", "Placement", "Metadata", "Compression"}

// differences returns the fields in which two stream or consumer configurations differ, except for
// ignoredFields.
func differences[C any](want, have C) []Difference {
	var out []Difference
	w, h := reflect.ValueOf(want), reflect.ValueOf(have)
	for i := range w.NumField() {
		name := w.Type().Field(i).Name
		wanted, _ := json.Marshal(w.Field(i).Interface())
		there, _ := json.Marshal(h.Field(i).Interface())
		if !bytes.Equal(wanted, there) && !slices.Contains(ignoredFields, name) {
			out = append(out, Difference{Field: name, Want: string(wanted), Have: string(there)})
		}
	}
	return out
}
