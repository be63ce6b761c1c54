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

// partitions returns the keys and values of the key=value folders of a path, as Hive names them.
// Folders for year, month and day also give the key partition_date.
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

// unescape returns the text that a key or value stands for. A null is empty.
func unescape(text string) string {
	if text == "__HIVE_DEFAULT_PARTITION__" || text == "NULL" {
		return ""
	}
	if plain, err := url.PathUnescape(text); err == nil {
		return plain
	}
	return text
}

// withColumns returns options that judge a header as if it also had these columns.
func (o Options) withColumns(keys []string) Options {
	isHeader, headerless := o.IsHeader, o.Headerless
	if keys == nil || isHeader == nil || headerless == nil {
		return o
	}
	o.IsHeader = func(row []string) bool { return isHeader(slices.Concat(row, keys)) }
	o.Headerless = func(row []string) bool { return headerless(slices.Concat(row, keys)) }
	if isHeader(keys) { // they are all the names that are wanted, so any row would pass for the header
		o.IsHeader, o.Headerless = nil, tabular.LooksLikeData
	}
	return o
}
