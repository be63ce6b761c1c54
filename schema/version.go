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

// protocolOf returns the protocol that a manifest version selects, or 0 if it is unknown.
func protocolOf(version uint8) uint8 {
	switch version {
	case ManifestVersion:
		return Protocol
	case ManifestVersion2:
		return Protocol5
	case ManifestVersion3:
		return Protocol6
	}
	return 0
}

// Speaks reports whether this program implements a protocol.
func Speaks(protocol int) bool { return Protocol <= protocol && protocol <= Protocol6 }

// Protocol returns the protocol of the session, or 0 if the version is unknown.
func (m KeygenManifest) Protocol() uint8 {
	if m.Version > ManifestVersion2 {
		return 0
	}
	return protocolOf(m.Version)
}

// Protocol returns the protocol of the session, or 0 if the version is unknown.
func (m PropagateManifest) Protocol() uint8 { return protocolOf(m.Version) }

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
	if m.Protocol() < Protocol5 {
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
