package analysis

import (
	"fmt"
	"slices"
	"strings"

	"riskprop/party/human"
	"riskprop/party/internal/behaviour"
	"riskprop/party/ledger"
)

// factKind is a sentence template for one statistic of an account's payments; see [figures].
type factKind struct {
	behaviour string
	topic     string // at most one fact per topic is stated for an account
	unit      string // a noun, "%", or empty for an amount
	text      string // template with the placeholders FIGURE and INCOME
}

// factKinds lists the facts that an investigator can cite in a filing, most informative first. A
// fact is stated only if its value is high. Low values, such as few or small payments, may affect a
// model's score but prove nothing.
var factKinds = []factKind{
	{behaviour.Quick, "passage", "%", "passed on FIGURE of INCOME within two days"},
	{behaviour.Passed, "passage", "%", "passed on FIGURE of INCOME within seven days"},
	{quickPeriod, "passage", "%", "passed on FIGURE of INCOME within the same period"},
	{behaviour.OwnFunds, "funds", "", "deposited FIGURE of own funds, such as cash"},
	{withdrawals, "cash", "", "withdrew FIGURE in cash"},
	{behaviour.In + behaviour.Counterparties, "payers", "account", "was paid by FIGURE"},
	{behaviour.Out + behaviour.Counterparties, "payees", "account", "paid FIGURE"},
	{behaviour.In + behaviour.AmountMax, "in", "", "received a payment of FIGURE"},
	{behaviour.Out + behaviour.AmountMax, "out", "", "made a payment of FIGURE"},
	{behaviour.In + behaviour.OneOff, "payers", "one-off payer", "had FIGURE"},
	{behaviour.Out + behaviour.OneOff, "payees", "one-off payee", "had FIGURE"},
	{behaviour.In + behaviour.Sum, "in", "", "received FIGURE in total"},
	{behaviour.Out + behaviour.Sum, "out", "", "paid FIGURE in total"},
	{behaviour.In + behaviour.MostRepeats, "payers", "payment", "received FIGURE from one payer"},
	{behaviour.Out + behaviour.MostRepeats, "payees", "payment", "made FIGURE to one payee"},
	{behaviour.In + behaviour.Payments, "payers", "payment", "received FIGURE"},
	{behaviour.Out + behaviour.Payments, "payees", "payment", "made FIGURE"},
	{behaviour.Mutual, "both ways", "account", "both paid and was paid by FIGURE"},
}

// isPlainAmount reports whether k merely states an amount received or paid.
func (k factKind) isPlainAmount() bool { return k.topic == "in" || k.topic == "out" }

// fact is a statement about an account's payments or initial score.
type fact struct {
	factKind
	claim    string // phrase without a subject, used in headings
	lead     string // optional text that introduces claim in a heading
	sentence string
	example  string           // optional second sentence, which cites payments
	rows     []ledger.Payment // payments cited in the sentence
	others   endpoints        // counterparties whose payments the fact totals, if any
	reported bool             // whether the accounts in others are reported customers
	strong   bool             // the fact involves much of the account's money, or an unusually high count
	weighed  bool             // whether this behaviour raised the model's score
}

const (
	notableRatio = 1.25 // minimum ratio at which two shares or sums are considered different
	rareShare    = 0.1  // a figure is unusual if at most this fraction of accounts reach it
)

// thresholds returns the lowest value at which a fact is stated, and the lowest at which it is
// marked strong. typical is the median value at this bank.
func (k factKind) thresholds(typical, income, turnover float64) (least, strong float64) {
	switch k.unit {
	case "%":
		return max(notableRatio*typical, 0.25, significant*turnover/income), max(0.5, 0.25*turnover/income)
	case "":
		return max(2*typical, significant*turnover), max(5*typical, 0.25*turnover)
	case "payment":
		return max(2*typical, 10), max(3*typical, 10)
	}
	return max(2*typical, 3), max(3*typical, 5)
}

