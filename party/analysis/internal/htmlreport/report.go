// Package htmlreport renders the report for investigators and edits the notices in stored reports.
//
// The templates are report.html (the page), case.html (one case), earned.html (the benefit of joint
// runs) and decisions.html (recording outcomes). graph.go draws the money flow of a case. The
// template data are built in party/analysis/report.go, since they use that package's exported
// types.
package htmlreport

import (
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"html/template"
	"maps"
	"strings"

	"riskprop/party/human"
	"riskprop/party/internal/page"
)

var (
	//go:embed report.html
	reportText string
	//go:embed case.html
	caseText string
	//go:embed earned.html
	earnedText string
	//go:embed report.css
	reportStyle string
	//go:embed report.js
	reportScript string
	//go:embed decisions.html
	decisionsText string
	//go:embed decisions.js
	decisionsScript string
)

// First returns the first few ids, which the report lists individually.
func First(ids []string) []string { return ids[:human.Listed(len(ids), 6)] }

// Render executes the report's templates with data and returns the HTML. queries supplies the
// template functions that depend on the result of the run.
func Render(data any, queries template.FuncMap) []byte {
	// The CDATA markers keep the page well-formed XML. The content security policy has the
	// script's hash, so the browser runs no other script.
	script := "/*<![CDATA[*/\n" + strings.ReplaceAll(reportScript+decisionsScript, "\r", "") + "/*]]>*/"
	hash := sha256.Sum256([]byte(script))
	funcs := template.FuncMap{
		"css":    func() template.CSS { return template.CSS(reportStyle) },
		"script": func() template.JS { return template.JS(script) },
		"hash":   func() string { return base64.StdEncoding.EncodeToString(hash[:]) },
		"sum":    func(a, b int) int { return a + b },
		"less":   func(a, b int) int { return a - b },
		"first":  First,

		"superseded": supersededBanner, "whole": human.Integer,
		"money": human.Money, "roughly": human.Roughly, "percent": human.WholePercent, "share": human.Percent,
		"list": human.List, "count": human.LargeCount, "capitalize": human.Capitalize, "join": strings.Join,
	}
	maps.Copy(funcs, queries)
	return page.Render(earnedText+decisionsText+reportText+caseText, funcs, data)
}
