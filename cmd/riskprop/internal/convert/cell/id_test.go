package cell

import (
	"encoding/base64"
	"encoding/hex"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestIsMasked(t *testing.T) {
	for want, ids := range map[bool][]string{
		true: {
			"******4437", "4437****", "**** 4437", "*4437", "...4437", "…4437", "••••4437", "XXX4437", "xxxx4437",
			"XXXX-XXXX-1234", "411111XXXXXX1111", "NL91ABNAXXXXXX4300", "NL91ABNA******4300", "NL91 ABNA XXXX XXXX 00",
			"DE89XXXXXXXXXXXXXX3000", "IT60X0542811101XXXXXXXX3456", "NLXXABNAXXXXXX4300", "DE89...3000", "####4437",
			"M\ufffdller",
		},
		false: {"", "4437", "NL91ABNA0417164300", "DEUTDEFFXXX", "DEUTDEFFXXX-1234", "SQ *SHOP 24", "MAXXX24", "X4437"},
	} {
		for _, id := range ids {
			if IsMasked(id) != want {
				t.Errorf("IsMasked(%q) = %v", id, !want)
			}
		}
	}
}

// Few random pseudonyms have a run of X, so each is also tried with one inserted.
func TestPseudonymsAreNotMasks(t *testing.T) {
	const base58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"
	r := rand.New(rand.NewPCG(1, 2))
	for range 20_000 {
		data, address := make([]byte, 32), make([]byte, 34)
		for i := range data {
			data[i] = byte(r.Uint32())
		}
		for i := range address {
			address[i] = base58[r.IntN(len(base58))]
		}
		digits := hex.EncodeToString(data)
		ids := []string{digits, "0x" + digits[:40], strings.ToUpper(digits[:16])}
		for _, id := range []string{string(address), base64.StdEncoding.EncodeToString(data)} {
			at := r.IntN(len(id) - 4)
			ids = append(ids, id, id[:at]+"XXXX"+id[at+4:], id[:at]+"xxxx"+id[at+4:])
		}
		for _, id := range append(ids, base64.RawURLEncoding.EncodeToString(data)) {
			if IsMasked(id) {
				t.Errorf("%s counts as masked", id)
			}
		}
	}
}
