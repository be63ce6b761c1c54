// Package page renders HTML reports for archiving and printing. Each is a self-contained file that
// is readable without JavaScript.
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

// Render parses text as an HTML template and executes it with data. It escapes untrusted strings
// and replaces unprintable characters, which could reverse the text direction. It panics if the
// template fails to parse or execute.
//
// Besides funcs, templates can call "style" for the shared CSS, "groups" to split a digest, and
// "each" to render a named template concurrently for every element of a list and return the
// results.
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

// groups splits digest into groups of four digits for reading aloud. Fingerprints are already
// hyphenated and are returned whole.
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
