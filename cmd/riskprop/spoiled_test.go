package main

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"riskprop/party/partytest/long"
)

// TestSpoiledMonth follows the manual's steps for rerunning a month by hand, using the shipped
// templates.
func TestSpoiledMonth(t *testing.T) {
	long.Test(t)
	t.Parallel()
	repair := codeBlocks(pageSection(t, "docs/versions.md", "### Repeating a month by hand"), "yaml")
	if len(repair) == 0 {
		t.Fatal("the page has no settings")
	}
	changed := regexp.MustCompile(`(?m)^(session|deadline|max_runs):.*\n`)
	files := make(map[string]string)
	for _, name := range []string{"monthly", "neighbourhood"} {
		template := readPage(t, "configs/"+name+".yaml")
		files[name+".yaml"] = strings.Replace(template, "key_bits: 2048", "key_bits: 256", 1)
		files["repair-"+name+".yaml"] = changed.ReplaceAllString(files[name+".yaml"], "") + repair[0]
	}
	runScripts(t, testscript.Params{Dir: "testdata/spoiled"}, func(env *testscript.Env) (err error) {
		year, month, _ := time.Now().UTC().Date()
		env.Setenv("OVERDUE", time.Date(year, month-2, 1, 0, 0, 0, 0, time.UTC).Format("2006-01"))
		for name, text := range files {
			err = errors.Join(err, os.WriteFile(filepath.Join(env.WorkDir, name), []byte(text), 0o600))
		}
		return err
	})
}
