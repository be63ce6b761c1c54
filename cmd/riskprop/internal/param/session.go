package param

import (
	"os"

	"riskprop/party/config"
	"riskprop/schema"
)

// Session names a session by its file or by its id.
type Session string

// Resolve returns the session's id, and its parameters if it is named by its file. A regular file
// takes precedence over an id of the same name.
func (s Session) Resolve() (id string, file *config.Session, err error) {
	info, err := os.Stat(string(s))
	if isFile := err == nil && info.Mode().IsRegular(); !isFile && schema.ValidateSession(string(s)) == nil {
		return string(s), nil, nil
	}
	if file, err = config.LoadSession(string(s)); err != nil {
		return "", nil, err
	}
	return file.ID, file, nil
}
