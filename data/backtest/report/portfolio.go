package report

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
)

// PortfolioTable returns a row for each backtest of a portfolio, followed by a row for the whole portfolio.
func PortfolioTable(p backtest.Portfolio) Table {
	if p.Followed != nil {
		return weightsTable(p)
	}
	var rows [][]string
	refused := 0
	for i := range p.Results {
		r := &p.Results[i]
		refused += r.Refused
		rows = append(rows, portfolioRow(r.Symbol, r.Settings.Strategy, human.RoundMoney(r.Settings.Budget).String(), &r.Performance, r.Refused))
	}
	return Table{
		Columns: []string{"symbol", "strategy", "budget", "profit", "%", "buy and hold", "max drawdown", "positions won", "Sharpe", "refused"},
		Rows:    append(rows, portfolioRow("all", "", p.Wallet.String(), &p.Performance, refused)),
	}
}

func portfolioRow(symbol, strategy, budget string, p *backtest.Performance, refused int) []string {
	return []string{symbol, strategy, budget, human.Money(p.Profit), percent(p.ProfitShare), percent(p.BuyAndHoldShare),
		percent(p.MaxDrawdownShare), won(p).Value, ratio(p.Sharpe), strconv.Itoa(refused)}
}

// PortfolioTitle returns the symbols of a portfolio, separated by commas, or what a basket has.
func PortfolioTitle(p backtest.Portfolio) string {
	if p.Basket != nil && !p.Basket.Given() {
		return fmt.Sprintf("Top %d in %s", p.Basket.Top, p.Basket.Quote)
	}
	var names []string
	for i := range p.Results {
		if name := p.Results[i].Symbol; !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return strings.Join(names, ", ")
}

// PortfolioHTML writes an HTML page that compares the backtests of a portfolio. If ctx is cancelled before it
// is complete, the error wraps the cause.
func PortfolioHTML(ctx context.Context, w io.Writer, p backtest.Portfolio, notes []string) error {
	figures := PortfolioFigures(p, time.UTC)
	var settings []Figure
	for i := range p.Results {
		r := &p.Results[i]
		var params []string
		for _, f := range Settings(*r, exchange.Symbol{QuoteAsset: p.Asset})[2:] { // without strategy and budget
			params = append(params, f.Name+" "+f.Value)
		}
		settings = append(settings, Figure{r.Symbol + " " + r.Settings.Strategy, "", "", strings.Join(params, ", ")})
	}
	rows := make([][]any, len(p.Curve))
	f := frame{from: p.From, to: max(p.To, p.From+1)}
	for i, point := range p.Curve {
		at := max(point.Time, p.From)
		rows[i] = []any{f.x(at), clock(at), level(point.Equity), percent(point.Drawdown)}
	}
	warnings, notes := splitWarnings(notes)
	return execute(ctx, w, map[string]any{
		"Title":    PortfolioTitle(p),
		"From":     clock(p.From),
		"To":       clock(p.To),
		"Span":     span(p.From, p.To),
		"Flaws":    p.Flaws,
		"Tiles":    tiles(figures),
		"Figures":  figures,
		"Results":  PortfolioTable(p),
		"Settings": settings,
		"Months":   Months(p.MonthlyProfits, p.Asset),
		"Closed":   Positions(p.Results, MaxPositions, p.Asset, time.UTC),
		"Cycles":   p.Cycles,
		"Charts":   []chart{profitChart(p), walletChart(p), drawdownChart(p.Curve, p.From, p.To)},
		"Notes":    notes,
		"Warnings": warnings,
		"Names":    []string{"equity", "drawdown"},
		"Points":   rows,
	})
}

// colours is the number of line colours of the page, which are the CSS classes c0 to c7.
const colours = 8

// profitChart draws the profit of each backtest, in percent of its budget.
func profitChart(p backtest.Portfolio) chart {
	profit := func(r *backtest.Result, point *backtest.Point) float64 {
		return 100 * (point.Equity.InexactFloat64()/r.Settings.Budget.InexactFloat64() - 1)
	}
	values := []float64{0}
	for i := range p.Results {
		for n := range p.Results[i].Curve {
			values = append(values, profit(&p.Results[i], &p.Results[i].Curve[n]))
		}
	}
	f := frameOf(p.From, p.To, values...)
	c := chart{Title: "Profit", Unit: "% of the budget", Values: f.valueLabels(" %"), Times: f.timeLabels()}
	for i := range p.Results {
		r := &p.Results[i]
		var spots []spot
		for n := range r.Curve {
			spots = append(spots, spot{f.x(r.Curve[n].Time), f.y(profit(r, &r.Curve[n]))})
		}
		c.Series = append(c.Series, series{fmt.Sprintf("line c%d", i%colours), r.Symbol + " " + r.Settings.Strategy, line(spots, false)})
	}
	return c
}

// walletChart draws the equity of the whole portfolio.
func walletChart(p backtest.Portfolio) chart {
	values := []float64{p.Wallet.InexactFloat64()}
	for _, point := range p.Curve {
		values = append(values, point.Equity.InexactFloat64())
	}
	f := frameOf(p.From, p.To, values...)
	wallet := "wallet at first"
	if p.Followed != nil {
		wallet = "money put in"
	}
	var equity []spot
	for i, point := range p.Curve {
		equity = append(equity, spot{f.x(max(point.Time, p.From)), f.y(values[i+1])})
	}
	start := []spot{{0, f.y(values[0])}, {side, f.y(values[0])}}
	return chart{Title: "Equity", Unit: p.Asset, Values: f.valueLabels(""), Times: f.timeLabels(), Series: []series{
		{"line budget", wallet, line(start, false)},
		{"line equity", "all together", line(equity, false)},
	}}
}
