package audit

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"riskprop/crypto/seal"
	"riskprop/party"
	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/node"
	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

// bank replays one member's side of sessions, with its identity or with a grant for one session,
// and compares the result with the member's data and scores.
type bank struct {
	name   string
	member *party.Identity // the member's identity; nil when replaying with a grant
	client *client.Client  // client that uses the member's identity
	grant  *config.Grant   // the member's keys for one session; nil when replaying with an identity
	config *config.Party   // locates each session's data; nil if folder or readData was given
	folder string          // directory containing the member's data
	absent []string        // members absent from the replayed session

	// readData supplies the member's data if they are not in a folder; see Options.ReadData.
	readData func(rules ledger.Rules, bank string, banks []string) (*ledger.Ledger, error)

	scoresFile string    // file to compare with the replayed scores; may be empty
	public     *replayer // provides the public keys
	hooks      client.Hooks
}

// covers reports whether the member's side of a session can be replayed.
func (b *bank) covers(session party.Session) bool {
	return b.grant == nil || sameSession(b.grant.Session, session)
}

// checkKept returns an error if the bank deleted its data for month with "riskprop forget".
func (b *bank) checkKept(month string) error {
	if b.config == nil {
		return nil
	}
	forgotten, err := b.config.Forgotten()
	if forgotten.Has(month) {
		return fmt.Errorf("%s has forgotten %s (riskprop forget), so it has no data to replay its side: "+
			"pass an archived copy with --data, or audit without --as", b.name, month)
	}
	return err
}

// checkIdentity verifies that the member is in the roster of s and that the loaded identity or
// grant matches that roster.
func (b *bank) checkIdentity(s *session.Description) error {
	self, member := s.Roster.Index(b.name)
	switch {
	case !member:
		return fmt.Errorf("%s did not take part in %s: select one of its sessions with --session", b.name, s.ID)
	case b.grant != nil && b.grant.Session.Roster.Digest() != s.Roster.Digest():
		return fmt.Errorf("the grant does not match the members or keys of %s: ask %s for a new one", s.ID, b.name)
	case b.member != nil && s.Roster.Member(self) != b.member.Public():
		return fmt.Errorf("the keys that %s used in %s are not in %s: "+
			"pass the identity that it had then with --identity",
			b.name, s.ID, b.client.Config.Identity)
	}
	return nil
}

// replay recomputes the member's side of the session and records the result in s.
func (b *bank) replay(ctx context.Context, src *source, s *Session, described *session.Description) error {
	if err := b.checkIdentity(described); err != nil {
		return err
	}
	b.hooks.Notify(client.Activity, "replaying %s as %s", s.Session, b.name)
	b.absent = src.consortium.Absent
	result := &Bank{Party: b.name, Granted: b.grant != nil}
	machine, failure, err := b.run(ctx, src, result, described, false)
	if s.Protocol == schema.Propagate {
		result.Data = b.folder
	}
	switch {
	case errors.Is(failure, party.ErrMissing) && s.sentAfter(result.Party, machine.Number()):
		s.refute(failure.Error()) // the log is incomplete; the member is not at fault
		return nil
	case errors.Is(failure, propagate.ErrNoShare):
		return fmt.Errorf("the scores of %s cannot be decrypted with a grant: %w: use --as at the bank",
			result.Party, propagate.ErrNoShare)
	case err != nil:
		return err
	}
	s.Bank = result
	if result.Difference != "" {
		return nil
	}
	if _, err := finishAlone(ctx, src.log, machine, nil); err != nil {
		return err
	}
	done, ok := machine.Round().(*propagate.Done)
	if ok && done.Err == nil {
		return b.describeScores(result, described, done)
	}
	if ok {
		failure = done.Err
	}
	s.examineAccusation(failure)
	result.Difference = s.endDifference(machine, failure)
	opened := s.State == session.Ended || (s.voting && s.Holds)
	if result.Difference == "" && b.scoresFile != "" && opened && s.Protocol == schema.Propagate {
		result.Scores = &Scores{File: b.scoresFile,
			Difference: fmt.Sprintf("%s gave %s no scores: %v", s.Session, result.Party, failure)}
	}
	// The parts of the key exchange itself are still sealed with X25519 alone.
	hybrid := schema.VersionFeatures(s.manifest.Version).Hybrid && machine.Name() != "seal-secrets"
	if peer := party.Culprit(failure); result.Difference == "" && hybrid && errors.Is(failure, seal.ErrOpen) {
		return fmt.Errorf("cannot verify the side of %s: a sealed part from %s does not open in round %d (%s), "+
			"and %w: hold it against neither, and verify the log with an audit that replays no bank's side",
			b.name, peer, machine.Number(), machine.Name(), errUnattributable)
	}
	return nil
}

