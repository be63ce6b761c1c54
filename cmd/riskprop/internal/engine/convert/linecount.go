package convert

import (
	"fmt"
	"sort"
)

// lineCount numbers lines through all files, so that one number gives the place of a row.
type lineCount struct {
	files []countedFile
	last  int // the latest line
}

type countedFile struct {
	name   string
	before int // the lines of earlier files
}

// of returns the number of the current row.
func (c *lineCount) of(row *cursor) int {
	if c.files == nil || c.files[len(c.files)-1].name != row.Name {
		c.files = append(c.files, countedFile{row.Name, c.last})
	}
	c.last = c.files[len(c.files)-1].before + row.Line
	return c.last
}

// place returns the file and line with a number.
func (c *lineCount) place(line int) string {
	file := c.files[sort.Search(len(c.files), func(i int) bool { return c.files[i].before >= line })-1]
	return fmt.Sprintf("%s:%d", file.name, line-file.before)
}
