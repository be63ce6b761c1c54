package disk

import (
	"strings"
	"testing"
)

func TestDecodeJSON(t *testing.T) {
	many := "[" + strings.Repeat("0,", 20) + "0]"
	for text, accepted := range map[string]bool{
		`{"short":[1,2,3]}`:                                        true,
		`{"short":[1], "long": ` + many + `}`:                      true,
		`{"other":"\",,,,,,,,,,,,","long":[]}`:                     true,
		`{"other":"\\","short":` + many + `}`:                      false,
		`{"names":{"]}":""` + strings.Repeat(`,"a":""`, 20) + `}}`: true,
		`{"short":` + many + `}`:                                   false,
		`{"short":` + many + `,"short":[]}`:                        false,
		`{"long":[],"short":` + many + `}`:                         false,
		`{"long":` + many + `,"long":` + many + `}`:                false,
		`{"long":` + many[:30]:                                     false,
		`{"long":[` + strings.Repeat("0,", maxLong+20) + `0]}`:     false,
	} {
		var v struct {
			Short, Long []int
			Names       map[string]string
		}
		err := DecodeJSON([]byte(text), &v, 10, "long", "names")
		if (err == nil) != accepted || (!accepted && len(v.Short)+len(v.Long) > 0) {
			t.Errorf("%.80s: %v, with %d values", text, err, len(v.Short)+len(v.Long))
		}
	}
}