// errUnattributable ends a replay at a part that does not open under a hybrid seal. ML-KEM
// encapsulation is randomized, so the replay takes the member's secrets from its own message,
// unchecked. A false secret there has the same effect as a false ciphertext from the peer.
var errUnattributable = errors.New("either bank can have caused that with a false secret in the round seal-secrets")

// examineAccusation extends s.Outcome if the replayed member aborted the session and the replay
// blames another member. The failure parameter is the error that ended the replay.
func (s *Session) examineAccusation(failure error) {
	accusation := s.accusation
	accuser := accusation != "" && s.status.EndedBy == s.Bank.Party
	// The member may have aborted too, after another member did.
	if !accuser && s.State == session.Aborted && slices.Contains(s.aborters, s.Bank.Party) {
		accusation = fmt.Sprintf("%s. %s blames %s. ", s.Outcome, s.Bank.Party, party.Culprit(failure))
		accuser = true
	}
	switch {
	case !accuser || party.VerdictOf(failure) != party.VerdictBlame:
	case s.Bank.Granted:
		s.Outcome = accusation + "A grant cannot confirm that, since a wrong key in it leads to an error as well: " +
			"use --as at the bank"
	default:
		s.Outcome = fmt.Sprintf("%sThe replay of the side of %s finds: %v", accusation, s.Bank.Party, failure)
	}
}

// endDifference describes how the end of the member's replay contradicts the log, or returns "". A
// member must stop after detecting an error, and any accusation it made must be reproducible. If
// one is not, endDifference also adds a warning to s.
func (s *Session) endDifference(machine *party.Machine, failure error) string {
	var aborted *party.Aborted
	where := fmt.Sprintf("round %d (%s)", machine.Number(), machine.Name())
	switch own := errors.As(failure, &aborted) && aborted.By == machine.Self(); {
	case machine.Done():
		return ""
	case own && aborted.Culprit != "":
		s.doubts.addf("Nobody signs which heads precede the abort of %s. Before holding its accusation against it, "+
			"compare this copy with the log or with its own export (--compare).", aborted.By)
		return fmt.Sprintf("in %s it blames %s, but its replay finds no error", where, aborted.Culprit)
	case s.sentAfter(machine.Self(), machine.Number()):
		return fmt.Sprintf("its replay ends in %s, but the log shows that it continued: %v", where, failure)
	}
	return ""
}

// sentAfter reports whether the named member signed a non-abort head later than round.
func (s *Session) sentAfter(name string, round int) bool {
	return slices.ContainsFunc(s.Rounds, func(r session.Round) bool { return r.Round > round && sentIn(r, name) })
}

// sentIn reports whether the named member signed a non-abort head in r.
func sentIn(r session.Round, name string) bool {
	return slices.ContainsFunc(r.Heads, func(head session.Head) bool { return head.Member == name && !head.Abort })
}

// problem explains b.Difference: either the member's data changed after the session, or the member
// sent a record that does not follow from its data.
func (b *Bank) problem() string {
	if b.OtherData {
		return "the data differ from what " + b.Party + " used in the session: " + b.Difference
	}
	text := b.Party + " sent a record that does not follow from its data: " + b.Difference
	if b.Granted {
		text += ". Alternatively, this may be the wrong grant"
	}
	return text
}

