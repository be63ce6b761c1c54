package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/config"
	"riskprop/party/internal/evidence"
	"riskprop/party/session"
)

// sourceSet holds either a live log or the files that are audited together. It finds the source of
// a session and checks that the sources are consistent.
type sourceSet struct {
	list   []*source
	files  []string // paths as given by the user, for error messages
	damage error    // error from the first damaged file; see salvage
}

func newSourceSet(list ...*source) *sourceSet { return &sourceSet{list: list} }

// first returns the live log, or the first file.
func (set *sourceSet) first() *source { return set.list[0] }

// salvage is an [opener] that reads a damaged file as far as possible, so that a [View] can show
// the intact records. It saves the error in set.damage, and the audit later fails with it.
func (set *sourceSet) salvage(path string, each func(bus.Record) error) (*evidence.File, error) {
	f, err := evidence.Salvage(path, each)
	if f == nil {
		return nil, err
	}
	set.damage = cmp.Or(set.damage, err)
	return f, nil
}

// sourceOf returns the first source that contains session. A live log always matches.
func (set *sourceSet) sourceOf(session party.Session) (*source, error) {
	for _, s := range set.list {
		if s.sessions == nil || s.has(session) {
			return s, nil
		}
	}
	return nil, unreplayable{fmt.Errorf("the session %s is not in %s: add a file that contains it",
		session.ID, cmp.Or(strings.Join(set.files, ", "), "the evidence"))}
}

// sourceOfID returns the file that contains session id, falling back to the first source.
func (set *sourceSet) sourceOfID(id string) *source {
	for _, s := range set.list {
		if slices.ContainsFunc(s.sessions, func(one party.Session) bool { return one.ID == id }) {
			return s
		}
	}
	return set.list[0]
}

// describe returns the sessions in s with the given id. For an exported file, an empty id selects
// all sessions.
func (set *sourceSet) describe(ctx context.Context, s *source, id string) ([]*session.Description, error) {
	if s.sessions == nil {
		return s.search(ctx, id)
	}
	var found []*session.Description
	for _, named := range s.sessions {
		if id != "" && id != named.ID {
			continue
		}
		described, err := session.Describe(ctx, s.log, named)
		if errors.Is(err, bus.ErrNone) && set.damage != nil {
			continue
		}
		if errors.Is(err, bus.ErrNone) {
			return nil, fmt.Errorf("%w: %s lists the session %s, but does not contain its signed terms",
				ErrRefuted, s.name, named.ID)
		}
		if err == nil {
			err = set.checkRoster(s, described)
		}
		if err != nil {
			return nil, err
		}
		found = append(found, described)
	}
	return found, nil
}

// checkCopies returns an error if s shares a session with another file but declares a different
// roster or terms.
func (set *sourceSet) checkCopies(s *source) error {
	for _, other := range set.list {
		switch {
		case !slices.ContainsFunc(s.sessions, other.has):
		case !s.sameRoster(other) || s.stated.Roster().Digest() != other.stated.Roster().Digest():
			return errOtherConsortium(s, other)
		case s.month != nil && other.month != nil && s.month.Terms.Digest != other.month.Terms.Digest:
			return fmt.Errorf("%w: %s and %s state different terms for the same session",
				ErrRefuted, s.name, other.name)
		}
	}
	return nil
}

func errOtherConsortium(s, other *source) error {
	return fmt.Errorf("%w: %s has the consortium fingerprint %s and %s has %s, but they name the same session",
		ErrRefuted, s.name, cmp.Or(s.stated, s.consortium).Fingerprint(),
		other.name, cmp.Or(other.stated, other.consortium).Fingerprint())
}

// checkUncompared returns an error if files not checked against a trusted consortium have different
// rosters. Otherwise a user might verify one fingerprint and trust all the files.
func (set *sourceSet) checkUncompared() error {
	for _, s := range set.list {
		if first := set.list[0]; !s.compared && s.stated.Roster().Digest() != first.stated.Roster().Digest() {
			return fmt.Errorf("%w: %s and %s have different members or keys: pass the invitation with --consortium, "+
				"or audit each file separately", ErrRefuted, first.name, s.name)
		}
	}
	return nil
}

// checkRoster checks that the described session and its key generation both used the roster that s
// declares. It also checks the declared threshold.
func (set *sourceSet) checkRoster(s *source, described *session.Description) error {
	if described.CheckRoster() != nil {
		return fmt.Errorf("%w: %s lists different members or keys from those with which %s began: "+
			"use another copy of the file, or export it again", ErrRefuted, s.name, described.ID)
	}
	if keys, err := set.sourceOf(described.KeySession()); err == nil && !s.sameRoster(keys) {
		return errOtherConsortium(s, keys)
	}
	return s.checkThreshold(int(described.Propagate.Threshold))
}

// checkCopy compares the audited session s with its copy in other, and marks s as failed if they
// differ.
func (set *sourceSet) checkCopy(ctx context.Context, s *Session, other *source, session party.Session) error {
	first, err := set.sourceOf(session)
	if err != nil {
		return err
	}
	copied := *s
	copied.Findings = nil
	if err := copied.inspect(ctx, other.log, session, other.index, other.reader); err != nil {
		return err
	}
	result, text := compareSession(ctx, first, other, session)
	i := slices.IndexFunc(copied.Findings, func(f Finding) bool { return f.Serious })
	if result == identical && i >= 0 {
		result, text = different, copied.Findings[i].where()+" in "+other.name+" "+copied.Findings[i].Text
	}
	if result != identical && s.Holds {
		s.Holds, s.Problem = false, text
	}
	return nil
}

// checkReader returns an error unless the given member is the reader of every source. Another
// reader's copy would not include the parts encrypted for that member.
func (set *sourceSet) checkReader(member string) error {
	for _, s := range set.list {
		if s.reader != member {
			return fmt.Errorf("%s was exported by %s, so it does not have the parts sealed for %s: "+
				"use a file that %s has exported", s.name, s.reader, member, member)
		}
	}
	return nil
}

// readGrant reads the grant at path, trying each source's roster until one succeeds.
func (set *sourceSet) readGrant(path string, passphrase []byte) (grant config.Grant, err error) {
	for i, s := range set.list {
		if slices.ContainsFunc(set.list[:i], s.sameRoster) {
			continue
		}
		grant, err = config.ReadGrant(path, passphrase, s.consortium.Roster())
		if err == nil {
			break
		}
	}
	return grant, err
}
