package schema

import (
	"github.com/vmihailenco/msgpack/v5"
)

// Manifest versions and the protocols that they select. Version 1 selects Protocol4, version 2
// selects Protocol5, and so on. A manifest has the same version as its session file.
const (
	ManifestVersion1 = 1
	Protocol4        = 4
	ManifestVersion2 = 2
	Protocol5        = 5
	ManifestVersion3 = 3 // valid only for propagation manifests
	Protocol6        = 6
	ManifestVersion4 = 4 // valid only for propagation manifests
	Protocol7        = 7
	ManifestVersion5 = 5 // valid only for propagation manifests
	Protocol8        = 8
)

// Features describes the behaviour that varies between protocol versions. Code should test for a
// feature instead of comparing version numbers.
type Features struct {
	Protocol     uint8
	Keygen       bool // a KeygenManifest may have this version
	Extended     bool // manifests include the version 2 fields and allow up to MaxEdges2 edges
	Reconciles   bool // edges match even if two banks' amounts differ; an extra round approves the matching
	PlainInitial bool // a party sends itself the initial scores as integers, not ciphertexts
	OwnKey       bool // a propagation generates its own key; manifests include the version 3 fields
	Hybrid       bool // the keys that encrypt parts are derived from both X25519 and ML-KEM secrets
	TypedHeads   bool // aborts carry a code and notes carry structured fields, instead of free text

	VerifiedKey   bool // the key generation verifies its modulus, so that it withstands malicious members
	BoundParts    bool // a withheld part names its subject, so that no other member can commit to a copy
	ConfirmsMasks bool // an empty round after the masks exposes a split view before any decryption
	CapsScores    bool // a member accepts no more scores from another than that member has announced accounts
	LiteralKinds  bool // in a session template, MONTH is not a placeholder in the kinds under leave_out

	Ranks bool // alerts are found by comparing secret values with each other, not with public thresholds
}

// VersionFeatures returns the features of a manifest version, or the zero value if the version is
// unknown. It is the central table of differences between versions.
func VersionFeatures(version uint8) Features {
	switch version {
	case ManifestVersion1:
		return Features{Protocol: Protocol4, Keygen: true}
	case ManifestVersion2:
		return Features{Protocol: Protocol5, Keygen: true, Extended: true, Reconciles: true, PlainInitial: true}
	case ManifestVersion3:
		return Features{Protocol: Protocol6, Extended: true, Reconciles: true, PlainInitial: true,
			OwnKey: true, Hybrid: true, TypedHeads: true}
	case ManifestVersion4:
		return Features{Protocol: Protocol7, Extended: true, Reconciles: true, PlainInitial: true,
			OwnKey: true, Hybrid: true, TypedHeads: true,
			VerifiedKey: true, BoundParts: true, ConfirmsMasks: true, CapsScores: true, LiteralKinds: true}
	case ManifestVersion5:
		f := VersionFeatures(ManifestVersion4)
		f.Protocol = Protocol8
		f.Ranks = true
		return f
	}
	return Features{}
}

// ProtocolFeatures is like [VersionFeatures] but takes a protocol number.
func ProtocolFeatures(protocol uint8) Features {
	// Protocols and manifest versions are both numbered consecutively.
	return VersionFeatures(protocol - Protocol4 + ManifestVersion1)
}

// Speaks reports whether this program implements the given protocol version.
func Speaks(protocol int) bool { return Protocol4 <= protocol && protocol <= Protocol8 }

// Protocol returns the protocol of the session, or 0 if the version is invalid for key generation.
func (m KeygenManifest) Protocol() uint8 {
	if f := VersionFeatures(m.Version); f.Keygen {
		return f.Protocol
	}
	return 0
}

// Protocol returns the protocol of the session, or 0 if the version is unknown.
func (m PropagateManifest) Protocol() uint8 { return VersionFeatures(m.Version).Protocol }

// CanStart reports whether a new session may have the terms of m: its key is verified, and any
// alerts are found by ranking. Other sessions can be read, and finished by a bank that has already
// sent its scores.
func (m PropagateManifest) CanStart() bool {
	f := VersionFeatures(m.Version)
	return f.VerifiedKey && (f.Ranks || m.AlertShare == 0)
}

func (m PropagateManifest) extended() bool { return VersionFeatures(m.Version).Extended }

// manifest4 is the wire format of a version 1 manifest (protocol 4): the fields of
// PropagateManifest that are not tagged "-". The format has been released and must not change;
// testdata/wire.txt holds the expected bytes.
type manifest4 PropagateManifest

// manifest5 is the wire format of a version 2 manifest (protocol 5). The format has been released,
// so adding a field requires a new version with its own struct.
type manifest5 struct {
	Base           manifest4
	LimitUnmatched bool
	MaxUnmatched   uint32
	Neighbourhood  bool
	MinAmount      uint64
	Noise          uint32
	OpenShare      uint32
}

// manifest6 is the wire format of a manifest of versions 3 to 5 (protocols 6 to 8).
type manifest6 struct {
	Base       manifest5 // version 2 fields, with Key and KeySession left empty
	KeyBits    uint32
	Threshold  uint32
	AlertShare uint32
}

// EncodeMsgpack encodes m in the wire format for m.Version. Callers should use [Encode] instead.
func (m PropagateManifest) EncodeMsgpack(enc *msgpack.Encoder) error {
	if !m.extended() {
		return enc.Encode(manifest4(m))
	}
	base := manifest5{manifest4(m), m.LimitUnmatched, m.MaxUnmatched, m.Neighbourhood, m.MinAmount, m.Noise,
		m.OpenShare}
	if !m.OwnKey() {
		return enc.Encode(base)
	}
	base.Base.Key, base.Base.KeySession = [32]byte{}, ""
	return enc.Encode(manifest6{base, m.KeyBits, m.Threshold, m.AlertShare})
}

// DecodeMsgpack decodes a manifest in any version's wire format. Callers should use [Decode], which
// also checks that the format matches the declared version.
func (m *PropagateManifest) DecodeMsgpack(dec *msgpack.Decoder) error {
	raw, err := dec.DecodeRaw()
	if err != nil {
		return err
	}
	var newest manifest6
	wire := &newest.Base
	if msgpack.Unmarshal(raw, &wire.Base) != nil && msgpack.Unmarshal(raw, wire) != nil {
		err = msgpack.Unmarshal(raw, &newest)
	}
	*m = PropagateManifest(wire.Base)
	m.KeyBits = newest.KeyBits
	m.Threshold = newest.Threshold
	m.AlertShare = newest.AlertShare
	m.LimitUnmatched = wire.LimitUnmatched
	m.MaxUnmatched = wire.MaxUnmatched
	m.Neighbourhood = wire.Neighbourhood
	m.MinAmount = wire.MinAmount
	m.Noise = wire.Noise
	m.OpenShare = wire.OpenShare
	return err
}
