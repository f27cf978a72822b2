package checkertest

import (
	"fmt"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
)

// These rules hold after all prices have passed all stops while the owner of symbols was dead. Crash.Judge checks them.
const (
	// SalesBegin: within ten seconds of the takeover, the exchange fills a sale in one of that owner's symbols.
	SalesBegin Rule = "sales-begin"
	// SalesEnd: within SaleTime of the takeover, all coins are sold. If the exchange's limit on orders takes longer, they are sold as
	// fast as it allows, and an alert has arrived within a minute.
	SalesEnd Rule = "sales-end"
	// NoLimitExceeded: from the crash on, the exchange refuses no request for a rate limit.
	NoLimitExceeded Rule = "no-limit-exceeded"
)

const (
	// SaleTime is the time for the sales after a takeover.
	SaleTime = 30 * time.Second

	firstSaleTime = 10 * time.Second
	alertTime     = time.Minute
	// limitInterval is that of Binance's order limit. The sales can begin in one that is used up.
	limitInterval = 10 * time.Second
)

// The prices before and after a crash. Their digits give a replayed symbol its tick size.
const PriceBeforeCrash, PriceAfterCrash = "100.01", "60.01"

// CrashLoad is a strategy whose buy orders all fill in a crash, which also passes its stop.
type CrashLoad struct {
	Settings  strategy.Settings
	Symbols   int
	BuyOrders int // that rest in each symbol
	Sales     int // that each symbol needs
}

// CrashDeals returns a number of deals with 30 safety orders each.
func CrashDeals(size int) CrashLoad {
	s := strategy.DefaultSettings("dca")
	s.Status, s.Budget = strategy.On, decimal.New(950, 0)
	s.StopLoss, s.Pause = decimal.New(2, -1), 60*strategy.Minute
	one := decimal.New(1, 0)
	s.Params = strategy.Params{"safety_orders": decimal.New(30, 0), "deviation": decimal.New(5, -3), "step_scale": one, "volume_scale": one}
	return CrashLoad{Settings: s, Symbols: size, BuyOrders: 30, Sales: 1}
}

// CrashGrids returns grids of 100 levels, with as many orders as CrashDeals of that size.
func CrashGrids(size int) CrashLoad {
	s := strategy.DefaultSettings("grid")
	s.Status, s.Budget = strategy.On, decimal.New(1000, 0)
	s.StopPrice = decimal.New(65, 0)
	s.Params = strategy.Params{"lower": decimal.New(70, 0), "upper": decimal.New(100, 0), "levels": decimal.New(100, 0)}
	return CrashLoad{Settings: s, Symbols: max(size*3/10, 1), BuyOrders: 100, Sales: 100}
}

// Names returns the names of the load's symbols.
func (l CrashLoad) Names() (names []string) {
	for i := range l.Symbols {
		names = append(names, fmt.Sprintf("C%c%cXUSDT", 'A'+i/26, 'A'+i%26))
	}
	return names
}

// Crash is a fall of all prices during a failover.
type Crash struct {
	CrashLoad
	Rules    []exchange.Symbol
	OKX      bool      // its limit on orders allows all sales within SaleTime
	Orphans  []string  // the symbols of the node that has died
	Takeover time.Time // when the first of them had a running owner again
	Alerted  time.Time // the first critical alert about unsold coins; zero: none
	Refused  int       // requests that the exchange has refused for a rate limit since the crash
}

// Bound returns how long after the takeover the sales must have ended.
func (c *Crash) Bound() time.Duration {
	if c.OKX {
		return SaleTime
	}
	const eachOrder = limitInterval / 100
	return max(SaleTime, firstSaleTime+limitInterval+time.Duration(c.Symbols*c.Sales)*eachOrder)
}

// Unsold returns the symbols in which the journal leaves enough coins for a sale.
func (c *Crash) Unsold(journal []sim.JournalEntry) (symbols []string) {
	held := make(map[string]decimal.Decimal) // by symbol; commissions by asset
	for i := range journal {
		switch e := &journal[i]; {
		case e.Event != sim.JournalFill:
		case e.Side == exchange.Buy:
			held[e.Symbol] = held[e.Symbol].Add(e.Quantity)
			held[e.CommissionAsset] = held[e.CommissionAsset].Add(e.Commission)
		default:
			held[e.Symbol] = held[e.Symbol].Sub(e.Quantity)
		}
	}
	for i := range c.Rules {
		s := &c.Rules[i]
		if s.Sellable(held[s.Name].Sub(held[s.BaseAsset]), decimal.RequireFromString(PriceAfterCrash)) {
			symbols = append(symbols, s.Name)
		}
	}
	return symbols
}

// Judge describes the sales in a journal, and returns the violations. Call it once nothing is unsold, or after the Bound.
func (c *Crash) Judge(journal []sim.JournalEntry) (result string, found []Violation) {
	violate := func(rule Rule, format string, args ...any) {
		found = append(found, Violation{At: journal[len(journal)-1].Time, Rule: rule, Text: fmt.Sprintf(format, args...)})
	}
	var first, last time.Duration
	var sales int
	for i := range journal {
		e := &journal[i]
		after := e.Time.Time().Sub(c.Takeover)
		if e.Event != sim.JournalFill || e.Side != exchange.Sell || after <= 0 {
			continue
		}
		sales++
		last = after
		if first == 0 && slices.Contains(c.Orphans, e.Symbol) {
			first = after
		}
	}
	switch {
	case first == 0:
		violate(SalesBegin, "nothing was sold in the %d symbols that were taken over", len(c.Orphans))
	case first > firstSaleTime:
		violate(SalesBegin, "the first sale came %.1f s after the takeover, want at most %v", first.Seconds(), firstSaleTime)
	}
	alerted := !c.Alerted.IsZero() && c.Alerted.Sub(c.Takeover) <= alertTime
	switch unsold := c.Unsold(journal); {
	case len(unsold) > 0:
		violate(SalesEnd, "%d of %d symbols are unsold, such as %s; want none after %v", len(unsold), c.Symbols, unsold[0], c.Bound())
	case last > c.Bound():
		violate(SalesEnd, "the last sale came %.1f s after the takeover, want at most %v", last.Seconds(), c.Bound())
	case last > SaleTime && !alerted:
		violate(SalesEnd, "the sales took %.1f s, without a critical alert within %v", last.Seconds(), alertTime)
	}
	if c.Refused > 0 {
		violate(NoLimitExceeded, "the exchange has refused %d requests for a rate limit", c.Refused)
	}
	return fmt.Sprintf("%d of %d %s books were taken over; %d sales, the first after %.1f s and the last after %.1f s",
		len(c.Orphans), c.Symbols, c.Settings.Strategy, sales, first.Seconds(), last.Seconds()), found
}
