// Package page makes reports as HTML pages to be filed and printed. Each is one file, which loads
// nothing and needs no script to be read.
package page

import (
	"bytes"
	_ "embed"
	"html/template"
	"slices"
	"strings"
	"unicode"
)

//go:embed page.css
var style string

// Render fills in a template. The functions style, with the rules that all pages share, and groups
// are there. Text from outside is escaped by the template; unprintable characters, which could turn
// the text around them, are replaced. It panics if the template does not fit the data.
func Render(text string, funcs template.FuncMap, data any) []byte {
	shared := template.FuncMap{"style": func() template.CSS { return template.CSS(style) }, "groups": groups}
	page := template.Must(template.New("page").Funcs(shared).Funcs(funcs).Parse(text))
	var b bytes.Buffer
	if err := page.Execute(&b, data); err != nil {
		panic("page: " + err.Error())
	}
	return bytes.Map(func(c rune) rune {
		if c == '\n' || unicode.IsPrint(c) {
			return c
		}
		return unicode.ReplacementChar
	}, b.Bytes())
}

// groups cuts a digest into groups of four digits, which can be read aloud. A fingerprint has
// hyphens for that.
func groups(digest string) []string {
	if strings.Contains(digest, "-") {
		return []string{digest}
	}
	var list []string
	for group := range slices.Chunk([]byte(digest), 4) {
		list = append(list, string(group))
	}
	return list
}
