package convert

import (
	"fmt"
	"sort"
)

// lineCount numbers lines consecutively across files, so that one global number identifies both
// file and line.
type lineCount struct {
	files []countedFile
	last  int // most recent global line number
}

type countedFile struct {
	name   string
	before int // offset added to this file's line numbers
}

// of returns the global line number of the current row.
func (c *lineCount) of(row *cursor) int {
	if c.files == nil || c.files[len(c.files)-1].name != row.Name {
		c.files = append(c.files, countedFile{row.Name, c.last})
	}
	c.last = c.files[len(c.files)-1].before + row.Line
	return c.last
}

// file returns the file that contains a global line number.
func (c *lineCount) file(line int) countedFile {
	return c.files[sort.Search(len(c.files), func(i int) bool { return c.files[i].before >= line })-1]
}

// place converts a global line number to "file:line".
func (c *lineCount) place(line int) string {
	file := c.file(line)
	return fmt.Sprintf("%s:%d", file.name, line-file.before)
}
