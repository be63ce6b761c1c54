package exampledata

// The kinds of payments.
const (
	wages     = "wages"
	pension   = "pension"
	rent      = "rent"
	purchase  = "purchase"
	invoice   = "invoice"
	drawings  = "drawings" // paid by a firm to its owner
	savings   = "savings"
	exchanges = "exchange"
	private   = "transfer" // person-to-person payment
)

// addOrdinaryPayments generates the legitimate activity, including that of launderers who are also
// ordinary customers.
func (g *economy) addOrdinaryPayments() {
	for i, person := range g.people {
		switch live := g.stable.IntN(100); {
		case live < g.Employed:
			g.pay(wages, 21+g.stable.IntN(5), g.firm(g.stable), person, g.Wage.cents(g.stable.Rand))
		case live < g.Employed+g.Pensions:
			g.pay(pension, 22, g.stable.pick(g.offices), person, g.Pension.cents(g.stable.Rand))
		}
		g.addHousehold(person)
		for range g.Purchases.draw(g.stable.Rand) {
			g.pay(purchase, g.IntN(days), person, g.firm(g.rng), g.Purchase.cents(g.Rand))
		}
		// Gifts are exchanged between nearby entries of g.people, so that friends have friends in
		// common.
		for range g.Gifts.draw(g.stable.Rand) {
			from, to := person, g.people[(i+1+g.stable.IntN(20))%len(g.people)]
			if g.chance(50) {
				from, to = to, from
			}
			g.pay(private, g.IntN(days), from, to, g.Gift.cents(g.Rand))
		}
	}
	for i, account := range g.savings {
		owner := g.people[i%len(g.people)]
		g.pay(savings, g.IntN(days), owner, account, g.Saved.cents(g.Rand))
		if g.chance(30) {
			g.pay(savings, g.IntN(days), account, owner, g.Saved.cents(g.Rand))
		}
	}
	g.trade()
}

// addHousehold generates person's rent, payments to and from an exchange, and cash deposits.
func (g *economy) addHousehold(person int) {
	if g.stable.chance(g.Tenants) {
		landlord := g.firm(g.stable)
		if g.stable.chance(30) {
			landlord = g.stable.pick(g.people)
		}
		g.pay(rent, g.stable.IntN(5), person, landlord, g.Rent.cents(g.stable.Rand))
	}
	if g.stable.chance(g.Traders) {
		hub := g.stable.pick(g.hubs)
		g.pay(exchanges, g.IntN(days), person, hub, g.Traded.cents(g.Rand))
		if g.chance(40) {
			g.pay(exchanges, g.IntN(days), hub, person, g.Traded.cents(g.Rand))
		}
	}
	if g.stable.chance(g.CashPeople) {
		g.deposit(g.IntN(days), person, g.Cash.cents(g.Rand))
	}
}

// trade generates the firms' invoices, payments to owners and cash deposits.
func (g *economy) trade() {
	sales := make(map[int]int)
	for _, p := range g.payments {
		if p.kind == purchase {
			sales[p.to] += p.cents
		}
	}
	for _, firm := range g.firms {
		for range g.Invoices.draw(g.stable.Rand) {
			g.pay(invoice, g.IntN(days), firm, g.firm(g.stable), g.Invoice.cents(g.Rand))
		}
		g.pay(drawings, g.IntN(days), firm, g.stable.pick(g.people), g.Drawing.cents(g.Rand))
		percent := g.stable.IntN(10) // cash takings as a percentage of card sales
		if g.stable.chance(g.CashFirms) {
			percent = 50 + g.stable.IntN(g.Takings-49)
		}
		for week := range days / 7 {
			g.deposit(7*week+g.IntN(7), firm, sales[firm]*percent/100/(days/7))
		}
	}
}
