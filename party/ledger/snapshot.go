package ledger

import (
	"encoding/binary"
	"math"
	"slices"

	"riskprop/crypto/fixed"
	"riskprop/party/internal/snapshot"
	"riskprop/party/ledger/warning"
	"riskprop/party/parallel"
)

// Snapshot writes l to c or, if c is reading, restores l from it. f gives the ledger's source
// files, which may have moved since the snapshot was written. For writing, l must be compact and
// have been read with [Rules.Itemize]. For restoring, l must be zero except for l.Rules, and the
// payments are restored only if Itemize is set.
func (l *Ledger) Snapshot(c *snapshot.Codec, f Files) {
	// Store the digest to avoid recomputing it on each load; hashing cannot be parallelized.
	if c.Reading() {
		digest := &cachedDigest{owner: l}
		digest.once.Do(func() { c.Values(&digest.value) })
		l.graph = &graph{digest: digest}
		l.Payments = new(Payments)
	} else {
		c.Values(new(l.Digest()))
	}
	p, names := l.Payments, f.names()
	c.Values(&names, &l.Bank, &l.Counts, &l.Findings, &l.idWarnings, &l.isolation, &l.months,
		&p.Warnings, &p.Kinds, &p.Currency)
	snapshot.Strings(c, &l.Accounts, func(a *Account) *string { return &a.ID })
	snapshot.Records(c, &l.Accounts, encodeScores, decodeScores)
	l.graph.snapshot(c)
	if l.Rules.Itemize {
		snapshot.Records(c, &p.List, encodePayment, decodePayment)
		snapshot.Records(c, &p.In, encodeAmount, decodeAmount)
		snapshot.Records(c, &p.Out, encodeAmount, decodeAmount)
	}
	if c.Reading() {
		l.restore(f, names)
	}
}

// restore fills in the derived fields of a decoded ledger. formerNames are the file names recorded
// in the snapshot.
func (l *Ledger) restore(f Files, formerNames []string) {
	p := l.Payments
	renameFiles(formerNames, f.names(), l.Findings, l.idWarnings, p.Warnings)
	l.datedFile, _ = f.Transactions.Open()
	own := l.Findings[:len(l.Findings)-len(p.Warnings)] // those of the payments come last
	l.Findings = nil
	l.warn(own...)
	if !l.Rules.Itemize {
		l.Payments = nil
		l.graph.dropUnused(uint32(len(l.Accounts)))
		return
	}
	p.Ledger = new(*l)
	p.Ledger.graph, p.Ledger.Payments = nil, nil
	l.warn(p.Warnings...)
	p.Endpoints = make([]Endpoint, l.Endpoints())
	parallel.Each(len(p.Endpoints), stride, func(i int) { p.Endpoints[i] = l.endpoint(uint32(i)) })
}

// dropUnused removes the endpoints in g.others that no edge or margin entry refers to, and
// renumbers the rest. It keeps the zero Endpoint, whose number is passed as the argument.
func (g *graph) dropUnused(nobody uint32) {
	numbers := append(identity(int(nobody)+1), make([]uint32, len(g.others.offsets)-2)...)
	for _, pair := range g.pairs {
		numbers[pair[0]], numbers[pair[1]] = pair[0], pair[1]
	}
	kept := []Endpoint{{}}
	for old := nobody + 1; int(old) < len(numbers); old++ {
		if numbers[old] != 0 {
			numbers[old] = nobody + uint32(len(kept))
			kept = append(kept, g.others.at(int(old-nobody)))
		}
	}
	g.others = newDirectory(kept)
	parallel.Each(len(g.pairs), stride, func(i int) {
		g.pairs[i] = [2]uint32{numbers[g.pairs[i][0]], numbers[g.pairs[i][1]]}
	})
}

func (f Files) names() (names []string) {
	for _, file := range []Input{f.Accounts, f.Transactions, f.Margin} {
		if file != nil {
			name, _ := file.Open()
			names = append(names, name)
		}
	}
	return names
}

// renameFiles makes the warnings that cite the file from[k] cite to[k].
func renameFiles(from, to []string, lists ...warning.List) {
	for _, list := range lists {
		for i, w := range list {
			if k := slices.Index(from, w.File); k >= 0 {
				list[i].File = to[k]
			}
		}
	}
}

func (g *graph) snapshot(c *snapshot.Codec) {
	little := binary.LittleEndian
	c.Values(&g.edges, &g.others.banks, &g.others.ends)
	c.Text(&g.others.ids)
	snapshot.Records(c, &g.others.offsets,
		func(b []byte, offset *int) []byte { return little.AppendUint64(b, uint64(*offset)) },
		func(b []byte, offset *int) { *offset = int(little.Uint64(b)) })
	snapshot.Records(c, &g.pairs,
		func(b []byte, p *[2]uint32) []byte { return little.AppendUint32(little.AppendUint32(b, p[0]), p[1]) },
		func(b []byte, p *[2]uint32) { *p = [2]uint32{little.Uint32(b), little.Uint32(b[4:])} })
	snapshot.Numbers(c, &g.amounts)
	snapshot.Records(c, &g.large, encodeAmount, decodeAmount)
	snapshot.Numbers(c, &g.periods)
	snapshot.Numbers(c, &g.leftOut)
}

func appendFloat(b []byte, x float64) []byte {
	return binary.LittleEndian.AppendUint64(b, math.Float64bits(x))
}

func floatAt(b []byte) float64 { return math.Float64frombits(binary.LittleEndian.Uint64(b)) }

func encodeScores(b []byte, a *Account) []byte {
	return appendFloat(appendFloat(appendFloat(b, a.Score), a.Private), a.sent)
}

func decodeScores(b []byte, a *Account) {
	*a = Account{a.ID, floatAt(b), floatAt(b[8:]), floatAt(b[16:])}
}

func encodeAmount(b []byte, a *fixed.Amount) []byte {
	units := a.Bytes()
	return append(b, units[:]...)
}

func decodeAmount(b []byte, a *fixed.Amount) { *a = fixed.FromBytes([16]byte(b)) }

func encodePayment(b []byte, p *Payment) []byte {
	little := binary.LittleEndian
	b = little.AppendUint32(b, p.From)
	b = little.AppendUint32(b, p.To)
	b = little.AppendUint32(b, p.Count)
	b = little.AppendUint32(b, uint32(p.Date))
	b = little.AppendUint16(b, p.Period)
	b = little.AppendUint16(b, p.Kind)
	return appendFloat(appendFloat(b, p.Day), p.Amount)
}

func decodePayment(b []byte, p *Payment) {
	little := binary.LittleEndian
	*p = Payment{little.Uint32(b), little.Uint32(b[4:]), little.Uint32(b[8:]), Date(little.Uint32(b[12:])),
		little.Uint16(b[16:]), little.Uint16(b[18:]), floatAt(b[20:]), floatAt(b[28:])}
}
