package setup

import "testing"

func TestByteSize(t *testing.T) {
	for text, want := range map[string]byteSize{
		"90GB": 90e9, "1.5 tb": 1.5e12, "100Gi": 100 << 30, "512MiB": 512 << 20, "999999TiB": 999999 << 40,
		"90": 0, "0GB": 0, "-1GB": 0, "1,5TB": 0, "1.500GB": 0, "99999999TB": 0, "": 0,
	} {
		var got byteSize
		if err := got.UnmarshalText([]byte(text)); got != want || (err != nil) != (want == 0) {
			t.Errorf("%q = %d, %v, want %d", text, got, err, want)
		}
	}
}
