package sniff

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/party/dates"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// markerName is what the name of a field suggests about changes.
type markerName uint8

const (
	otherName     markerName = iota
	actionName               // such as Operation, where D may be a debit or a deposit
	changeName               // such as _change_type
	sqlServerName            // __$operation, which has numbers
	deletedName              // a flag or a time, such as is_deleted or deleted_at
)

var (
	namesAction = cell.Matcher(`(operation|^action|^event|^mutation|^aktion|^record)(type|code|flag)?$|` +
		`optype$|^(opcode|column1)$`)
	namesChange = cell.Matcher(`^op$|cdc(op|type|flag|action)|dml|^(sys|header)?change(op|type|flag|$)|` +
		`metadataaction|rowkind`)
	namesDeleted = cell.Matcher(`^(ist?|was|marked|soft|logical|row|rec(ord)?|txn?|trans(action)?|payment|entry|` +
		`source|dwh?|etl|meta(data)?|(ab)?cdc|sdc|fivetran|hevo|hoodie|peerdb|snowflake|flag)*` +
		`(del|deleted?|deletion|removed|tombstone|geloe?scht|loe?sch|verwijderd|supprimee?)` +
		`(fla?g|ind(icator)?|yn|at|on|date|time|ts|kennzeichen|kz)?$`)
)

func markerNameOf(name string) markerName {
	name = name[strings.LastIndex(name, ".")+1:] // of a field in a struct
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

// operation is a set of the operations in a change feed.
type operation uint8

const (
	inserts operation = 1 << iota
	updates
	deletes
	spelled   // the deletion is not just the letter D
	unrelated // a value that suggests a type of payment, such as C for a credit or W for a withdrawal
	dated     // the deletion is a time, not a flag
	undeleted // a flag or time that marks no deletion
)

// parseOperation returns what a value of a field means, and false if a change feed has none like it.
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
	if text == "C" { // it may also stand for created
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
	return unrelated, name == changeName || (name == actionName && len(text) > 1) // TRUNCATE, but not W
}

var (
	yearInText  = regexp.MustCompile(`^20\d\d|\b20\d\d\b`)
	currentYear = time.Now().UTC().Add(24 * time.Hour).Format("2006") // in every time zone
)

// isDeletionTime reports whether text is a time from 2000 to the current year. A later one is the
// end of a retention period, or a placeholder such as 2099-12-31.
func isDeletionTime(text string) bool {
	year := yearInText.FindString(text)
	if isUnix(text) {
		stamp, _ := dates.ParseUnix(text)
		year = stamp.Wall.Format("2006")
	}
	return year != "" && year <= currentYear
}

// changeMarker is a field that may say how a row of a change feed has changed.
type changeMarker struct {
	field  int
	name   markerName
	seen   operation
	rows   int  // with a value
	counts bool // a deletion passes the filters
	found  Finding
}

// markersIn returns a marker for each field that is unused, or is the kind or in a filter. The first
// row rules out most of them.
func markersIn(header []string, fields []int) (list []*changeMarker) {
	for field, name := range header {
		column := slices.Index(fields[:columns.FirstCondition], field)
		if column < 0 || column == columns.Kind {
			list = append(list, &changeMarker{field: field, name: markerNameOf(name)})
		}
	}
	return list
}

// add examines a row, and returns false if it rules the field out.
func (m *changeMarker) add(d *Detector, row *Row) bool {
	text := row.Cells[m.field]
	if text == "" {
		m.seen |= undeleted
		return m.name != otherName
	}
	if row.Cash && m.field == d.fields[columns.Kind] {
		return false // the field has kinds of payments, in which D may be a deposit
	}
	op, valid := parseOperation(m.name, text)
	m.seen |= op
	m.rows++
	if op&deletes != 0 {
		m.counts = m.counts || !row.Filtered
		if m.found.Add(ChangeFeed, row) {
			m.found.Example = fmt.Sprintf("%s has %s", ledger.Quote(d.header[m.field]), ledger.Quote(text))
			if m.name == deletedName {
				m.found.Example += "; skip is enough only if each payment has one row"
			}
		}
	}
	return valid
}

// isConclusive reports whether the deletions are those of a change feed. A filter does not help
// there, since the row that inserted the payment stays. It does if a flag is set in that row itself.
func (m *changeMarker) isConclusive(partlyFiltered bool) bool {
	switch {
	case m.name == deletedName:
		retention := m.seen&dated != 0 && m.seen&undeleted == 0 // every row has a date
		return !retention && (m.counts || partlyFiltered)
	case m.name == otherName: // D and I alone may be domestic and international
		return m.seen&(spelled|updates) != 0 && m.seen&inserts != 0
	case m.seen&unrelated != 0: // D and I may be a deposit and interest
		return m.seen&(spelled|updates) != 0
	case m.name == actionName: // a D in most rows is rather a type of payment
		return m.seen&(spelled|updates) != 0 || (m.seen&inserts != 0 && 2*m.found.Rows <= m.rows)
	}
	return true
}
