package report

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
)

// Summary returns the main figures of a backtest beside those of buy and hold.
func Summary(p *backtest.Portfolio) Table {
	open := 0
	for i := range p.Results {
		open += len(p.Results[i].Open)
	}
	heldDrawdown := "-"
	if share := p.BuyAndHoldDrawdownShare; share != nil {
		heldDrawdown = percent(*share)
	}
	rows := [][]string{
		{"profit", in(p.Asset, p.Profit), in(p.Asset, p.BuyAndHold)},
		{"return", percent(p.ProfitShare), percent(p.BuyAndHoldShare)},
		{"max drawdown", percent(p.MaxDrawdownShare), heldDrawdown},
		{"Sharpe ratio", ratio(p.Sharpe), ratio(p.BuyAndHoldSharpe)},
		{"positions won", won(&p.Performance).Value, ""},
		{"still open", fmt.Sprintf("%d, at %s", open, in(p.Asset, p.Profit.Sub(p.Realized))), ""},
		{"profit factor", ratio(p.ProfitFactor), ""},
		{"orders", strconv.Itoa(p.Orders), ""},
		{"fees", in(p.Asset, p.Fees), ""},
	}
	if hasPerpetual(p.Results) {
		rows = append(rows, []string{"funding", in(p.Asset, p.Funding), ""})
	}
	return Table{Columns: []string{"", "strategy", "buy and hold"}, Rows: rows}
}

// caveatNames are the figures that a report has only if there is a reason to doubt it.
var caveatNames = []string{"coverage", "assumed funding", "tightened stops", "stop or target", "reduced orders"}

// Caveats returns a sentence for each reason to doubt a result that is neither a flaw nor a warning.
func Caveats(p *backtest.Portfolio, zone *time.Location) (caveats []string) {
	var withGaps []string // symbols
	for i := range p.Results {
		if r := &p.Results[i]; r.Coverage.Gaps > 0 && !slices.Contains(withGaps, r.Symbol) {
			withGaps = append(withGaps, r.Symbol)
		}
	}
	figures := PortfolioFigures(*p, zone)
	for _, name := range caveatNames {
		first := slices.IndexFunc(figures, func(f Figure) bool { return f.Name == name })
		if first < 0 {
			continue
		}
		f := figures[first]
		caveat := fmt.Sprintf("Note on %s (%s): %s.", f.Name, f.Value, strings.TrimSpace(f.Share+" "+f.Note))
		if name == "coverage" { // each symbol has its own figure
			caveat += backtest.Likewise(withGaps[1:])
		}
		caveats = append(caveats, caveat)
	}
	var refused int
	var missing int64
	var reason string
	for i := range p.Results {
		refused += p.Results[i].Refused
		missing += p.Results[i].Missing
		reason = cmp.Or(reason, p.Results[i].LastRefusal)
	}
	if refused > 0 {
		caveats = append(caveats, fmt.Sprintf("%s could not be placed, for example: %s.", human.Count(refused, "order"), reason))
	}
	if missing > 0 {
		caveats = append(caveats, fmt.Sprintf("The history lacks %s.", human.Count(missing, "trade")))
	}
	return caveats
}

// ratio formats a ratio that can be nil.
func ratio(d *decimal.Decimal) string {
	if d == nil {
		return "-"
	}
	return d.StringFixed(2)
}
