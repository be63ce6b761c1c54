package schema

import (
	"errors"
	"maps"
	"math"
	"slices"
	"testing"
)

// TestEveryFieldIsEncodedAndCompared checks that, in every manifest version, changing any field
// changes the encoding and makes Compare fail. If the version does not encode the field, validation
// must fail instead. New versions and fields are covered automatically.
func TestEveryFieldIsEncodedAndCompared(t *testing.T) {
	versions := 0
	for version := range uint8(math.MaxUint8) {
		if VersionFeatures(version).Protocol == 0 {
			continue
		}
		versions++
		keygen, propagate := sampleKeygen, sampleManifest
		keygen.Version, propagate.Version = version, version
		if propagate.OwnKey() { // these versions have no separate keygen manifest
			propagate = sampleManifest3()
			propagate.Version = version
		} else {
			checkFields(t, keygen, func(m KeygenManifest) error { return m.Validate(3) })
		}
		checkFields(t, propagate, PropagateManifest.Validate)
	}
	if versions < 3 {
		t.Errorf("only %d versions", versions)
	}
}

type anyManifest interface {
	KeygenManifest | PropagateManifest
	Fields() []Field
	Protocol() uint8
}

// checkFields checks that a change to any field of sample, a valid manifest, is detected. It
// repeats the check on each modified manifest, because one field may mask another and a peer may
// send an invalid manifest.
func checkFields[M anyManifest](t *testing.T, sample M, validate func(M) error) {
	t.Helper()
	if err := validate(sample); err != nil {
		t.Fatalf("%T of protocol %d: %v", sample, sample.Protocol(), err)
	}
	for _, base := range slices.AppendSeq([]M{sample}, maps.Values(fieldMutations(t, sample))) {
		encoding, fields := Encode(base), base.Fields()
		for field, other := range fieldMutations(t, base) {
			encoded := !slices.Equal(encoding, Encode(other))
			compared := errors.Is(Compare(fields, other.Fields(), "bob"), ErrDisagree)
			refused := validate(base) != nil || validate(other) != nil
			if (encoded && !compared) || (!encoded && !refused) {
				t.Fatalf("%T of protocol %d, field %s: encoded %t, compared %t, refused %t\n%+v\n%+v",
					base, base.Protocol(), field, encoded, compared, refused, base, other)
			}
		}
		if validate(base) != nil {
			continue
		}
		decoded, err := Decode[M](encoding, math.MaxInt)
		if err != nil || !slices.Equal(decoded.Fields(), fields) {
			t.Fatalf("%+v is decoded as %+v: %v", base, decoded, err)
		}
	}
}
