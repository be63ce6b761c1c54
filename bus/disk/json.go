package disk

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// maxLong is the maximum number of values under one of the long keys of [DecodeJSON].
const maxLong = 16_000_000

// DecodeJSON is like [json.Unmarshal], but refuses a text with more than about limit values. A
// limit on its size is not enough, since two bytes of a list can become a struct of any size.
//
// The keys in long hold lists or maps of small values that grow with the data. Each may have
// another 16 million values.
func DecodeJSON(text []byte, v any, limit int, long ...string) error {
	values := countValues(text)
	for _, key := range long {
		if _, rest, found := bytes.Cut(text, []byte(`"`+key+`":`)); found && values > limit {
			var value json.RawMessage
			_ = json.NewDecoder(bytes.NewReader(rest)).Decode(&value) // a damaged value stays empty
			values -= min(countValues(value), maxLong)
		}
	}
	if values > limit {
		return fmt.Errorf("it has more than %d values", limit)
	}
	return json.Unmarshal(text, v)
}

// countValues estimates the number of values in a JSON text from its commas outside of strings.
func countValues(text []byte) (commas int) {
	quoted := false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case c == ',' && !quoted:
			commas++
		}
	}
	return commas
}
