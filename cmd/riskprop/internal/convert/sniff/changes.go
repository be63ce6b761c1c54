package sniff

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/party/dates"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// markerName classifies a field name by the type of change marker that it suggests.
type markerName uint8

const (
	otherName     markerName = iota
	actionName               // an ambiguous name such as Operation, where the value D may mean debit or deposit
	changeName               // a name typical of change feeds, such as _change_type
	sqlServerName            // SQL Server's __$operation, which holds numeric codes
	deletedName              // a flag or a time, such as is_deleted or deleted_at
)

var (
	namesAction = cell.Matcher(`(operation|^action|^event|^mutation|^aktion|^record)(type|code|flag)?$|` +
		`optype$|^(opcode|column1)$`)
	namesChange = cell.Matcher(`^op$|cdc(op|type|flag|action)|dml|^(sys|header)?change(op|type|flag|$)|` +
		`metadataaction|rowkind`)
	namesDeleted = cell.Matcher(`^(ist?|was|marked|soft|logical|row|rec(ord)?|txn?|trans(action)?|payment|entry|` +
		`source|dwh?|etl|meta(data)?|(ab)?cdc|sdc|fivetran|hevo|hoodie|peerdb|snowflake|flag)*` +
		`(del|deleted?|deletion|removed|tombstone|gelo?e?scht|loe?sch|verwijderd|supprimee?)` +
		`(fla?g|ind(icator)?|yn|at|on|date|time|ts|kennzeichen|kz)?$`)
)

func markerNameOf(name string) markerName {
	name = name[strings.LastIndex(name, ".")+1:] // drop the prefix of a nested field
	switch folded := tabular.Fold(name); {
	case strings.EqualFold(name, "__$operation"):
		return sqlServerName
	case namesDeleted(folded):
		return deletedName
	case namesChange(folded):
		return changeName
	case namesAction(folded):
		return actionName
	}
	return otherName
}

// operation is a bit set that classifies the values in a possible change feed column.
type operation uint8

const (
	inserts operation = 1 << iota
	updates
	deletes
	spelled   // a deletion is spelled unambiguously, such as "delete" rather than "D"
	unrelated // a value that suggests a type of payment, such as C for a credit or W for a withdrawal
	dated     // a deletion is marked by a timestamp, not a flag
	undeleted // the flag or timestamp does not mark the row as deleted
)

// parseOperation interprets text as a change feed operation. valid is false if text shows that the
// field is not a change marker.
func parseOperation(name markerName, text string) (op operation, valid bool) {
	switch name {
	case deletedName:
		switch set, known := cell.ParseFlag(text); {
		case set:
			return deletes, true
		case !known && isDeletionTime(text):
			return deletes | dated, true
		}
		return undeleted, true
	case sqlServerName:
		if text == "1" {
			return deletes, true
		}
		return 0, true
	}
	if text == "C" { // ambiguous: credit or created
		return unrelated, true
	}
	switch strings.ToLower(text) {
	case "i", "+i", "c", "r", "ins", "insert", "inserted", "create", "created", "add", "added", "new", "snapshot",
		"read", "load", "bootstrap-insert":
		return inserts, true
	case "u", "+u", "-u", "upd", "update", "updated", "upsert", "modify", "modified", "update_preimage",
		"update_postimage":
		return updates, true
	case "d":
		return deletes, true
	case "-d", "del", "delete", "deleted", "remove", "removed":
		return deletes | spelled, true
	}
	// Change feeds have other operations, such as TRUNCATE. But if the field's name is ambiguous, a
	// single letter such as W (withdrawal) indicates a payment type.
	return unrelated, name == changeName || (name == actionName && len(text) > 1)
}

var (
	yearInText  = regexp.MustCompile(`^20\d\d|\b20\d\d\b`)
	currentYear = time.Now().UTC().Add(24 * time.Hour).Format("2006") // a day ahead, to cover every time zone
)

// isDeletionTime reports whether text is a time from 2000 to the current year. A later time is
// probably the end of a retention period, or a placeholder such as 2099-12-31.
func isDeletionTime(text string) bool {
	year := yearInText.FindString(text)
	if isUnix(text) {
		stamp, _ := dates.ParseUnix(text)
		year = stamp.Wall.Format("2006")
	}
	return year != "" && year <= currentYear
}

// changeMarker tracks a field that may mark rows as inserted, updated or deleted.
type changeMarker struct {
	field      int
	name       markerName
	seen       operation
	rows       int  // number of rows in which the field is not empty
	unfiltered bool // at least one deletion row passes the filters
	found      Finding
}

// markersIn returns a changeMarker for each field that is unmapped, holds the transaction kind, or
// is used only by filters. Detector.Add discards most of them on seeing the first row.
func markersIn(header []string, fields []int) (list []*changeMarker) {
	for field, name := range header {
		column := slices.Index(fields[:columns.FirstCondition], field)
		if column < 0 || column == columns.Kind {
			list = append(list, &changeMarker{field: field, name: markerNameOf(name)})
		}
	}
	return list
}

// add records the operation in row, and reports whether the field may still be a change marker.
func (m *changeMarker) add(d *Detector, row *Row) bool {
	text := row.Cells[m.field]
	if text == "" {
		m.seen |= undeleted
		return m.name != otherName
	}
	if row.Cash && m.field == d.fields[columns.Kind] {
		return false // the field holds payment kinds, where D may mean deposit
	}
	op, valid := parseOperation(m.name, text)
	m.seen |= op
	m.rows++
	if op&deletes != 0 {
		m.unfiltered = m.unfiltered || !row.Filtered
		if m.found.Add(ChangeFeed, row) {
			m.found.Example = fmt.Sprintf("%s has %s", ledger.Quote(d.header[m.field]), ledger.Quote(text))
			if m.name == deletedName {
				m.found.Example += "; skip is enough only if each payment has one row"
			}
		}
	}
	return valid
}

// isConclusive reports whether the deletions seen justify a warning that the table is a change
// feed. The warning applies even if the mapping filters out the deletions, because the rows that
// inserted those payments remain. With a flag such as is_deleted, however, filtering suffices if
// each payment has one row.
func (m *changeMarker) isConclusive(partlyFiltered bool) bool {
	switch {
	case m.name == deletedName:
		retention := m.seen&dated != 0 && m.seen&undeleted == 0 // a date in every row suggests a retention deadline
		return !retention && (m.unfiltered || partlyFiltered)
	case m.name == otherName: // D and I alone may mean domestic and international
		return m.seen&(spelled|updates) != 0 && m.seen&inserts != 0
	case m.seen&unrelated != 0: // D and I may mean deposit and interest
		return m.seen&(spelled|updates) != 0
	case m.name == actionName: // if most rows have D, it is probably a payment type
		return m.seen&(spelled|updates) != 0 || (m.seen&inserts != 0 && 2*m.found.Rows <= m.rows)
	}
	return true
}