// behaviourFacts returns facts about a's payment statistics. To be included, a statistic must be
// high, and must either be rare or have raised the model's score. The facts follow the order of
// [factKinds], except that the more striking of the payer and payee counts comes first.
func (x explainer) behaviourFacts(a Account, account uint32) (list []fact) {
	figures := x.book().figures(account, make(figures))
	causes, _ := x.causes() // Report.Warnings reports the error
	isRare := func(name string) bool {
		all := x.distributions()[name]
		below, _ := slices.BinarySearch(all, figures[name].value)
		return float64(len(all)-below) <= rareShare*float64(len(all))
	}
	// stated is the largest amount mentioned so far. fanIn is the number of payers, divided by the
	// number needed for a strong fact.
	var stated, fanIn float64
	for _, k := range factKinds {
		f, all := figures[k.behaviour], x.distributions()[k.behaviour]
		if all == nil || f.value == 0 {
			continue
		}
		typical := all[(len(all)-1)/2]
		least, strong := k.thresholds(typical, a.In.Float(), a.Turnover())
		weighed := slices.Contains(causes[a.ID], cause{strings.TrimSuffix(k.behaviour, "_period"), behaviour.High})
		// Money from a widely used account is probably wages, which people often spend quickly.
		wages := k.unit == "%" && x.book().widelyUsed(f.rows[0].From)
		isStrong := f.value >= strong && !wages
		unusual := isRare(k.behaviour) || (k.unit == "%" && isStrong && isRare(behaviour.In+behaviour.Sum))
		knownTotal := k.isPlainAmount() && f.rows == nil && f.value <= notableRatio*stated
		if f.value < least || (!weighed && !unusual) || knownTotal {
			continue
		}
		at := len(list)
		switch {
		case k.unit == "%":
			stated = a.In.Float()
		case k.unit == "":
			stated = max(stated, f.value)
		case k.behaviour == behaviour.In+behaviour.Counterparties:
			fanIn = f.value / strong
		case k.behaviour == behaviour.Out+behaviour.Counterparties && fanIn > 0 && f.value/strong > fanIn:
			at--
		}
		value, _ := k.format(f.value)
		_, usual := k.format(typical)
		claim := strings.NewReplacer("FIGURE", value, "INCOME", human.Roughly(a.In.Float())).Replace(k.text)
		start := "Unusual: it "
		if weighed {
			start = "It "
		}
		sentence := start + claim + " (typical here: " + usual + ")" + x.cite(k, account, f.rows) + "."
		list = slices.Insert(list, at, fact{factKind: k, claim: claim, sentence: sentence,
			example: x.example(k, account, f.rows), rows: f.rows, strong: isStrong, weighed: weighed})
	}
	return list
}

// example returns the sentence that follows a fact about a share of money passed on, with a leading
// space. It returns "" for other facts.
func (x explainer) example(k factKind, account uint32, rows []ledger.Payment) string {
	if k.unit != "%" {
		return ""
	}
	return fmt.Sprintf(" For example, %s came in %s, and %s went out %s.",
		human.Roughly(rows[0].Amount), x.leg(account, rows[0]), human.Roughly(rows[1].Amount), x.leg(account, rows[1]))
}

// cite returns the end of a fact's sentence, which describes the payments in rows as evidence.
func (x explainer) cite(k factKind, account uint32, rows []ledger.Payment) string {
	switch {
	case k.unit == "%": // the fact's example cites them
		return ""
	case k.isPlainAmount() && rows != nil:
		return ", " + x.leg(account, rows[0])
	// Give the number and sizes of cash payments, which may have been split to avoid detection.
	case len(rows) > 2 && !slices.ContainsFunc(rows, x.book().maybeSum):
		least, most := slices.MinFunc(rows, byAmount), slices.MaxFunc(rows, byAmount)
		sizes := strings.Join(slices.Compact([]string{human.Roughly(least.Amount), human.Roughly(most.Amount)}), " to ")
		return x.book().during(rows...) + ", in " + human.LargeCount(len(rows), "payment") + " of " + sizes
	}
	return x.book().during(rows...)
}

// leg describes where a payment came from or went to, and when.
func (x explainer) leg(account uint32, row ledger.Payment) string {
	f, when := x.book().flow(row), x.book().during(row)
	switch {
	case f.OwnFunds():
		return "from own funds" + when
	case f.Withdrawal():
		return "in cash" + when
	case row.To == account:
		return "from " + x.name(f.From) + when
	}
	return "to " + x.name(f.To) + when
}

// name formats e's id, adding the bank for an account held elsewhere.
func (x explainer) name(e ledger.Endpoint) string {
	switch {
	case e.ID == "":
		return "an unnamed account"
	case e.Bank == x.Run.Bank:
		return human.Printable(e.ID)
	}
	return human.Printable(e.ID) + " at " + human.Printable(e.Bank)
}

// format formats x in k's unit. For a count, long includes the noun ("3 payments") and short omits
// it.
func (k factKind) format(x float64) (long, short string) {
	switch k.unit {
	case "":
		return human.Roughly(x), human.Roughly(x)
	case "%":
		return human.WholePercent(x), human.WholePercent(x)
	}
	return human.LargeCount(int(x), k.unit), human.Roughly(x)
}
