package riskprop

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/export"
	"riskprop/party/internal/store"
	"riskprop/party/learn"
	"riskprop/party/ledger"
)

// readExperience reads the experience files of the month's members, and names the other files.
func (w *monthWork) readExperience() (files []ledger.File, err error) {
	listed, err := w.listExperience()
	if err != nil {
		return nil, err
	}
	for _, entry := range listed {
		file := ledger.File{Name: filepath.Join(w.Config.Monthly.Experience, entry.Name)}
		if strings.Contains(entry.Name, "/") { // such as an archive of older files
			w.notifier.WarnOnce("%s is not used: experience files count only outside subfolders", filepath.Dir(file.Name))
			continue
		}
		file.Data, err = config.ReadFile(file.Name, 64<<10)
		x, invalid := learn.ParseExperience(file) // for a JSON file, training reports the error
		switch {
		case invalid != nil && !strings.EqualFold(filepath.Ext(file.Name), ".json"):
			w.notifier.WarnOnce("%s is not used: it cannot be read as an experience file", file.Name)
		case err != nil:
			return nil, err
		case invalid == nil && !slices.Contains(client.MonthTerms(w.terms).Members, x.Bank):
			w.notifier.WarnOnce("%s is not used: by the invitation, %s is not a member in %s", file.Name, x.Bank, w.month)
		default:
			files = append(files, file)
		}
	}
	return files, nil
}

// listExperience lists the folder that the configuration names.
func (w *monthWork) listExperience() ([]export.File, error) {
	dir := w.Config.Monthly.Experience
	usual := filepath.Join(filepath.Dir(w.configFile), "experience")
	switch {
	case dir == "":
		if unused, err := export.List(usual); unused != nil || err != nil {
			w.notifier.WarnOnce("the folder %s is not used: add experience: experience under monthly in %s", usual, w.configFile)
		}
		return nil, nil
	case !store.Exists(dir):
		return nil, fmt.Errorf("%s is missing: restore it, or remove monthly.experience from %s", dir, w.configFile)
	}
	files, err := export.List(dir)
	return files, w.noteUpload(err)
}

func (w *monthWork) parseExperience(files []ledger.File) ([]*learn.Experience, error) {
	var experience []*learn.Experience
	for _, file := range files {
		x, err := learn.ParseExperience(file)
		if err != nil {
			return nil, err
		}
		experience = append(experience, x)
	}
	return experience, nil
}