// run replays the member's side of s and records the outcome in result. It stops at the first
// record that differs from the log or, if firstRound is set, after the first round. It returns two
// errors: failure is the reason why the replayed party stopped, and err is set if the replay itself
// failed.
func (b *bank) run(ctx context.Context, src *source, result *Bank, s *session.Description,
	firstRound bool) (m *party.Machine, failure, err error) {
	var l *ledger.Ledger
	if s.Proto == schema.Propagate {
		if l, err = b.readLedger(s); err != nil {
			return nil, nil, err
		}
		result.Unscored, result.Small = l.Counts.Unscored, l.Counts.Small
		result.margin = l.Entries() > l.Len()
	}
	machine, err := b.machine(ctx, src, s, l)
	if err != nil {
		return nil, nil, err
	}
	w := &witness{Log: src.log, machine: machine, firstRound: firstRound}
	w.keyless = b.grant != nil && !s.Propagate.OwnKey()
	_, failure = node.Run(ctx, node.Config{Log: w, Roster: s.Roster, Machine: machine,
		Logger: b.public.logger, PartTimeout: b.public.partTimeout})
	result.Records, result.Bytes = w.records, w.bytes
	switch {
	case w.missing != "":
		failure = fmt.Errorf("%w: %s, which %s signed, is missing", party.ErrMissing, w.missing, b.name)
	case w.difference != "":
		result.Difference = fmt.Sprintf("%s in round %d (%s)", w.difference, machine.Number(), machine.Name())
		if l != nil && machine.Number() == 0 {
			var text string
			if text, err = b.dataDifference(ctx, src.log, s, l, w.own); text != "" {
				result.Difference, result.OtherData = text, true
			}
		}
	case failure != nil && !errors.Is(failure, errReplayed) && !party.VerdictOf(failure).Ended():
		err = failure
	}
	return machine, failure, err
}

// machine returns the member's state machine for s. l is nil for a key generation.
func (b *bank) machine(ctx context.Context, src *source, s *session.Description,
	l *ledger.Ledger) (*party.Machine, error) {
	if s.Proto == schema.Keygen {
		if b.member == nil {
			first, err := keygen.Start(s.Keygen, s.Roster)
			return b.grantMachine(s, first, err)
		}
		return keygen.NewMachine(s.Keygen, s.Roster, b.member, [32]byte{})
	}
	key, err := b.public.key(ctx, s.KeySession())
	if err != nil {
		return nil, err
	}
	c := propagate.Config{Manifest: s.Propagate, Roster: s.Roster, Key: key.Key, KeyID: key.ID, Ledger: l}
	if b.member == nil {
		first, err := propagate.Start(c)
		return b.grantMachine(s, first, err)
	}
	if !s.Propagate.OwnKey() {
		// Default to this session's log. KeyShare may find a backup of the share even if the key
		// generation's log is unavailable.
		log := src.log
		if found, err := b.public.sources.sourceOf(s.KeySession()); err == nil {
			log = found.log
		}
		b.client.Consortium = src.consortium
		share, err := b.client.KeyShare(ctx, log, s.Propagate.KeySession)
		if err != nil {
			return nil, err
		}
		c.Share = share.Share
	}
	return propagate.NewMachine(c, b.member)
}

// grantMachine builds the member's state machine from the grant's keys. The err parameter is the
// error from creating the first round; if non-nil, it is returned unchanged.
func (b *bank) grantMachine(s *session.Description, first party.Round, err error) (*party.Machine, error) {
	if err != nil {
		return nil, err
	}
	self, _ := s.Roster.Index(b.name) // checkIdentity verified that the member is in the roster
	return party.NewReplay(s.Session, self, b.grant.Keys, first)
}

// readLedger reads the member's data under the rules of s. If b.config is set, it first points
// b.folder at the session's data directory.
func (b *bank) readLedger(s *session.Description) (*ledger.Ledger, error) {
	return b.read(s, propagate.Rules(s.Propagate))
}

func (b *bank) read(s *session.Description, rules ledger.Rules) (*ledger.Ledger, error) {
	if err := b.checkKept(store.SessionMonth(s.Propagate)); err != nil {
		return nil, err
	}
	if b.config != nil {
		var err error
		if b.folder, err = b.config.DataDir(s.Propagate); err != nil {
			return nil, fmt.Errorf("the session %s has no month to substitute in %s: pass the data folder with --data",
				s.ID, b.config.Data)
		}
	}
	rules.Absent = b.absent
	if b.readData != nil { // its errors need not mean that the data are invalid
		return b.readData(rules.Compacted(), b.name, s.Roster.Names())
	}
	if b.folder == "" {
		return nil, fmt.Errorf("the configuration of %s names no data: pass --data (in Go, Data or ReadData)", b.name)
	}
	input, err := config.ReadBank(b.folder)
	if err != nil {
		return nil, err
	}
	l, err := input.Read(rules.Compacted(), b.name, s.Roster.Names())
	if err != nil {
		return nil, fmt.Errorf("these data are invalid, so the session cannot have used them: %w", err)
	}
	return l, nil
}
