package flags

import (
	"fmt"
	"os"
	"strings"
	"time"

	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/schema"
)

// Session is a flag value holding either a session file's path or a session id.
type Session string

// Resolve returns the session id and, if s names a file, its parsed contents. A regular file takes
// precedence over an id of the same name. If s is empty, so is the id.
func (s Session) Resolve() (id string, file *config.Session, err error) {
	if s == "" {
		return "", nil, nil
	}
	info, err := os.Stat(string(s))
	if isFile := err == nil && info.Mode().IsRegular(); !isFile && schema.ValidateSession(string(s)) == nil {
		return string(s), nil, nil
	}
	if file, err = config.LoadSession(string(s)); err != nil {
		return "", nil, err
	}
	return file.ID, file, nil
}

// Terms returns the invitation's terms for MONTH if s has the form INVITATION@MONTH and the
// invitation covers that month. Otherwise it returns nil. Errors are left for Resolve to report.
func (s Session) Terms() *config.Terms {
	at := strings.LastIndex(string(s), "@")
	if at < 0 {
		return nil
	}
	c, err := config.Load(string(s[:at]), config.ParseConsortium)
	if err != nil || c.Invitation == nil {
		return nil
	}
	terms, err := c.Invitation.Terms(string(s[at+1:]))
	if err != nil || terms.Consortium == nil {
		return nil
	}
	return &terms
}

// Month is a flag value holding a month as YYYY-MM.
type Month string

// UnmarshalText parses YYYY-MM or "last", which means the previous month in UTC.
func (m *Month) UnmarshalText(text []byte) error {
	*m = Month(text)
	if *m == "last" {
		*m = Month(dates.LastMonth(time.Now()))
	}
	if !dates.IsMonth(string(*m)) {
		return fmt.Errorf(`invalid month %.40q: expected YYYY-MM or "last"`, text)
	}
	return nil
}
