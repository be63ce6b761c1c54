package config

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strconv"
	"strings"
	"time"

	"riskprop/party/bank/store"
	"riskprop/party/dates"
	"riskprop/schema"
)

// monthPlaceholder is replaced by the month in session templates and in a party's data path.
const monthPlaceholder = "MONTH"

// monthKeys lists the keys of a session template whose values can depend on the month.
var monthKeys = []string{"session", "covers", "deadline", "start_by"}

// LoadSession reads a session file, or the session template of an invitation. If path has a suffix
// such as @2026-11, that month replaces the word MONTH in the file; @last selects the previous
// month. This lets a consortium agree on one file for all months.
func LoadSession(path string) (*Session, error) {
	file, month := cutMonth(path, time.Now())
	data, err := readPublic(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w%s", err, missingFileHint(file))
	}
	if err != nil {
		return nil, err
	}
	if !isInvitation(data) || month == "" {
		return parseMonthly(file, data, month)
	}
	v, err := ParseInvitation(file, data)
	if err != nil {
		return nil, err
	}
	s, _, err := v.Month(month)
	return s, err
}

// parseMonthly parses data as a template for month, or as an ordinary session file if month is
// empty. An ordinary file has no placeholders.
func parseMonthly(file string, data []byte, month string) (*Session, error) {
	switch repeated := regexp.MustCompile(`(?m)^session:.*` + monthPlaceholder).Match(data); {
	case repeated && month == "":
		return nil, fmt.Errorf("%s needs a month, as in %s@2026-11 or %s@last", file, file, file)
	case !repeated && month != "":
		return nil, fmt.Errorf("%s: a month was given, so the session name must contain the placeholder %s",
			file, monthPlaceholder)
	case month == "":
		return ParseSession(file, data)
	}
	return parseTemplate(file, data, month)
}

// parseTemplate parses a session template, with month in place of MONTH in the values of monthKeys.
// Before version 4, MONTH is replaced in the whole text, even in a kind of payment. That cannot be
// corrected, because a stored session must keep the terms that were signed.
func parseTemplate(file string, data []byte, month string) (*Session, error) {
	expanded := openSession(file, bytes.ReplaceAll(data, []byte(monthPlaceholder), []byte(month)))
	if schema.VersionFeatures(expanded.sessionVersion()).LiteralKinds {
		written := openSession(file, data)
		written.doc.month = month
		return written.readSession()
	}
	return expanded.readSession()
}

// missingFileHint suggests a correction for a session file path that does not exist. It returns
// text to append to the error, or "" if it has no suggestion.
func missingFileHint(path string) string {
	if at := strings.LastIndex(path, "@"); at >= 0 && store.Exists(path[:at]) {
		return fmt.Sprintf(": specify the month as in %s@2026-11 or %s@last", path[:at], path[:at])
	}
	if file := path + ".yaml"; store.Exists(file) {
		return ": use the full file name, " + file
	}
	return ""
}

// cutMonth splits an @YYYY-MM or @last suffix from path. Without such a suffix, month is empty.
func cutMonth(path string, now time.Time) (file, month string) {
	at := strings.LastIndex(path, "@")
	if at < 0 {
		return path, ""
	}
	file, month = path[:at], path[at+1:]
	if month == "last" {
		return file, dates.LastMonth(now)
	}
	if !dates.IsMonth(month) {
		return path, ""
	}
	return file, month
}

// afterMonth matches a time such as "10d after 2026-11".
var afterMonth = regexp.MustCompile(`^([0-9]{1,3})d after ([0-9]{4}-[0-9]{2})$`)

// deadline reads a timestamp, or a number of days after the end of a month.
func (m *yamlMap) deadline(key string) time.Time {
	found := afterMonth.FindStringSubmatch(m.text(key))
	if found == nil {
		return m.instant(key)
	}
	days, _ := strconv.Atoi(found[1]) // cannot fail: the pattern matched 1 to 3 digits
	month, err := time.Parse(dates.MonthLayout, found[2])
	at := month.AddDate(0, 1, days)
	if err == nil && (at.Unix() < 1 || at.Unix() > schema.MaxDeadline) {
		err = errors.New("this is out of range")
	}
	m.check(key, err)
	return at
}
