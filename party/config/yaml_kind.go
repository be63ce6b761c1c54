package config

import (
	"fmt"
	"slices"

	"github.com/goccy/go-yaml/ast"
)

// kinds lists the file types that checkKind recognizes, each with a characteristic top-level key.
var kinds = []struct{ key, description string }{
	{"seed", "the SECRET identity of a party, with which anybody can act in its name: if it has left its owner, " +
		"destroy this copy and tell the owner, who needs a new identity (riskprop init)"},
	{"identity", "a party's configuration, for --config"},
	{"kind", "a session file, for --session"},
	{"members", "a consortium file, for the key consortium in a party's configuration"},
	{"nkey", "a party's public file, for riskprop consortium"},
	{"transactions", "a mapping, for --map"},
}

// checkKind returns an error naming the file's actual type if it is not the expected one. It looks
// in top for a key that is listed in kinds but not allowed by keys.
func checkKind(file string, top *ast.MappingNode, keys []string) error {
	for _, kind := range kinds {
		has := slices.ContainsFunc(top.Values, func(v *ast.MappingValueNode) bool {
			key, _ := scalarText(v.Key)
			return key == kind.key
		})
		if has && !slices.Contains(keys, kind.key) {
			return fmt.Errorf("%s: this is %s", file, kind.description)
		}
	}
	return nil
}
