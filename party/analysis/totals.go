package analysis

import (
	"encoding/json"
	"path/filepath"

	"riskprop/bus/disk"
	"riskprop/party/config"
)

// preparedTotals is the part of totals.json that a result needs.
type preparedTotals struct {
	Rows    struct{ Outside int }
	Caveats []struct{ Message string }
}

// totals reads the optional totals.json that the prepare command writes.
func (r *Result) totals() (totals preparedTotals) {
	text, _ := disk.ReadText(filepath.Join(r.Folder, config.TotalsFile))
	if err := json.Unmarshal(text, &totals); err != nil || r.Folder == "" {
		return preparedTotals{}
	}
	return totals
}
