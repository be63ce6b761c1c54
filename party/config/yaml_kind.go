package config

import (
	"fmt"
	"slices"

	"github.com/goccy/go-yaml/ast"
)

// kinds are the files of this package, by a key that no other one has.
var kinds = []struct{ key, what string }{
	{"seed", "the SECRET identity of a party, with which anybody can act in its name: if it has left its owner, " +
		"destroy this copy and tell the owner, who needs a new identity (riskprop init)"},
	{"identity", "a party's configuration, for --config"},
	{"kind", "a session file, for --session"},
	{"members", "a consortium file, for the key consortium in a party's configuration"},
	{"nkey", "a party's public file, for riskprop consortium"},
	{"transactions", "a mapping, for --map"},
}

// checkKind returns an error that says what a file is, if it is not the one with the given keys.
func checkKind(file string, top *ast.MappingNode, keys []string) error {
	for _, kind := range kinds {
		has := slices.ContainsFunc(top.Values, func(v *ast.MappingValueNode) bool {
			key, _ := plain(v.Key)
			return key == kind.key
		})
		if has && !slices.Contains(keys, kind.key) {
			return fmt.Errorf("%s: this is %s", file, kind.what)
		}
	}
	return nil
}
