package cell

// ParseFlag parses text as a Boolean. known is false if the spelling is not recognized.
func ParseFlag(text string) (set, known bool) {
	switch string(appendLower(make([]byte, 0, 32), text)) {
	case "1", "1.0", "-1", "t", "true", "y", "yes", "x", "j", "ja", "wahr", "waar", "o", "oui", "vrai",
		"si", "sí", "sì", "sim", "tak":
		return true, true
	case "0", "0.0", "f", "false", "n", "no", "nein", "nee", "falsch", "onwaar", "non", "faux", "não", "nie", "nej":
		return false, true
	}
	return false, false
}
