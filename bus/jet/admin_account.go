package jet

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/s2"
	"github.com/nats-io/nats.go/jetstream"
)

// commonShare is the space that the common stream allows for each member, as a multiple of the
// quota of a heads stream. When the server copies a head into the common stream, it adds a header
// that can triple the size of the smallest message.
const commonShare = 4

// account holds the limits and usage of the log's NATS account. The zero value has no limits.
type account struct {
	jetstream.Tier
	// tiered is set if the account has separate limits (tiers) for each replica count. A stream's
	// storage is then counted once rather than per replica.
	tiered bool
	noDisk bool // max_file is 0, which disables file storage
	noR1   bool // the account has tiers, but no single-replica (R1) tier
}

// reservation returns the bytes of account storage reserved by a stream with configuration c.
func (a account) reservation(c jetstream.StreamConfig) int64 {
	if a.tiered {
		return max(0, c.MaxBytes)
	}
	return max(0, c.MaxBytes) * int64(max(1, c.Replicas))
}

// countReplicas makes a.ReservedStore include every replica, as the server does when it enforces
// the limit of an account without tiers. Only some server versions also report it that way, so the
// total comes from the account's streams. The reported figure remains as a lower bound, because
// unresponsive streams are missing from all.
func (a *account) countReplicas(all []*jetstream.StreamInfo) {
	if a.tiered {
		return
	}
	var total int64
	for _, s := range all {
		if s.Config.Storage == jetstream.FileStorage {
			total += a.reservation(s.Config)
		}
	}
	a.ReservedStore = max(a.ReservedStore, uint64(total))
}

// readAccount fetches the account's limits and usage into o.account, without retrying.
func (o *operator) readAccount(ctx context.Context) error {
	var info jetstream.AccountInfo
	info.Limits.MaxStore = -1 // unlimited, unless the response sets a limit
	m, err := o.nc.RequestWithContext(ctx, o.api("INFO"), nil)
	if err == nil {
		err = readAnswer(m.Data, &info)
	}
	if limit := accountLimits[codeNoJetStream]; apiError(err).ErrorCode == codeNoJetStream { // retrying would not help
		return problem("the log's NATS account "+limit.cause, limit.remedy, ErrLimit)
	}
	if err != nil {
		return err
	}
	o.account = account{Tier: info.Tier, noDisk: len(info.Tiers) == 0 && info.Limits.MaxStore == 0}
	if tier, ok := info.Tiers[fmt.Sprint("R", o.replicas)]; ok {
		tier.Store /= uint64(o.replicas)
		o.account = account{Tier: tier, tiered: true, noDisk: tier.Limits.MaxStore == 0}
	}
	_, hasR1 := info.Tiers["R1"]
	o.account.noR1 = len(info.Tiers) > 0 && !hasR1
	return nil
}

// loadAccount calls readAccount with retries, and ignores a permission error.
func (o *operator) loadAccount(ctx context.Context) error {
	if err := o.persist(ctx, o.readAccount, o.api("INFO")); err != nil && !errors.Is(err, ErrDenied) {
		return fmt.Errorf("read the account's limits: %w", err)
	}
	return nil
}

// commonSize returns the size limit for a common stream with the given number of sources and bytes
// used. It returns -1 if the account does not require a limit. Duplicate heads can accumulate
// without bound, so the limit grows in steps, keeping at least a quarter of a step free. The limit
// is capped at the account's maximum stream size.
func (o *operator) commonSize(sources int, used int64) int64 {
	if !o.account.Limits.MaxBytesRequired {
		return -1
	}
	step := commonShare * o.headsSize() * int64(max(sources, 1))
	size := ((used+step/4)/step + 1) * step
	if most := o.account.Limits.StoreMaxStreamBytes; most > 0 {
		return min(size, most)
	}
	return size
}

// grow raises the size limit of the common stream if it is nearly reached.
func (o *operator) grow(ctx context.Context) error {
	common, err := o.js.Stream(ctx, o.want.Name)
	if err != nil {
		return err
	}
	info := common.CachedInfo()
	config := info.Config
	if err := o.rules().checkMark(config.Metadata); err != nil {
		return err
	}
	if isRestoring(config) || isForeign(config) || !stateOf("", info).AlmostFull() {
		return nil
	}
	if err := o.readAccount(ctx); err != nil {
		return err
	}
	config.MaxBytes = o.commonSize(len(config.Sources), int64(info.State.Bytes))
	if config.MaxBytes <= info.Config.MaxBytes {
		return nil
	}
	_, err = o.js.UpdateStream(ctx, config)
	if isOutOfStorage(apiError(err)) && o.account.Limits.MaxStore > 0 {
		return problem("the common stream cannot grow: "+
			"the storage limit of the log's NATS account or of the servers is too low", raiseStorage, ErrLimit, err)
	}
	return err
}

// checkRestoreLimits checks that the server and the account limits allow a restore. If the account
// requires stream size limits, it also sets o.restored to the estimated size of the restored common
// stream.
func (o *operator) checkRestoreLimits(ctx context.Context, common Saved) error {
	if err := CheckSnapshots(o.nc); err != nil {
		return err
	}
	if err := o.checkLimits(ctx); err != nil || !o.account.Limits.MaxBytesRequired {
		return err
	}
	file, err := common.Open()
	if err != nil {
		return err
	}
	defer file.Close() // read-only, so a close error loses no data
	size, err := io.Copy(io.Discard, s2.NewReader(file))
	o.restored = size + size/4 // messages take more space in the server's store than in a snapshot
	return err
}

