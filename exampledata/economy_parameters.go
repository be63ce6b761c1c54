package exampledata

// parameters configures the simulated economy. Amounts are in euros, over four weeks.
//
// The values were chosen before any detection method was evaluated on the data. Values without a
// cited source are plausible assumptions, not measurements.
type parameters struct {
	// Population. Accounts with no other role belong to people.
	Outside  int // extra accounts at non-participating banks, per 100 at participating ones
	Firms    int // % of accounts held by firms; about 1 per 11 EU adults [Eurostat, business demography]
	Savings  int // % of accounts that are personal savings accounts
	PerHub   int // one hub, such as a crypto exchange, is created for every PerHub accounts
	Employed int // % of people who earn wages
	Pensions int // % of people on a pension or benefits; people with neither these nor wages are dependants
	Tenants  int // % of people who pay rent; 31 % in the EU [Eurostat, ilc_lvho02, 2016]
	// Traders is the percentage of people who use an exchange; 10 % hold crypto-assets [ECB,
	// Consumer Expectations Survey, 2022].
	Traders int

	Wage, Pension, Rent, Drawing, Purchase, Invoice, Gift, Saved, Traded longTail
	Purchases, Gifts, Invoices                                           longTail // payment counts per person or firm

	// Cash makes up 59 % of shop payments and 42 % of their value [ECB, SPACE 2022], so a
	// cash-intensive firm deposits about as much as it receives by card.
	CashFirms  int      // % of firms that are cash-intensive
	Takings    int      // maximum cash takings of a cash-intensive firm, in % of its card sales
	CashPeople int      // % of people who deposit cash
	Cash       longTail // amount of a person's cash deposit

	// Laundering. The scheme topologies come from [AMLworld]: Altman et al., Realistic synthetic
	// financial transactions for anti-money laundering models, 2023 (arXiv 2306.16424).
	Launderers int      // launderers per 1000 accounts
	Ordinary   int      // % of launderers who also make ordinary payments
	Placed     int      // % of schemes funded with cash; the rest are funded from non-participating banks
	AsWages    int      // % of payments between launderers that are declared as wages
	OneBank    bool     // keep each scheme within one bank, unless that bank runs out of eligible accounts
	Dirty      longTail // amount laundered per scheme

	// Parameters for multi-month series.
	Repeats int // % of schemes that run again in the next month
	Dormant int // % of accounts kept idle, as a pool for launderers with no ordinary payments
}

// longTail is a long-tailed distribution given by bucket boundaries. Half of all values lie between
// the first two elements, half of the rest between the second and third, and so on. The second
// element is the median.
type longTail []int

// base returns the parameters of the base scenario.
func base() parameters {
	return parameters{
		Outside: 25, Firms: 9, Savings: 12, PerHub: 6000,
		Employed: 58, Pensions: 25, Tenants: 31, Traders: 10,

		Wage:     longTail{400, 2200, 3000, 4000, 5500, 9000, 25000},
		Pension:  longTail{600, 1400, 1900, 2500, 4000},
		Rent:     longTail{300, 750, 1000, 1400, 2500},
		Drawing:  longTail{300, 2500, 4500, 9000, 30000, 100000},
		Purchase: longTail{2, 30, 70, 160, 500, 2500, 15000},
		Invoice:  longTail{30, 700, 2500, 8000, 30000, 200000},
		Gift:     longTail{3, 25, 70, 200, 800, 5000, 30000},
		Saved:    longTail{20, 200, 500, 1500, 6000, 40000},
		Traded:   longTail{20, 150, 500, 2000, 10000, 50000},

		Purchases: longTail{0, 4, 8, 14, 24}, // unrealistically few, to keep the data small
		Gifts:     longTail{0, 2, 4, 8, 16},
		Invoices:  longTail{0, 4, 9, 20, 60, 200},

		CashFirms: 25, Takings: 200, CashPeople: 10,
		Cash: longTail{20, 250, 600, 1500, 5000, 20000},

		Launderers: 10, Ordinary: 70, Placed: 70, AsWages: 10,
		Dirty: longTail{5000, 25000, 60000, 150000, 500000},

		Repeats: 60, Dormant: 3,
	}
}

// World is a named variation of the base scenario. The zero value is the base scenario itself.
type World struct {
	Name, Text string
	change     func(*parameters)
}

// Worlds returns the base scenario and its variations.
func Worlds() []World {
	return []World{
		{"base", "base, as in the other tables", nil},
		{"one-bank", "launderers stay within one bank", func(p *parameters) { p.OneBank = true }},
		{"no-cash-firms", "no cash-intensive firms", func(p *parameters) { p.CashFirms = 0 }},
		{"cash-firms", "50 % cash-intensive firms, higher takings", func(p *parameters) {
			p.CashFirms, p.Takings = 50, 1000
		}},
		{"little-cash", "people deposit little cash", func(p *parameters) { p.Cash = longTail{20, 100, 250, 600} }},
		{"small", "a fifth of the money in each scheme", func(p *parameters) {
			p.Dirty = longTail{1000, 5000, 12000, 30000, 100000}
		}},
		{"unseen", "cash seen in 30 % of schemes, not 70 %", func(p *parameters) { p.Placed = 30 }},
		{"rare", "0.2 % launder, not 1 %", func(p *parameters) { p.Launderers = 2 }},
		{"as-wages", "half of illicit payments marked as wages", func(p *parameters) { p.AsWages = 50 }},
	}
}
