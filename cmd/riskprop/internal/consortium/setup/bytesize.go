package setup

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// byteSize is a flag value that holds a size in bytes.
type byteSize int64

// UnmarshalText parses a size such as 90GB, 1.5TB or 100Gi. The unit is required.
func (s *byteSize) UnmarshalText(text []byte) error {
	units := map[string]float64{"m": 1e6, "g": 1e9, "t": 1e12, "mi": 1 << 20, "gi": 1 << 30, "ti": 1 << 40}
	form := regexp.MustCompile(`^(\d{1,6}(?:\.\d\d?)?) ?([mgt]i?)b?$`)
	if m := form.FindStringSubmatch(strings.ToLower(string(text))); m != nil {
		if n, err := strconv.ParseFloat(m[1], 64); err == nil && n > 0 {
			*s = byteSize(n * units[m[2]])
			return nil
		}
	}
	return fmt.Errorf("invalid size %.40q: expected a positive number and a unit, such as 90GB, 1.5TB or 100GiB", text)
}
