package tables

import (
	"fmt"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"

	"riskprop/party/ledger/tabular"
)

var (
	partitionFolder = regexp.MustCompile(`([^/=]+)=([^/]*)/`)
	dateFolders     = regexp.MustCompile(`(?i)year=(\d+)/\w*month=(\d+)/\w*day=(\d+)/`)
)

// partitions parses the Hive-style key=value folders in path. Consecutive year, month and day
// folders also produce a partition_date key.
func partitions(path string) (keys, values []string) {
	path = filepath.ToSlash(filepath.Dir(path)) + "/"
	if date := dateFolders.FindStringSubmatch(path); date != nil {
		path += fmt.Sprintf("partition_date=%s-%02s-%02s/", date[1], date[2], date[3])
	}
	for _, folder := range partitionFolder.FindAllStringSubmatch(path, -1) {
		keys, values = append(keys, unescape(folder[1])), append(values, unescape(folder[2]))
	}
	return keys, values
}

// unescape decodes a percent-encoded partition key or value. Null markers become "".
func unescape(text string) string {
	if text == "__HIVE_DEFAULT_PARTITION__" || text == "NULL" {
		return ""
	}
	if plain, err := url.PathUnescape(text); err == nil {
		return plain
	}
	return text
}

// withColumns returns a copy of o whose header detection treats keys as additional columns.
func (o Options) withColumns(keys []string) Options {
	isHeader, headerless := o.IsHeader, o.Headerless
	if keys == nil || isHeader == nil || headerless == nil {
		return o
	}
	o.IsHeader = func(row []string) bool { return isHeader(slices.Concat(row, keys)) }
	o.Headerless = func(row []string) bool { return headerless(slices.Concat(row, keys)) }
	if isHeader(keys) { // the keys alone pass as a header, so the test above would accept every row
		o.IsHeader, o.Headerless = nil, tabular.LooksLikeData
	}
	return o
}
