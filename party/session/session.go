// Package session looks up sessions on a log. A [Catalogue] lists them, with the members' notes and
// month events. The package finds the manifest that the members have signed, whatever its version,
// and builds the machine that replays the session in the matching protocol. A [Tracker] reports a
// session's progress.
//
// A program needs only [Find] and the types of an audit report, such as [State] and [Round]. The
// rest is exported for riskprop's own commands. Programs should start at
// [riskprop/party/riskprop].
package session

import (
	"context"
	"errors"
	"fmt"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/keygen"
	"riskprop/party/node"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// Description holds the session parameters that members announced in the first round.
type Description struct {
	party.Session
	Keygen    schema.KeygenManifest    // the manifest, if the session is a key generation
	Propagate schema.PropagateManifest // the manifest, if the session is a propagation
	Accounts  map[string]int           // number of accounts each member announced; propagations only
	Signers   int                      // number of members whose manifest matches Roster
	members   int                      // number of members that sent a valid manifest
}

// maxAnnouncement is the maximum size of a propagation's first-round broadcast, in bytes.
const maxAnnouncement = 16 << 10

// Find returns the sessions on log with the given id. A key generation and a propagation can share
// an id, since any member can start either. In that case, Find returns the one that more members
// have joined, or both if they tie. It fails if a session that it would return does not match
// roster.
func Find(ctx context.Context, log bus.Log, roster *schema.Roster, id string) ([]*Description, error) {
	if err := schema.ValidateSession(id); err != nil { // catches, for example, a file name passed as id
		return nil, fmt.Errorf("%w: riskprop audit sessions lists the sessions of a log", err)
	}
	var found []*Description
	most := 0
	for _, proto := range []string{schema.Keygen, schema.Propagate} {
		s, err := Describe(ctx, log, party.Session{Proto: proto, ID: id, Roster: roster})
		if errors.Is(err, bus.ErrNone) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if s.members < most {
			continue
		}
		if s.members > most {
			found = nil
		}
		found = append(found, s)
		most = s.members
	}
	for _, s := range found {
		if err := s.CheckRoster(); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// Describe reads a session's description from log. It picks the most common valid manifest,
// preferring manifests that match the roster. It does not check that all members agree; replaying
// the session does that. If no member has sent a valid manifest, the error wraps bus.ErrNone.
func Describe(ctx context.Context, log bus.Log, session party.Session) (*Description, error) {
	s := &Description{Session: session, Accounts: make(map[string]int)}
	most, same := 0, make(map[string]int) // the map counts how many members sent each manifest
	for _, name := range session.Roster.Names() {
		one, err := SignedBy(ctx, log, session, name)
		switch {
		case err == nil:
			s.members++
			if session.Proto == schema.Propagate {
				s.Accounts[name] = one.Accounts[name]
			}
			text := fmt.Sprint(one.Fields())
			same[text]++
			weight := same[text]
			if one.CheckRoster() == nil {
				weight += session.Roster.Len()
				s.Signers++
			}
			if weight > most {
				most = weight
				s.Keygen, s.Propagate = one.Keygen, one.Propagate
			}
		case !IsNoManifest(err):
			return nil, err
		}
	}
	if s.members == 0 {
		return nil, fmt.Errorf("no member has begun %s: %w", session.ID, bus.ErrNone)
	}
	return s, nil
}

// SignedBy returns the session description that member signed. The error wraps bus.ErrNone if
// member has sent no manifest, and schema.ErrUntrusted if the manifest is invalid.
func SignedBy(ctx context.Context, log bus.Log, session party.Session, member string) (*Description, error) {
	data, err := firstBroadcast(ctx, log, session, member)
	if err != nil {
		return nil, err
	}
	s := &Description{Session: session, Accounts: make(map[string]int)}
	if err := s.read(member, data); err != nil {
		return nil, err
	}
	return s, nil
}

// IsNoManifest reports whether an error from [SignedBy] means that the log has no valid manifest of
// the member, and not that a read has failed.
func IsNoManifest(err error) bool {
	return errors.Is(err, bus.ErrNone) || errors.Is(err, party.ErrMissing) || errors.Is(err, schema.ErrUntrusted)
}

// Protocol returns the session's protocol version.
func (s *Description) Protocol() int {
	if s.Proto == schema.Keygen {
		return int(s.Keygen.Protocol())
	}
	return int(s.Propagate.Protocol())
}

// Auditor returns a machine that replays the session without secrets. key is the result of the key
// generation that a propagation uses. It may be nil if the session generates its own key.
func (s *Description) Auditor(key *keygen.Done) (*party.Machine, error) {
	if s.Proto == schema.Keygen {
		return keygen.NewMachine(s.Keygen, s.Roster, nil, [32]byte{})
	}
	if s.Propagate.OwnKey() {
		key = &keygen.Done{}
	}
	if key == nil {
		return nil, fmt.Errorf("%s needs the key of %s", s.ID, s.Propagate.KeySession)
	}
	c := propagate.Config{Manifest: s.Propagate, Roster: s.Roster, Key: key.Key, KeyID: key.ID}
	return propagate.NewMachine(c, nil)
}

// read decodes the named member's first-round broadcast into s.
func (s *Description) read(name string, data []byte) (err error) {
	if s.Proto == schema.Keygen {
		if s.Keygen, err = keygen.ReadManifest(data); err != nil {
			return err
		}
		members := s.Roster.Len()
		if s.CheckRoster() != nil {
			members = schema.MaxMembers // an earlier consortium may have had more members
		}
		return s.check(s.Keygen.Session, s.Keygen.Validate(members))
	}
	announcement, err := schema.Decode[schema.Announcement](data, maxAnnouncement)
	if err == nil {
		err = s.check(announcement.Manifest.Session, announcement.Manifest.Validate())
	}
	if err == nil {
		s.Propagate = announcement.Manifest
		s.Accounts[name] = int(announcement.Accounts)
	}
	return err
}

// check rejects a manifest that failed validation or whose session ID is not s.ID. No honest party
// would send such a manifest.
func (s *Description) check(id string, validationErr error) error {
	if id != s.ID || validationErr != nil {
		return fmt.Errorf("%w: no valid terms for this session", schema.ErrUntrusted)
	}
	return nil
}

// Fields returns the manifest's fields as text.
func (s *Description) Fields() []schema.Field {
	if s.Proto == schema.Keygen {
		return s.Keygen.Fields()
	}
	return s.Propagate.Fields()
}

// CheckRoster returns an error if the manifest's roster differs from s.Roster, for example because
// the session belongs to an earlier consortium.
func (s *Description) CheckRoster() error {
	if known := s.Roster.Digest(); s.Keygen.Roster == known || s.Propagate.Roster == known {
		return nil
	}
	return fmt.Errorf("%s began with other members or keys: riskprop audit reads it, "+
		"with the consortium's file of that time under --consortium", s.ID)
}

// Deadline returns the session's deadline as a Unix time in seconds, or 0 if there is none.
func (s *Description) Deadline() uint64 {
	if s.Proto == schema.Keygen {
		return s.Keygen.Deadline
	}
	return s.Propagate.Deadline
}

// KeySession returns the key generation session that a propagation uses. Its ID is empty if there
// is none.
func (s *Description) KeySession() party.Session {
	return party.Session{Proto: schema.Keygen, ID: s.Propagate.KeySession, Roster: s.Roster}
}

// firstBroadcast returns member's signed first-round broadcast, which contains the manifest. The
// error wraps bus.ErrNone if there is no such broadcast.
func firstBroadcast(ctx context.Context, log bus.Log, session party.Session, member string) ([]byte, error) {
	slot := session.HeadSlot(0, member)
	event, err := node.ReadHead(ctx, log, session.Roster, slot)
	if err != nil && !errors.Is(err, schema.ErrUntrusted) {
		return nil, err
	}
	if err != nil || len(event.Head.For(schema.All)) != 1 {
		// The head is untrusted or does not list exactly one broadcast part, as with an abort.
		return nil, fmt.Errorf("%w: %s states no terms", bus.ErrNone, slot.Subject())
	}
	slot.Part = 0
	raw, err := log.Get(ctx, slot.Subject())
	if err != nil {
		return nil, err
	}
	if err := event.Head.For(schema.All)[0].Verify(raw); err != nil {
		return nil, fmt.Errorf("%s: %w", slot.Subject(), err)
	}
	body, err := schema.Decode[schema.PartBody](raw, schema.MaxRecord)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", slot.Subject(), err)
	}
	return body.Data, nil
}
