// Package page makes reports as HTML pages to be filed and printed. Each is one file, which loads
// nothing and needs no script to be read.
package page

import (
	"bytes"
	_ "embed"
	"html/template"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"riskprop/party/parallel"
)

//go:embed page.css
var style string

// Render fills in a template. Text from outside is escaped by the template; unprintable characters,
// which could turn the text around them, are replaced. It panics if the template does not fit the data.
//
// Three functions are there: style, with the rules that all pages share; groups; and each, which fills
// in a named template for all elements of a list concurrently, and returns the list of the results.
func Render(text string, funcs template.FuncMap, data any) []byte {
	page := template.New("page")
	each := func(name string, list reflect.Value) []template.HTML {
		return parallel.Map(list.Len(), 1, func(i, _ int) template.HTML {
			return template.HTML(execute(page, name, list.Index(i)))
		})
	}
	page.Funcs(template.FuncMap{"style": func() template.CSS { return template.CSS(style) },
		"groups": groups, "each": each})
	template.Must(page.Funcs(funcs).Parse(text))
	return bytes.Map(func(c rune) rune {
		if c == '\n' || unicode.IsPrint(c) {
			return c
		}
		return unicode.ReplacementChar
	}, execute(page, "page", data))
}

func execute(page *template.Template, name string, data any) []byte {
	var b bytes.Buffer
	if err := page.ExecuteTemplate(&b, name, data); err != nil {
		panic("page: " + err.Error())
	}
	return b.Bytes()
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
