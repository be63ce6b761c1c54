package schema

import (
	"github.com/vmihailenco/msgpack/v5"
)

// A session's manifest selects its protocol: [ManifestVersion] selects [Protocol], and
// ManifestVersion2 selects Protocol5. The version of a manifest is that of its session file.
const (
	ManifestVersion2 = 2
	Protocol5        = 5
)

// protocolOf returns the protocol that a manifest version selects, or 0 if it is unknown.
func protocolOf(version uint8) uint8 {
	switch version {
	case ManifestVersion:
		return Protocol
	case ManifestVersion2:
		return Protocol5
	}
	return 0
}

// Speaks reports whether this program implements a protocol.
func Speaks(protocol int) bool { return protocol == Protocol || protocol == Protocol5 }

// Protocol returns the protocol of the session, or 0 if the version is unknown.
func (m KeygenManifest) Protocol() uint8 { return protocolOf(m.Version) }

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

// EncodeMsgpack encodes the manifest in the layout of its version. Use [Encode].
func (m PropagateManifest) EncodeMsgpack(enc *msgpack.Encoder) error {
	if m.Protocol() < Protocol5 {
		return enc.Encode(manifest4(m))
	}
	return enc.Encode(manifest5{manifest4(m), m.LimitUnmatched, m.MaxUnmatched, m.Neighbourhood, m.MinAmount, m.Noise, m.OpenShare})
}

// DecodeMsgpack decodes either layout. Use [Decode], which also refuses a layout that is not that
// of the version.
func (m *PropagateManifest) DecodeMsgpack(dec *msgpack.Decoder) error {
	raw, err := dec.DecodeRaw()
	if err != nil {
		return err
	}
	var wire manifest5
	if msgpack.Unmarshal(raw, &wire.Base) != nil {
		err = msgpack.Unmarshal(raw, &wire)
	}
	*m = PropagateManifest(wire.Base)
	m.LimitUnmatched, m.MaxUnmatched = wire.LimitUnmatched, wire.MaxUnmatched
	m.Neighbourhood, m.MinAmount, m.Noise, m.OpenShare = wire.Neighbourhood, wire.MinAmount, wire.Noise, wire.OpenShare
	return err
}
