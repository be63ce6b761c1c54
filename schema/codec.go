package schema

import (
	"bytes"
	"errors"
	"io"

	"github.com/vmihailenco/msgpack/v5"
)

// Body is the set of types that are written to the log.
type Body interface {
	envelope | Head | head6 | monthHead | vote | PartBody | KeygenManifest | PropagateManifest | Announcement
}

// Encode returns the canonical msgpack encoding of body. Structs are encoded as arrays, and
// integers in their shortest form.
func Encode[B Body](body B) []byte {
	var out bytes.Buffer
	if part, ok := any(body).(PartBody); ok {
		out.Grow(len(part.Data) + 64)
	}
	if err := encode(&out, &body); err != nil {
		panic("schema: " + err.Error()) // unreachable: encoding these types to memory cannot fail
	}
	return out.Bytes()
}

func encode[B Body](out io.Writer, body *B) error {
	enc := msgpack.NewEncoder(out)
	enc.UseArrayEncodedStructs(true)
	enc.UseCompactInts(true)
	return enc.Encode(body)
}

// compareWriter is a writer that checks its input against the expected bytes it holds. A write
// consumes the matching prefix, or fails on a mismatch.
type compareWriter []byte

func (e *compareWriter) Write(data []byte) (int, error) {
	rest, same := bytes.CutPrefix(*e, data)
	if !same {
		return 0, errors.New("other bytes")
	}
	*e = rest
	return len(data), nil
}

// WriteByte implements io.ByteWriter, which lets the msgpack encoder avoid an allocation per byte.
func (e *compareWriter) WriteByte(b byte) error {
	_, err := e.Write([]byte{b})
	return err
}

// Decode decodes raw, which must be at most limit bytes long. It accepts only the canonical
// encoding that [Encode] produces. All errors wrap [ErrUntrusted].
func Decode[B Body](raw []byte, limit int) (B, error) {
	var body, none B
	if len(raw) > limit {
		return none, untrusted("record must have at most %d bytes, got %d", limit, len(raw))
	}
	if err := checkShape(raw); err != nil {
		return none, err
	}
	dec := msgpack.NewDecoder(bytes.NewReader(raw))
	dec.DisallowUnknownFields(true)
	if err := dec.Decode(&body); err != nil {
		return none, untrusted("%T: %v", body, err)
	}
	if rest := compareWriter(raw); encode(&rest, &body) != nil || len(rest) > 0 {
		return none, untrusted("%T is not in canonical form", body)
	}
	return body, nil
}