// checkLimits returns an error if Prepare would exceed the account's limits. Without this check,
// Prepare would fail partway through, and the server would misreport the account's storage limit as
// a lack of disk space. The check is skipped if the server denies the necessary requests.
func (o *operator) checkLimits(ctx context.Context) error {
	if err := o.loadAccount(ctx); err != nil {
		return err
	}
	if o.account.noR1 {
		return problem("the log's NATS account has no tier R1, which the servers need to fill the common stream",
			askAdmin+"add an R1 tier of any size", ErrLimit)
	}
	if o.account.noDisk {
		return problem("the log's NATS account has no file storage", askAdmin+"raise its max_file from 0", ErrLimit)
	}
	limits := o.account.Limits
	if max(limits.MaxStore, limits.StoreMaxStreamBytes) <= 0 && max(limits.MaxStreams, limits.MaxConsumers) <= 0 {
		return nil
	}
	all, err := o.accountStreams(ctx)
	if errors.Is(err, ErrDenied) {
		return nil
	} else if err != nil {
		return err
	}
	o.account.countReplicas(all)
	have := o.ownStreams(all)
	wanted := []jetstream.StreamConfig{o.commonConfig()}
	for _, member := range o.want.Members {
		wanted = append(wanted, o.headsConfig(member), o.partsConfig(member))
	}
	var added, largest int64
	streams, consumers := o.account.Streams, 0
	for _, want := range wanted {
		var before jetstream.StreamConfig
		if info := find(have, want.Name); info != nil {
			want, before = o.mergeExisting(want, info), info.Config
		} else {
			streams++
			if want.Name == o.want.Name && want.MaxBytes < 0 {
				want.MaxBytes = 1 // the server counts a new unlimited stream as one byte
			}
		}
		added += o.account.reservation(want) - o.account.reservation(before)
		if want.MaxBytes != before.MaxBytes {
			largest = max(largest, want.MaxBytes)
		}
	}
	if common := find(have, o.want.Name); common != nil {
		consumers = common.State.Consumers
	}
	errs := []error{o.checkStorage(added, len(have) == 0)}
	if limits.MaxStreams > 0 && streams > max(limits.MaxStreams, o.account.Streams) {
		errs = append(errs, exceeded(codeMaxStreams, "%d streams, but needs %d", limits.MaxStreams, streams))
	}
	if need := len(o.want.readers()); limits.MaxConsumers > 0 && need > max(limits.MaxConsumers, consumers) {
		errs = append(errs, exceeded(codeMaxConsumers, "%d consumers, but needs %d", limits.MaxConsumers, need))
	}
	if most := limits.StoreMaxStreamBytes; most > 0 && largest > most {
		errs = append(errs, exceeded(codeStreamSize, "%d bytes per stream, but needs %d", most, largest))
	}
	return errors.Join(errs...)
}

func exceeded[N int | int64](code jetstream.ErrorCode, format string, limit, need N) *Problem {
	p := problem("the log's NATS account is limited to "+fmt.Sprintf(format, limit, need),
		accountLimits[code].remedy, ErrLimit)
	if code == codeAccountFull || code == codeStreamSize {
		p.wraps = append(p.wraps, errTooLarge)
	}
	return p
}

// checkStorage returns an error if the account's storage limit is too low to reserve the given
// number of additional bytes. For a new log, the error suggests a quota that fits, if possible.
func (o *operator) checkStorage(added int64, isNew bool) error {
	const mb = 1_000_000
	limit, reserved := o.account.Limits.MaxStore, int64(o.account.ReservedStore)
	need := reserved + added
	if added <= 0 || limit <= 0 || need <= limit {
		return nil
	}
	p := exceeded(codeAccountFull, "%d bytes of storage, but needs %d", limit, need)
	p.Cause += fmt.Sprintf(" (%d MB, of which its existing streams reserve %d MB)", (need+mb-1)/mb, reserved/mb)
	parts := o.partsConfig("")
	if !isNew || parts.MaxBytes <= 0 || len(o.want.Members) == 0 {
		p.Remedy += smallerQuota
		return p
	}
	copies := int64(len(o.want.Members)) * (o.account.reservation(parts) / parts.MaxBytes)
	quota := parts.MaxBytes - (need-limit+copies-1)/copies
	switch hundredths := quota / (10 * mb); {
	case hundredths > 0:
		p.Remedy += fmt.Sprintf(", or choose a smaller quota (riskprop log create --quota %g)", float64(hundredths)/100)
	case o.headsConfig("").MaxBytes > headsQuota: // lowering the quota may still help, by shrinking the heads streams
		p.Remedy += smallerQuota
	}
	return p
}

// CheckAccount checks that the limits of the operator's account are sufficient for the log, which
// need not exist yet. If a limit is too low, the error wraps a [*Problem] and [ErrLimit].
func CheckAccount(ctx context.Context, nc *Conn, cfg LogConfig) error {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return err
	}
	if err := o.checkLimits(ctx); err != nil {
		return err
	}
	limits, used := o.account.Limits, int64(o.account.Store)
	switch most, reserved := limits.MaxStore, int64(o.account.ReservedStore); {
	// The limit was lowered after the storage was reserved. The server now refuses even to shrink a
	// stream.
	case most > 0 && reserved > most:
		return exceeded(codeAccountFull, "%d bytes of storage, but has reserved %d", most, reserved)
	case most > 0 && used > min(most-MaxPartMessage, most/5*4):
		p := exceeded(codeAccountFull, "%d bytes of storage, and has used %d", most, used)
		p.Warning = used <= most-MaxPartMessage
		return p
	case limits.MaxStreams > 0 && o.account.Streams >= limits.MaxStreams:
		return warning("the log's NATS account has no spare stream, which riskprop log watch needs for repairs",
			accountLimits[codeMaxStreams].remedy, ErrLimit)
	}
	return nil
}
