package config

import (
	"strings"
	"testing"
)

// Errors must report the correct line number for each file type and line-ending style.
func TestLineNumbers(t *testing.T) {
	for _, end := range []string{"\n", "\r\n", "\r"} {
		for _, mistake := range []string{"colour: red", "name: *alias", "name: \x01"} {
			data := []byte(strings.Join([]string{"# one", "# two", "version: 1 # three", "", "# five", mistake, ""}, end))
			for kind, err := range map[string]error{
				"party":      errorOf(ParseParty("party", data)),
				"session":    errorOf(ParseSession("session", data)),
				"consortium": errorOf(ParseConsortium("consortium", data)),
				"public":     errorOf(ParsePublic("public", data)),
				"map":        errorOf(ParseMap("map", data)),
				"identity":   errorOf(parseIdentity("identity", data)),
				"share":      errorOf(parseKeyShare("share", data)),
				"grant":      errorOf(parseGrant("grant", data, testConsortium(t).Roster())),
			} {
				wantError(t, err, kind+":6:")
			}
		}
	}
}

func errorOf[T any](_ T, err error) error { return err }
