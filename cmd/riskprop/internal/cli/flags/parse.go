package flags

import (
	"reflect"
	"regexp"

	"github.com/alecthomas/kong"
)

// Given returns the named flag if it appears on the command line. It returns nil if the flag is
// unset, or takes its value from a default or the environment.
func Given(c *kong.Context, name string) *kong.Flag {
	for _, p := range c.Path {
		if p.Flag != nil && p.Flag.Name == name && !p.Resolved {
			return p.Flag
		}
	}
	return nil
}

var leadingZeros = regexp.MustCompile(`^([+-]?)0[0_]*(\d)`)

// Decimal returns parser options that read integers with leading zeros as decimal. By default, kong
// reads them as octal.
func Decimal() (options []kong.Option) {
	defaults := kong.NewRegistry().RegisterDefaults()
	decode := func(c *kong.DecodeContext, target reflect.Value) error {
		if text, ok := c.Scan.Peek().Value.(string); ok && leadingZeros.MatchString(text) {
			token := c.Scan.Pop()
			c.Scan.PushTyped(leadingZeros.ReplaceAllString(text, "$1$2"), token.Type)
		}
		return defaults.ForValue(target).Decode(c, target)
	}
	for kind := reflect.Int; kind <= reflect.Uint64; kind++ {
		options = append(options, kong.KindMapper(kind, kong.MapperFunc(decode)))
	}
	return options
}
