package htmlreport

import (
	"bytes"
	"fmt"
	"html"
	"html/template"
	"slices"

	"riskprop/party/human"

	markup "golang.org/x/net/html"
)

// HTML ids of the two notices above the report's heading. The notices are edited in the stored
// HTML, because the data needed to render the report again may be gone. Reports from released
// versions use the same ids.
const (
	supersededID  = "superseded"
	localReasonID = "reason"
)

// supersededBanner returns an HTML notice that the given session supersedes the report, or "" if
// the session name is empty.
func supersededBanner(by string) template.HTML {
	if by == "" {
		return ""
	}
	const banner = `<p id="%s" class="warning" style="margin-bottom: 1rem; font-size: 1.15rem">` +
		`<strong>This report is superseded.</strong> The month was run again: use the report from session %s.</p>`
	return template.HTML(fmt.Sprintf("\n"+banner, supersededID, html.EscapeString(human.Printable(by))))
}

// SetSuperseded returns page with a banner saying that the given session supersedes the report. An
// empty session name removes the banner.
func SetSuperseded(page []byte, by string) []byte {
	if banner, found := findElement(page, "p", supersededID); found {
		before := bytes.TrimSuffix(page[:banner.startTag.from], []byte("\n"))
		page = slices.Concat(before, page[banner.endTag.to:])
	}
	main, found := findStartTag(page, "main", "")
	if !found || by == "" {
		return page
	}
	return slices.Concat(page[:main.to], []byte(supersededBanner(by)), page[main.to:])
}

// SetLocalReason returns a copy of page, the HTML of a local report, with a new reason why there is
// no joint result. It returns nil, false if page has no reason to replace.
func SetLocalReason(page []byte, reason string) ([]byte, bool) {
	old, found := findElement(page, "span", localReasonID)
	if !found {
		return nil, false
	}
	return slices.Concat(page[:old.startTag.to], []byte(html.EscapeString(reason)), page[old.endTag.from:]), true
}

// extent is a range of bytes in a page. Editing by offset leaves all other bytes as they are,
// whereas serializing a parsed tree would not.
type extent struct{ from, to int }

type element struct{ startTag, endTag extent }

// findStartTag returns the first start tag with the given name and id. An empty id matches any.
func findStartTag(page []byte, name, id string) (extent, bool) {
	return findToken(page, 0, func(t markup.Token) bool {
		return t.Type == markup.StartTagToken && t.Data == name &&
			(id == "" || slices.Contains(t.Attr, markup.Attribute{Key: "id", Val: id}))
	})
}

// findElement locates an element's start and end tags. Nested elements of the same name are not
// supported.
func findElement(page []byte, name, id string) (element, bool) {
	start, found := findStartTag(page, name, id)
	if !found {
		return element{}, false
	}
	end, found := findToken(page, start.to, func(t markup.Token) bool {
		return t.Type == markup.EndTagToken && t.Data == name
	})
	return element{start, end}, found
}

// findToken returns the first matching token from offset onwards. It stops at the <h1> heading,
// since the notices precede it and megabytes of cases may follow.
func findToken(page []byte, offset int, matches func(markup.Token) bool) (extent, bool) {
	tokens := markup.NewTokenizer(bytes.NewReader(page[offset:]))
	for tokens.Next() != markup.ErrorToken {
		at := extent{offset, offset + len(tokens.Raw())}
		switch t := tokens.Token(); {
		case matches(t):
			return at, true
		case t.Type == markup.StartTagToken && t.Data == "h1":
			return extent{}, false
		}
		offset = at.to
	}
	return extent{}, false
}
