package inputs

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/party/bank/export"
	"riskprop/party/bank/learn"
	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// readExperience reads the experience files (model summaries) shared by the month's member banks.
// It warns about the files that it skips.
func (r *Reader) readExperience() (files []ledger.File, err error) {
	listed, err := r.listExperience()
	if err != nil {
		return nil, err
	}
	for _, entry := range listed {
		file := ledger.File{Name: filepath.Join(r.Config.Monthly.Experience, entry.Name)}
		if strings.Contains(entry.Name, "/") { // in a subfolder, such as an archive of older files
			r.Notifier.WarnOnce("ignoring %s: experience files in subfolders are not read", filepath.Dir(file.Name))
			continue
		}
		file.Data, err = config.ReadFile(file.Name, 64<<10)
		x, parseErr := learn.ParseExperience(file) // invalid .json files are reported later, during training
		switch {
		case parseErr != nil && !strings.EqualFold(filepath.Ext(file.Name), ".json"):
			r.Notifier.WarnOnce("ignoring %s: not a valid experience file", file.Name)
		case err != nil:
			return nil, err
		case parseErr == nil && !slices.Contains(client.MonthTerms(r.Terms).Members, x.Bank):
			r.Notifier.WarnOnce("ignoring %s: the invitation does not list %s as a member in %s",
				file.Name, x.Bank, r.Month)
		default:
			files = append(files, file)
		}
	}
	return files, nil
}

// listExperience lists the files in the configured experience folder.
func (r *Reader) listExperience() ([]export.File, error) {
	dir := r.Config.Monthly.Experience
	usual := filepath.Join(filepath.Dir(r.ConfigFile), "experience")
	switch {
	case dir == "":
		if unused, err := export.List(usual); unused != nil || err != nil {
			r.Notifier.WarnOnce("ignoring the folder %s: to use it, set monthly.experience to experience in %s",
				usual, r.ConfigFile)
		}
		return nil, nil
	case !store.Exists(dir):
		return nil, fmt.Errorf("%s is missing: restore it, or remove monthly.experience from %s", dir, r.ConfigFile)
	}
	files, err := export.List(dir)
	return files, r.filterUploadError(err)
}
