package cell

import "riskprop/party/ledger/tabular"

// ParseFlag parses text as a Boolean. known is false if the spelling is not recognized.
func ParseFlag(text string) (set, known bool) {
	switch string(appendLower(make([]byte, 0, 32), text)) {
	case "1", "1.0", "-1", "t", "true", "y", "yes", "x", "j", "ja", "wahr", "waar", "o", "oui", "vrai":
		return true, true
	case "0", "0.0", "f", "false", "n", "no", "nein", "nee", "falsch", "onwaar", "non", "faux":
		return false, true
	}
	return false, false
}

// StatusFlag is a Boolean column that says whether a payment was booked.
type StatusFlag struct {
	Field    int
	Unbooked bool // flag value that marks a row as not booked
	Pending  bool // marked rows are awaiting booking, as opposed to rejected or cancelled
}

// Marks reports whether the cell value text marks its row as not booked.
func (f StatusFlag) Marks(text string) bool {
	set, known := ParseFlag(text)
	return known && set == f.Unbooked
}

func flagMatcher(words string) func(string) bool {
	return Matcher(`^(txn?|trans(action)?|payment|row)?(is|was|ist|has|flag)?(` + words + `)` +
		`(txn?|transaction|payment|version|record)?(fla?g|ind(icator)?|yn)?$`)
}

// An accented letter is optional in these patterns, since Fold drops it if it is not UTF-8.
var (
	namesPending = flagMatcher(`pending|pdng|provisional|unposted|vorgemerkt|voorlopig|enattente`)
	namesRefused = flagMatcher(`rejected|failed|declined|refused|cancell?ed|void(ed)?|abgelehnt|geweigerd|rejete?`)
	namesBooked  = flagMatcher(`booked|posted|settled|executed|completed?|success(ful)?|gebucht|geboekt|comptabilise?`)
)

// StatusFlags returns the columns whose names suggest a status flag, such as pending or is_booked.
func StatusFlags(header []string) (flags []StatusFlag) {
	for field, name := range header {
		name = tabular.Fold(name)
		if namesPending(name) || namesRefused(name) || namesBooked(name) {
			flags = append(flags, StatusFlag{Field: field, Unbooked: !namesBooked(name), Pending: !namesRefused(name)})
		}
	}
	return flags
}
