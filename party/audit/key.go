package audit

import (
	"slices"

	"riskprop/party"
	"riskprop/party/human"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// Values of [Session.KeyVerification].
const (
	keyPassed     = "passed"
	keyFailed     = "failed"
	keyNotReached = "not_reached"
	keyUnverified = "none"
)

// minSoundBits is the length of the shortest key whose verification is sound.
const minSoundBits = 2048

// keyVerification returns the value for s.KeyVerification. It relies on the replay alone, and not
// on the code or reason of an abort, which a malicious member can choose.
func (s *Session) keyVerification(e *replayEnd) string {
	switch {
	case !schema.VersionFeatures(s.manifest.Version).VerifiedKey:
		return keyUnverified
	case s.encrypting || s.status.Senders(propagate.Encryption) > 0: // scores follow the last check
		return keyPassed
	case party.VerdictOf(e.failure) == party.VerdictUnfit && e.machine.Round().Plan().Phase == schema.Keygen:
		return keyFailed
	}
	return keyNotReached
}

// hasSoundKey reports whether the log shows that no malicious minority knows the session's key.
func (s *Session) hasSoundKey() bool {
	return s.KeyVerification == keyPassed && s.manifest.KeyBits >= minSoundBits
}

// hasUnusedKey reports whether the session was to verify its key, and the replay stops before the
// key is accepted.
func (s *Session) hasUnusedKey() bool {
	return s.KeyVerification == keyFailed || s.KeyVerification == keyNotReached
}

// reliesOnHonestKey reports whether the session has a key that a malicious member may know.
func (s *Session) reliesOnHonestKey() bool {
	return s.KeyBits > 0 && !s.hasSoundKey() && !s.hasUnusedKey()
}

// describeKey says whether the session's key was verified, and what follows from that.
func (s *Session) describeKey() []string {
	var list texts
	switch {
	case s.hasSoundKey():
		list.addf("%s: the key was verified, which protects it against up to %s.",
			s.Session, human.Count(s.Threshold, "cheating bank"))
	case s.KeyVerification == keyPassed:
		list.addf("%s: the key passed verification, but that proves nothing for a key below %d bits.",
			s.Session, minSoundBits)
	case s.KeyVerification == keyFailed:
		list.addf("%s: the key failed verification. To find out who sent false values, "+
			"replay each bank's side with --as.", s.Session)
	case s.KeyVerification == keyNotReached:
		list.addf("%s: the replay ends before the key is verified.", s.Session)
	case s.KeyVerification == keyUnverified:
		list.addf("%s: the key was not verified, since the protocol is older than 7. "+
			"Only sessions of version 4 or later verify it.", s.Session)
	}
	return list
}

// scope returns the caveat on what verified records prove.
func (r *Report) scope() string {
	if slices.ContainsFunc(r.Sessions, func(s *Session) bool { return !s.hasSoundKey() }) {
		return "The records alone cannot rule out cheating, in the key generation or later."
	}
	return "The records alone cannot rule out cheating in the propagation."
}
