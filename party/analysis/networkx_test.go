package analysis

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"

	"riskprop/party/internal/page/pagetest"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
	"riskprop/party/partytest/long"
)

// python is the interpreter for which Debian installs networkx.
const python = "/usr/bin/python3"

// loadGraph is a Python script that reads GraphML from standard input and prints a [loadedGraph] as
// JSON.
const loadGraph = `
import json, sys
import networkx

def typed(data: dict[str, object]) -> dict[str, str]:
    return {name: f"float {v:.4f}" if isinstance(v, float) else f"{type(v).__name__} {v}" for name, v in data.items()}

graph: networkx.DiGraph = networkx.read_graphml(sys.stdin.buffer)
labels: dict[str, str] = dict(graph.nodes(data="label"))
json.dump({
    "Class": type(graph).__name__,
    "Nodes": [typed(data) for _, data in graph.nodes(data=True)],
    "Edges": {f"{labels[a]} → {labels[b]}": typed(data) for a, b, data in graph.edges(data=True)},
    "Components": sorted(sorted({graph.nodes[n]["case"] for n in c}) for c in networkx.weakly_connected_components(graph)),
}, sys.stdout)
`

// attributes maps a node's or edge's attribute names to their Python type and value, as in "int 1".
type attributes = map[string]string

// loadedGraph is cases.graphml as parsed by networkx.
type loadedGraph struct {
	Class      string
	Nodes      []attributes
	Edges      map[string]attributes // keyed by "source label → target label"
	Components [][]int               // case numbers in each connected component
}

func networkx(t *testing.T, r *Report) (g loadedGraph) {
	t.Helper()
	var messages bytes.Buffer
	c := exec.CommandContext(t.Context(), python, "-I", "-X", "utf8", "-c", loadGraph)
	c.Stdin, c.Stderr = bytes.NewReader(r.renderer().graphML()), &messages
	out, err := c.Output()
	// This check also catches an interpreter that is missing or, as on macOS, a stub that always
	// fails.
	if err != nil && exec.Command(python, "-I", "-c", "import networkx").Run() != nil {
		pagetest.Missing(t, "python3-networkx", err)
	}
	if err := cmp.Or(err, json.Unmarshal(out, &g)); err != nil || messages.Len() > 0 {
		t.Fatalf("%v: %s", err, &messages)
	}
	if g.Class != "DiGraph" {
		t.Errorf("the graph is a %s", g.Class)
	}
	return g
}

// caseNodes converts the rows of cases.csv to the nodes that networkx is expected to load.
func caseNodes(t *testing.T, r *Report) (nodes []attributes) {
	t.Helper()
	var text bytes.Buffer
	if err := r.renderer().writeCases(&text); err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(&text).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range rows[1:] {
		node := make(attributes)
		for i, cell := range row {
			switch name := rows[0][i]; {
			case cell == "":
			case name == "id":
				node["label"] = "str " + tabular.Unescape(cell)
			case name == "case" || name == "rank" || name == "previous_rank" || name == "ask_rank":
				node[name] = "int " + cell
			case name == "ask" || name == "local_only":
				node[name] = map[string]string{"true": "bool True", "false": "bool False"}[cell]
			case name == "risk_score" || name == "amount_in" || name == "amount_out":
				x, err := strconv.ParseFloat(cell, 64)
				if err != nil {
					t.Fatal(err)
				}
				node[name] = fmt.Sprintf("float %.4f", x)
			default:
				node[name] = "str " + tabular.Unescape(cell)
			}
		}
		nodes = append(nodes, node)
	}
	return nodes
}

func TestNetworkx(t *testing.T) {
	long.NoRace(t)
	r := fourCases(t)
	g := networkx(t, r)
	if want := caseNodes(t, r); !slices.EqualFunc(g.Nodes, want, maps.Equal) {
		t.Errorf("the nodes are\n%q\nand cases.csv has\n%q", g.Nodes, want)
	}
	if !slices.ContainsFunc(g.Nodes, func(n attributes) bool { return n["bank"] == "str "+markupBank }) {
		t.Errorf("no node at %s: %q", markupBank, g.Nodes)
	}
	if !slices.EqualFunc(g.Components, [][]int{{1}, {2}, {3}, {4}}, slices.Equal) {
		t.Errorf("the components hold the cases %v", g.Components)
	}
	amounts := make(map[string]string)
	for ends, edge := range g.Edges {
		amounts[ends] = strings.TrimPrefix(edge["amount"], "float ")
	}
	if want := map[string]string{
		markupPayer + " → " + ibanID: "60000.5000", markupPayer + " → " + markupID: "24000.0000",
		ibanID + " → " + markupID: "90000.0000", ibanID + " → exit": "45000.0000", markupID + " → exit": "33000.0000",
		"cash → cash": "9500.0000", "cash → shop": "9000.0000", "source → big": "1200000.0000",
		"friend → small": "950.0000", "small → friend": "980.0000",
	}; !maps.Equal(amounts, want) {
		t.Errorf("the edges are\n%q, want\n%q", amounts, want)
	}
	want := attributes{"case": "int 1", "amount": "float 60000.5000", "count": "int 2",
		"first": "str 2026-11-02", "last": "str 2026-11-04", "kinds": "str " + markupKind}
	if got := g.Edges[markupPayer+" → "+ibanID]; !maps.Equal(got, want) {
		t.Errorf("an edge is %q, want %q", got, want)
	}
}

func TestNetworkxWithoutCases(t *testing.T) {
	long.NoRace(t)
	r := Draft(newResult(Run{Delta: []float64{0.5}, Periods: 1}, read(t, ledger.Rules{}, "", ""), nil))
	if g := networkx(t, r); len(g.Nodes)+len(g.Edges)+len(g.Components) > 0 {
		t.Errorf("%+v", g)
	}
}
