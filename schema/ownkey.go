package schema

import "errors"

// Key generation parameters that are fixed, and so are not in the manifest.
const (
	ownKappa   = 80
	ownBatch   = 384
	ownTrialTo = 1 << 17
)

// OwnKey reports whether the propagation generates its own key, as it does from protocol 6 on.
func (m PropagateManifest) OwnKey() bool { return VersionFeatures(m.Version).OwnKey }

// Keygen returns the parameters with which a propagation generates its own key. They do not say
// whether the key is verified, which depends on m.Version alone.
func (m PropagateManifest) Keygen() KeygenManifest {
	return KeygenManifest{Version: ManifestVersion2, Session: m.Session, Roster: m.Roster,
		KeyBits: m.KeyBits, Threshold: m.Threshold, Kappa: ownKappa, Batch: ownBatch, TrialTo: ownTrialTo}
}

// validateKey checks the fields that identify or describe the key. It accepts a Threshold of 0
// (unset), because the default and maximum thresholds depend on the consortium, which is not known
// here.
func (m PropagateManifest) validateKey() error {
	switch {
	case !m.OwnKey():
		return m.validateKeySession()
	case m.KeySession != "" || m.Key != [32]byte{}:
		return errors.New("a session of this version generates its own key: remove key_session")
	}
	k := m.Keygen()
	k.Threshold = max(k.Threshold, 1)
	return k.Validate(MaxMembers)
}
