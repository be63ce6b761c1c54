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

	"riskprop/party/dates"
	"riskprop/party/internal/store"
	"riskprop/schema"
)

// monthly stands for the month in the file of a session that is repeated every month, and in a
// party's data.
const monthly = "MONTH"

// LoadSession reads the file of a session. If the path ends in @2026-11, the word MONTH in the file
// stands for 2026-11, and after @last for the month before this one. So the members of a consortium agree
// on one file for all months. An invitation stands for its template.
func LoadSession(path string) (*Session, error) {
	file, month := cutMonth(path, time.Now())
	data, err := readPublic(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w%s", err, meant(file))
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

// parseMonthly parses a template for a month, or another session file if month is empty.
func parseMonthly(file string, data []byte, month string) (*Session, error) {
	switch repeated := regexp.MustCompile(`(?m)^session:.*` + monthly).Match(data); {
	case repeated && month == "":
		return nil, fmt.Errorf("%s needs a month, as in %s@2026-11 or %s@last", file, file, file)
	case !repeated && month != "":
		return nil, fmt.Errorf("%s: a month was given, so the session name must contain the placeholder %s",
			file, monthly)
	}
	return ParseSession(file, bytes.ReplaceAll(data, []byte(monthly), []byte(month)))
}

// meant says what somebody may have meant by the path of a session's file that is not there.
func meant(path string) string {
	if at := strings.LastIndex(path, "@"); at >= 0 && store.Exists(path[:at]) {
		return fmt.Sprintf(": specify the month as in %s@2026-11 or %s@last", path[:at], path[:at])
	}
	if file := path + ".yaml"; store.Exists(file) {
		return ": use the full file name, " + file
	}
	return ""
}

// cutMonth cuts the month off a path, if there is one.
func cutMonth(path string, now time.Time) (file, month string) {
	at := strings.LastIndex(path, "@")
	if at < 0 {
		return path, ""
	}
	file, month = path[:at], path[at+1:]
	if month == "last" {
		return file, dates.LastMonth(now)
	}
	if !IsMonth(month) {
		return path, ""
	}
	return file, month
}

// afterMonth matches a time such as "10d after 2026-11".
var afterMonth = regexp.MustCompile(`^([0-9]{1,3})d after ([0-9]{4}-[0-9]{2})$`)

// deadline is a field with a time, or with the number of days after the end of a month.
func (m *mapping) deadline(key string) time.Time {
	found := afterMonth.FindStringSubmatch(m.text(key))
	if found == nil {
		return m.instant(key)
	}
	days, _ := strconv.Atoi(found[1]) // digits
	month, err := time.Parse(dates.MonthLayout, found[2])
	at := month.AddDate(0, 1, days)
	if err == nil && (at.Unix() < 1 || at.Unix() > schema.MaxDeadline) {
		err = errors.New("this is out of range")
	}
	m.check(key, err)
	return at
}
