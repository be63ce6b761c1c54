package analysis

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"slices"

	"riskprop/party/analysis/internal/cases"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// nodeFields returns m's cases.csv fields with "id" renamed to "label", which graph tools display.
func (m Member) nodeFields() []field {
	fields := m.fields()
	fields[slices.IndexFunc(fields, func(f field) bool { return f.name == "id" })].name = "label"
	return fields
}

// graphML returns cases.graphml. Each row of cases.csv becomes its own node, so cases share no
// nodes. Edges represent payments, with own funds as self-loops. See
// https://graphml.graphdrawing.org for the format.
func (r renderer) graphML() []byte {
	all := r.Cases()
	before := make([]int, len(all)+1) // before[i] is the number of nodes preceding case i
	for i, c := range all {
		before[i+1] = before[i] + len(c.Alerts) + len(c.Counterparties)
	}
	nodes, edges := make([][]byte, len(all)), make([][]byte, len(all))
	parallel.For(len(all), func(i int) { nodes[i], edges[i] = r.component(&all[i], before[i]) })

	head := []byte(xml.Header + `<graphml xmlns="http://graphml.graphdrawing.org/xmlns">`)
	head = appendKeys(head, "node", Member{}.nodeFields())
	head = appendKeys(head, "edge", flowFields(0, cases.Flow{}))
	head = append(head, "\n <graph edgedefault=\"directed\">"...)
	tail := "</graph>\n</graphml>\n"
	if len(all) > 0 {
		tail = "\n " + tail
	}
	return bytes.Join(slices.Concat([][]byte{head}, nodes, edges, [][]byte{[]byte(tail)}), nil)
}

// appendKeys appends a GraphML key declaration for each field. domain is "node" or "edge".
func appendKeys(text []byte, domain string, fields []field) []byte {
	const key = "\n " + `<key id="%[1]s-%[2]s" for="%[1]s" attr.name="%[2]s" attr.type="%[3]s"></key>`
	for _, f := range fields {
		text = fmt.Appendf(text, key, domain, f.name, f.kind)
	}
	return text
}

// component returns c's GraphML nodes and edges, numbering the nodes from before+1.
func (r renderer) component(c *Case, before int) (nodes, edges []byte) {
	var out bytes.Buffer
	numbers := make(map[ledger.Endpoint]int)
	for i, m := range r.Members(c) {
		numbers[ledger.Endpoint{Bank: m.Bank, ID: m.ID}] = before + i + 1
		writeElement(&out, "node", fmt.Sprintf(`id="n%d"`, before+i+1), m.nodeFields())
	}
	split := out.Len()
	for _, f := range c.Money.Flows {
		if from, to := numbers[f.From], numbers[f.To]; from > 0 && to > 0 {
			writeElement(&out, "edge", fmt.Sprintf(`source="n%d" target="n%d"`, from, to), flowFields(c.Number, f))
		}
	}
	return out.Bytes()[:split], out.Bytes()[split:]
}

// writeElement writes a node or an edge, without its empty fields.
func writeElement(out *bytes.Buffer, domain, attributes string, fields []field) {
	fmt.Fprintf(out, "\n  <%s %s>", domain, attributes)
	for _, f := range fields {
		if f.value != "" {
			out.WriteString("\n   <data key=\"" + domain + "-" + f.name + `">`)
			xml.EscapeText(out, []byte(f.value)) // writing to a bytes.Buffer never fails
			out.WriteString("</data>")
		}
	}
	fmt.Fprintf(out, "\n  </%s>", domain)
}
