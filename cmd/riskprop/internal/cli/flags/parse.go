package flags

import (
	"reflect"
	"regexp"
	"slices"

	"github.com/alecthomas/kong"
)

// Given reports whether the user typed the flag, as opposed to a default or the environment
// supplying its value.
func Given(c *kong.Context, name string) bool {
	return slices.ContainsFunc(c.Path, func(p *kong.Path) bool {
		return p.Flag != nil && p.Flag.Name == name && !p.Resolved
	})
}

var leadingZeros = regexp.MustCompile(`^([+-]?)0[0_]*(\d)`)

// Decimal returns the parser options that make 010 mean ten. By default, kong reads it as octal.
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
