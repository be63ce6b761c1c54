package config

import (
	"fmt"
	"slices"

	"github.com/goccy/go-yaml/ast"
)

// kinds identifies the types of configuration file, each by a top-level key unique to it.
var kinds = []struct{ key, description string }{
	{"seed", "the SECRET identity of a party, with which anybody can act in its name: if it has left its owner, " +
		"destroy this copy and tell the owner, who needs a new identity (riskprop init)"},
	{"identity", "a party's configuration, for --config"},
	{"kind", "a session file, for --session"},
	{"members", "a consortium file, for the key consortium in a party's configuration"},
	{"nkey", "a party's public file, for riskprop consortium"},
	{"transactions", "a mapping, for --map"},
}

// checkKind detects a configuration file of the wrong type. If top has an identifying key from
// kinds that is not among the allowed keys, it returns an error naming the file's actual type.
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
