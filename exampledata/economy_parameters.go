package exampledata

// parameters describe a world. All shares are in percent, all amounts in euros for the four weeks.
//
// They were written down before the first evaluation. Where no source is named, the value is an
// assumption: plausible, and not measured.
type parameters struct {
	// Who has an account. The rest are people.
	Outside  int // accounts at banks that do not take part, in addition to those that do
	Firms    int // about one enterprise for eleven adults in the EU [Eurostat, business demography]
	Savings  int // savings accounts, which only their owners use
	PerHub   int // accounts for each exchange or similar hub
	Employed int // of people, with wages; the others have a pension or benefits, or live on others
	Pensions int // of people
	Tenants  int // of people; 31 % in the EU [Eurostat, ilc_lvho02, 2016]
	Traders  int // of people, who use an exchange; 10 % hold crypto-assets [ECB, Consumer Expectations Survey, 2022]

	Wage, Pension, Rent, Drawing, Purchase, Invoice, Gift, Saved, Traded halves
	Purchases, Gifts, Invoices                                           halves // how many, for each person or firm

	// Cash. 59 % of the payments in shops are in cash, and 42 % of their value [ECB, SPACE 2022].
	// So a firm that takes much cash pays in about as much as it is paid by card.
	CashFirms  int    // of firms, that take much cash
	Takings    int    // what they take in cash at most, in percent of their sales by card
	CashPeople int    // of people, who pay in some
	Cash       halves // what they pay in

	// Laundering. The shapes are those of [AMLworld]: Altman et al., Realistic synthetic financial
	// transactions for anti-money laundering models, 2023 (arXiv 2306.16424).
	Launderers int    // in a thousand accounts
	Ordinary   int    // of launderers, who have an ordinary life as well
	Placed     int    // of schemes, whose cash a bank sees; the money of the others comes from outside
	AsWages    int    // of the launderers' payments, declared as wages
	OneBank    bool   // all accounts of a scheme are at one bank, except for one scheme a bank
	Dirty      halves // money in a scheme

	// Consecutive months.
	Repeats int // of schemes, that run again in the next month
	Dormant int // of accounts, from which launderers without an ordinary life are drawn
}

// halves is a distribution with a long tail: half of all values lie between the first two numbers,
// half of the rest between the second and the third, and so on. The second number is the median.
type halves []int

// base returns the parameters of the world that the others are compared with.
func base() parameters {
	return parameters{
		Outside: 25, Firms: 9, Savings: 12, PerHub: 6000,
		Employed: 58, Pensions: 25, Tenants: 31, Traders: 10,

		Wage:     halves{400, 2200, 3000, 4000, 5500, 9000, 25000},
		Pension:  halves{600, 1400, 1900, 2500, 4000},
		Rent:     halves{300, 750, 1000, 1400, 2500},
		Drawing:  halves{300, 2500, 4500, 9000, 30000, 100000},
		Purchase: halves{2, 30, 70, 160, 500, 2500, 15000},
		Invoice:  halves{30, 700, 2500, 8000, 30000, 200000},
		Gift:     halves{3, 25, 70, 200, 800, 5000, 30000},
		Saved:    halves{20, 200, 500, 1500, 6000, 40000},
		Traded:   halves{20, 150, 500, 2000, 10000, 50000},

		Purchases: halves{0, 4, 8, 14, 24}, // fewer than in life, to keep the data small
		Gifts:     halves{0, 2, 4, 8, 16},
		Invoices:  halves{0, 4, 9, 20, 60, 200},

		CashFirms: 25, Takings: 200, CashPeople: 10,
		Cash: halves{20, 250, 600, 1500, 5000, 20000},

		Launderers: 10, Ordinary: 70, Placed: 70, AsWages: 10,
		Dirty: halves{5000, 25000, 60000, 150000, 500000},

		Repeats: 60, Dormant: 3,
	}
}

// World is a scenario: a named variation of the base. The zero value is the base.
type World struct {
	Name, Text string
	change     func(*parameters)
}

// Worlds returns the base and its variations.
func Worlds() []World {
	return []World{
		{"base", "base, as in the other tables", nil},
		{"one-bank", "launderers stay within one bank", func(p *parameters) { p.OneBank = true }},
		{"no-cash-firms", "no cash-intensive firms", func(p *parameters) { p.CashFirms = 0 }},
		{"cash-firms", "50 % cash-intensive firms, higher takings", func(p *parameters) {
			p.CashFirms, p.Takings = 50, 1000
		}},
		{"little-cash", "people deposit little cash", func(p *parameters) { p.Cash = halves{20, 100, 250, 600} }},
		{"small", "a fifth of the money in each scheme", func(p *parameters) {
			p.Dirty = halves{1000, 5000, 12000, 30000, 100000}
		}},
		{"unseen", "cash seen in 30 % of schemes, not 70 %", func(p *parameters) { p.Placed = 30 }},
		{"rare", "0.2 % launder, not 1 %", func(p *parameters) { p.Launderers = 2 }},
		{"as-wages", "half of illicit payments marked as wages", func(p *parameters) { p.AsWages = 50 }},
	}
}
