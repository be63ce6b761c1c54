package schema

import (
	"github.com/vmihailenco/msgpack/v5"
)

// A session's manifest selects its protocol: [ManifestVersion] selects [Protocol], ManifestVersion2
// selects Protocol5, and ManifestVersion3 selects Protocol6. The version of a manifest is that of
// its session file.
const (
	ManifestVersion2 = 2
	Protocol5        = 5
	ManifestVersion3 = 3 // of a propagation only
	Protocol6        = 6
)

// Features is what sets a protocol apart from the others. Code that depends on the protocol asks for
// a feature, and not for a number. It is exported for riskprop's own commands.
type Features struct {
	Protocol     uint8
	Keygen       bool // a key generation can have this version too
	Extended     bool // a manifest has the fields of version 2, and up to MaxEdges2 edges
	Reconciles   bool // banks match pairs of accounts, and not amounts, and accept that in a round
	PlainInitial bool // a party sends itself its initial scores as integers, and not as ciphertexts
	OwnKey       bool // a propagation generates its key, and has the fields of version 3
	Hybrid       bool // the keys that seal parts also depend on ML-KEM
	TypedHeads   bool // an abort has a code, and a note has fields, in place of prose
}

// VersionFeatures is the table of all that differs between the versions of a manifest. The result
// is zero for an unknown version. It is exported for riskprop's own commands.
func VersionFeatures(version uint8) Features {
	switch version {
	case ManifestVersion:
		return Features{Protocol: Protocol, Keygen: true}
	case ManifestVersion2:
		return Features{Protocol: Protocol5, Keygen: true, Extended: true, Reconciles: true, PlainInitial: true}
	case ManifestVersion3:
		return Features{Protocol: Protocol6, Extended: true, Reconciles: true, PlainInitial: true,
			OwnKey: true, Hybrid: true, TypedHeads: true}
	}
	return Features{}
}

// ProtocolFeatures is [VersionFeatures] by protocol. It is exported for riskprop's own commands.
func ProtocolFeatures(protocol uint8) Features {
	return VersionFeatures(protocol - Protocol + ManifestVersion) // both are numbered without gaps
}

// Speaks reports whether this program implements a protocol.
func Speaks(protocol int) bool { return Protocol <= protocol && protocol <= Protocol6 }

// Protocol returns the protocol of the session, or 0 if the version is unknown.
func (m KeygenManifest) Protocol() uint8 {
	if f := VersionFeatures(m.Version); f.Keygen {
		return f.Protocol
	}
	return 0
}

// Protocol returns the protocol of the session, or 0 if the version is unknown.
func (m PropagateManifest) Protocol() uint8 { return VersionFeatures(m.Version).Protocol }

func (m PropagateManifest) extended() bool { return VersionFeatures(m.Version).Extended }

// manifest4 is the encoding of a version 1 manifest: the fields of PropagateManifest that are not
// tagged "-". It is released, and testdata/wire.txt pins its bytes.
type manifest4 PropagateManifest

// manifest5 is the encoding of a version 2 manifest. It is released too: a new field needs a new
// version, with a struct of its own.
type manifest5 struct {
	Base           manifest4
	LimitUnmatched bool
	MaxUnmatched   uint32
	Neighbourhood  bool
	MinAmount      uint64
	Noise          uint32
	OpenShare      uint32
}

// manifest6 is the encoding of a version 3 manifest.
type manifest6 struct {
	Base       manifest5 // with an empty key and key session
	KeyBits    uint32
	Threshold  uint32
	AlertShare uint32
}

// EncodeMsgpack encodes the manifest in the layout of its version. Use [Encode].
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

// DecodeMsgpack decodes any layout. Use [Decode], which also refuses a layout that is not that
// of the version.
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
