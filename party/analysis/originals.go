package analysis

import "riskprop/party/bank/store"

// tableReader returns the text of the table at path.
type tableReader func(path string) ([]byte, error)

// asWritten returns a tableReader that ignores people's edits to a result table that has an
// original. It calls warn, unless that is nil, whenever it uses the original.
func asWritten(warn store.Warn) tableReader {
	return func(path string) ([]byte, error) {
		text, fromOriginal, err := store.ReadTable(path)
		if fromOriginal && warn != nil {
			warn("%s was changed or removed after riskprop wrote it: using its hidden original instead", path)
		}
		return text, err
	}
}

// OriginalWarning returns a warning if [Read] has used the original of a changed scores.csv, and
// otherwise "". It is not among [Report.Warnings], which are part of the report.
func (r *Result) OriginalWarning() string { return r.originalWarning }
