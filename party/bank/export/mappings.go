package export

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"riskprop/bus/disk"
	"riskprop/party/config"
)

var (
	yamlFile   = regexp.MustCompile(`(?i)\.ya?ml$`)
	mappingKey = regexp.MustCompile(`\btransactions"? *:(?s:.*)\b(amount|debit)"? *:`)
)

// StrayMappings returns a warning for each YAML file under dir that looks like a mapping but
// differs from the active mapping file, whose path is inUse.
func StrayMappings(dir, inUse string) (warnings []string) {
	const limit = 1 << 20
	// Ignore errors here, since List reports them.
	_ = fs.WalkDir(os.DirFS(dir), ".", func(name string, _ fs.DirEntry, _ error) error {
		if !yamlFile.MatchString(name) {
			return nil
		}
		file := filepath.Join(dir, name)
		text, _ := config.ReadFile(file, limit)
		used, _ := config.ReadFile(inUse, limit)
		if mappingKey.Match(disk.DecodeUTF16(text)) && !bytes.Equal(text, used) {
			warnings = append(warnings, fmt.Sprintf("%q is not applied, since it is inside an export: "+
				"if tables need its layout, add it under sources in the active mapping", file))
		}
		return nil
	})
	return warnings
}
