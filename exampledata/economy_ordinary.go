package exampledata

// The kinds of payments.
const (
	wages     = "wages"
	pension   = "pension"
	rent      = "rent"
	purchase  = "purchase"
	invoice   = "invoice"
	drawings  = "drawings" // of owners, from their firms
	savings   = "savings"
	exchanges = "exchange"
	private   = "transfer" // between people
)

// ordinary adds what honest accounts do, and launderers with an ordinary life as well.
func (g *economy) ordinary() {
	for i, person := range g.people {
		switch live := g.lasting.IntN(100); {
		case live < g.Employed:
			g.pay(wages, 21+g.lasting.IntN(5), g.firm(g.lasting), person, g.Wage.cents(g.lasting.Rand))
		case live < g.Employed+g.Pensions:
			g.pay(pension, 22, g.lasting.pick(g.offices), person, g.Pension.cents(g.lasting.Rand))
		}
		g.house(person)
		for range g.Purchases.draw(g.lasting.Rand) {
			g.pay(purchase, g.IntN(days), person, g.firm(g.dice), g.Purchase.cents(g.Rand))
		}
		// Gifts go to people who are near in the list, so that friends have common friends.
		for range g.Gifts.draw(g.lasting.Rand) {
			from, to := person, g.people[(i+1+g.lasting.IntN(20))%len(g.people)]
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

// house adds the rent, what a person pays to an exchange and gets from it, and cash.
func (g *economy) house(person int) {
	if g.lasting.chance(g.Tenants) {
		landlord := g.firm(g.lasting)
		if g.lasting.chance(30) {
			landlord = g.lasting.pick(g.people)
		}
		g.pay(rent, g.lasting.IntN(5), person, landlord, g.Rent.cents(g.lasting.Rand))
	}
	if g.lasting.chance(g.Traders) {
		hub := g.lasting.pick(g.hubs)
		g.pay(exchanges, g.IntN(days), person, hub, g.Traded.cents(g.Rand))
		if g.chance(40) {
			g.pay(exchanges, g.IntN(days), hub, person, g.Traded.cents(g.Rand))
		}
	}
	if g.lasting.chance(g.CashPeople) {
		g.deposit(g.IntN(days), person, g.Cash.cents(g.Rand))
	}
}

// trade adds what firms pay one another and their owners, and the cash that they take.
func (g *economy) trade() {
	sales := make(map[int]int)
	for _, p := range g.payments {
		if p.kind == purchase {
			sales[p.to] += p.cents
		}
	}
	for _, firm := range g.firms {
		for range g.Invoices.draw(g.lasting.Rand) {
			g.pay(invoice, g.IntN(days), firm, g.firm(g.lasting), g.Invoice.cents(g.Rand))
		}
		g.pay(drawings, g.IntN(days), firm, g.lasting.pick(g.people), g.Drawing.cents(g.Rand))
		percent := g.lasting.IntN(10) // of the sales by card
		if g.lasting.chance(g.CashFirms) {
			percent = 50 + g.lasting.IntN(g.Takings-49)
		}
		for week := range days / 7 {
			g.deposit(7*week+g.IntN(7), firm, sales[firm]*percent/100/(days/7))
		}
	}
}
