// Package session looks up sessions on a log. It finds the manifest that the members have signed,
// whatever its version, and builds the machine that replays the session in the matching protocol.
// A [Tracker] says where a session stands.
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

// Description is a session as its members have described it in its first round.
type Description struct {
	party.Session
	Keygen    schema.KeygenManifest    // of a key generation
	Propagate schema.PropagateManifest // of a propagation
	Accounts  map[string]int           // of a propagation: how many accounts each member has announced
	Signers   int                      // members whose manifests have this roster
	members   int                      // that have sent a manifest
}

// maxAnnouncement is the largest size of what a member sends to all in the first round, in bytes.
const maxAnnouncement = 16 << 10

// Find returns the sessions with an id, as a log describes them: none, a key generation, a
// propagation, or both, all of the roster's consortium. A single member can begin a session of
// the other kind with the same id. So only those count in which most members have taken part.
func Find(ctx context.Context, log bus.Log, roster *schema.Roster, id string) ([]*Description, error) {
	if err := schema.ValidateSession(id); err != nil { // such as the name of its file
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

// Describe returns a session as a log describes it. The manifest is the one that most members have
// sent, if it can be one for this roster; a replay finds out whether the others agree. What is no
// manifest of this session does not count. If no member has sent one, the error wraps bus.ErrNone.
func Describe(ctx context.Context, log bus.Log, session party.Session) (*Description, error) {
	s := &Description{Session: session, Accounts: make(map[string]int)}
	most, same := 0, make(map[string]int) // number of members with the same manifest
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
		case !errors.Is(err, bus.ErrNone) && !errors.Is(err, schema.ErrUntrusted) && !errors.Is(err, party.ErrMissing):
			return nil, err
		}
	}
	if s.members == 0 {
		return nil, fmt.Errorf("no member has begun %s: %w", session.ID, bus.ErrNone)
	}
	return s, nil
}

// SignedBy returns a session as one member has described it. The error wraps bus.ErrNone if the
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

// Protocol returns the protocol of the session.
func (s *Description) Protocol() int {
	if s.Proto == schema.Keygen {
		return int(s.Keygen.Protocol())
	}
	return int(s.Propagate.Protocol())
}

// Auditor returns a machine that replays the session without secrets. A propagation needs the
// result of its key generation, unless it has its own; a key generation takes nil.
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

// read reads what a member has sent to all in the first round.
func (s *Description) read(name string, data []byte) (err error) {
	if s.Proto == schema.Keygen {
		if s.Keygen, err = keygen.ReadManifest(data); err != nil {
			return err
		}
		members := s.Roster.Len()
		if s.CheckRoster() != nil {
			members = schema.MaxMembers // of an earlier consortium, there may have been more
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

// check returns an error if a manifest is for another session, or invalid: then no party has begun
// with it.
func (s *Description) check(id string, invalid error) error {
	if id != s.ID || invalid != nil {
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

// CheckRoster returns an error if the session is that of another consortium than the one with
// which the log was read: of an earlier one, for example.
func (s *Description) CheckRoster() error {
	if known := s.Roster.Digest(); s.Keygen.Roster == known || s.Propagate.Roster == known {
		return nil
	}
	return fmt.Errorf("%s began with other members or keys: riskprop audit reads it, "+
		"with the consortium's file of that time under --consortium", s.ID)
}

// Deadline returns the session's deadline as a Unix time in seconds, or 0.
func (s *Description) Deadline() uint64 {
	if s.Proto == schema.Keygen {
		return s.Keygen.Deadline
	}
	return s.Propagate.Deadline
}

// KeySession returns the key generation of a propagation. Its ID is empty if there is no such session.
func (s *Description) KeySession() party.Session {
	return party.Session{Proto: schema.Keygen, ID: s.Propagate.KeySession, Roster: s.Roster}
}

// firstBroadcast returns what a member has sent to all in the first round of a session, and signed.
// It has the manifest. The error wraps bus.ErrNone if the member has sent nothing.
func firstBroadcast(ctx context.Context, log bus.Log, session party.Session, member string) ([]byte, error) {
	slot := session.HeadSlot(0, member)
	event, err := node.ReadHead(ctx, log, session.Roster, slot)
	if err != nil && !errors.Is(err, schema.ErrUntrusted) {
		return nil, err
	}
	if err != nil || len(event.Head.For(schema.All)) != 1 {
		return nil, fmt.Errorf("%w: %s states no terms", bus.ErrNone, slot.Subject()) // unsigned, or an abort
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
