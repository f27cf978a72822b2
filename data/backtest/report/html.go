package report

import (
	"context"
	_ "embed" // the page's template
	"fmt"
	"html/template"
	"io"
	"strings"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Page is the content of an HTML page.
type Page struct {
	Result backtest.Result
	Symbol exchange.Symbol
	Marks  Marks
	// Indicators are drawn in the price chart if they are prices, otherwise in charts of their own below it.
	Indicators Indicators
	// Notes are sentences about the backtest, such as where the exchange's rules are from.
	Notes []string
}

//go:embed page.html
var pageText string

// pageFuncs format the texts of figures and tables as the page of a node does.
var pageFuncs = template.FuncMap{
	"title": capitalize,
	"minus": minus,
	// gain formats a profit or a loss with its sign, and tone returns the class of its colour.
	"gain": func(text string) string {
		if tone(text) == "up" {
			return "+" + text
		}
		return minus(text)
	},
	"tone": tone,
	// isGain reports whether a column has profits and losses.
	"isGain": func(column string) bool { return strings.HasPrefix(column, "profit") || column == "%" },
}

// capitalize makes the first letter of an English text a capital.
func capitalize(text string) string {
	first := min(1, len(text))
	return strings.ToUpper(text[:first]) + text[first:]
}

// minus replaces the hyphen of a negative number by a minus sign.
func minus(text string) string {
	if rest, negative := strings.CutPrefix(text, "-"); negative {
		return "−" + rest
	}
	return text
}

// tone returns up or down for a text that begins with a positive or negative number, and "" for zero.
func tone(text string) string {
	switch number, _, _ := strings.Cut(text, " "); {
	case !strings.ContainsAny(number, "123456789"):
		return ""
	case number[0] == '-':
		return "down"
	default:
		return "up"
	}
}

// HTML writes the page. If ctx is cancelled before it is complete, the error wraps the cause.
func HTML(ctx context.Context, w io.Writer, p Page) error {
	r := p.Result
	figures := Figures(r, p.Symbol, time.UTC)
	warnings, notes := splitWarnings(p.Notes)
	return execute(ctx, w, map[string]any{
		"Title":    r.Symbol,
		"From":     clock(r.From),
		"To":       clock(r.To),
		"Span":     span(r.From, r.To),
		"Flaws":    r.Flaws,
		"Tiles":    tiles(figures),
		"Figures":  figures,
		"Settings": Settings(r, p.Symbol),
		"Months":   Months(r.MonthlyProfits, p.Symbol.QuoteAsset),
		"Closed":   Positions([]backtest.Result{r}, MaxPositions, p.Symbol.QuoteAsset, time.UTC),
		"Cycles":   r.Cycles,
		"Open":     OpenPositions(&r, p.Symbol.QuoteAsset, time.UTC),
		"Charts":   charts(p),
		"Notes":    append(notes, p.sampling()...),
		"Warnings": warnings,
		"Names":    []string{"price", "equity", "buy and hold", "drawdown"},
		"Points":   readout(p),
	})
}

// splitWarnings separates the warnings about the whole backtest, with which a page begins, from the other notes.
func splitWarnings(notes []string) (warnings, others []string) {
	for _, note := range notes {
		if strings.HasPrefix(note, "Warning: ") {
			warnings = append(warnings, note)
		} else {
			others = append(others, note)
		}
	}
	return warnings, others
}

func execute(ctx context.Context, w io.Writer, values map[string]any) error {
	page, err := template.New("page").Funcs(pageFuncs).Parse(pageText)
	if err == nil {
		err = page.Execute(contextWriter{ctx, w}, values)
	}
	if err != nil {
		return fmt.Errorf("report: %w", err)
	}
	return nil
}

// tile is a figure at the top of the page.
type tile struct {
	Name, Value, Note string
	Gain              bool // Value and Note are profits or losses
}

// tiles returns the figures at the top of the page, the profit first.
func tiles(figures []Figure) []tile {
	var all []tile
	for _, name := range []string{"profit", "buy and hold", "max drawdown", "positions won", "profit factor", "Sharpe ratio", "fees", "funding", "coverage"} {
		for _, f := range figures {
			if f.Name != name || f.Value == "-" {
				continue
			}
			t := tile{Name: name, Value: f.Value}
			switch name {
			case "profit":
				t = tile{"profit after fees", f.Share, f.Value, true}
			case "buy and hold":
				t.Value, t.Gain = f.Share, true
			case "max drawdown":
				t.Value = f.Share
			case "coverage":
				t.Value, t.Note = f.Share, f.Value
			}
			all = append(all, t)
		}
	}
	return all
}

// contextWriter is an io.Writer that fails after ctx is cancelled.
type contextWriter struct {
	ctx context.Context
	io.Writer
}

func (w contextWriter) Write(b []byte) (int, error) {
	if w.ctx.Err() != nil {
		return 0, context.Cause(w.ctx)
	}
	return w.Writer.Write(b)
}

// clock formats a time in UTC.
func clock(t exchange.Micros) string { return t.Time().Format("2006-01-02 15:04:05") }

// sampling returns notes about the points and fills that the charts merge.
func (p *Page) sampling() []string {
	points := p.Result.Curve
	var notes []string
	if len(points) > 1 {
		notes = append(notes, fmt.Sprintf("The curves have %d points: the lowest, the highest and the last price of each stretch with trades, "+
			"and equity and drawdown at its end. Within one the drawdown may have been deeper; the figure above is exact.", len(points)))
	}
	if p.Marks.step > 0 {
		notes = append(notes, fmt.Sprintf("The %d fills are drawn as %d marks: one stands for all buys, or all sells, of %s, at their average price.",
			p.Marks.fills, len(p.Marks.marks), time.Duration(p.Marks.step)*time.Microsecond))
	}
	return notes
}

// buyAndHold returns the value at the price of what the budget would have bought at the first price.
func buyAndHold(r *backtest.Result, price decimal.Decimal) decimal.Decimal {
	afterFee := decimal.New(1, 0).Sub(r.Commission)
	return r.Settings.Budget.Mul(afterFee).Mul(price).DivRound(r.FirstPrice, exchange.UnitPlaces)
}

func charts(p Page) []chart {
	r := &p.Result
	all := append([]chart{priceChart(p)}, p.Indicators.charts(r.From, r.To)...)
	return append(all, equityChart(p), drawdownChart(r.Curve, r.From, r.To))
}

func priceChart(p Page) chart {
	r := p.Result
	var values []float64
	for _, point := range r.Curve {
		values = append(values, point.Low.Decimal().InexactFloat64(), point.High.Decimal().InexactFloat64())
	}
	for i := range p.Marks.marks {
		values = append(values, p.Marks.marks[i].price().InexactFloat64())
	}
	for _, i := range p.Indicators.all {
		if i.price {
			values = append(values, i.values()...)
		}
	}
	f := frameOf(r.From, r.To, values...)
	var closes, highs, band []spot
	for _, point := range r.Curve {
		x := f.x(point.Time)
		closes = append(closes, spot{x, f.y(point.Close.Decimal().InexactFloat64())})
		highs = append(highs, spot{x, f.y(point.High.Decimal().InexactFloat64())})
	}
	band = highs
	for i := len(r.Curve) - 1; i >= 0; i-- {
		band = append(band, spot{f.x(r.Curve[i].Time), f.y(r.Curve[i].Low.Decimal().InexactFloat64())})
	}
	marks := map[exchange.Side][]spot{}
	for i := range p.Marks.marks {
		m := &p.Marks.marks[i]
		marks[m.side] = append(marks[m.side], spot{f.x(m.time), f.y(m.price().InexactFloat64())})
	}
	drawn := []series{{"band price", "lowest to highest", line(band, true)}, {"line price", "price", line(closes, false)}}
	for n, i := range p.Indicators.all {
		if i.price {
			drawn = append(drawn, i.series(f, n)...)
		}
	}
	return chart{Title: "Price", Unit: p.Symbol.QuoteAsset, Values: f.valueLabels(""), Times: f.timeLabels(), Series: append(drawn,
		series{"dots buys", "bought", dots(marks[exchange.Buy])}, series{"dots sells", "sold", dots(marks[exchange.Sell])})}
}

func equityChart(p Page) chart {
	r := p.Result
	budget := r.Settings.Budget.InexactFloat64()
	values := []float64{budget}
	for _, point := range r.Curve {
		values = append(values, point.Equity.InexactFloat64(), buyAndHold(&r, point.Close.Decimal()).InexactFloat64())
	}
	f := frameOf(r.From, r.To, values...)
	var equity, hold []spot
	for _, point := range r.Curve {
		x := f.x(point.Time)
		equity = append(equity, spot{x, f.y(point.Equity.InexactFloat64())})
		hold = append(hold, spot{x, f.y(buyAndHold(&r, point.Close.Decimal()).InexactFloat64())})
	}
	start := []spot{{0, f.y(budget)}, {side, f.y(budget)}}
	return chart{Title: "Equity", Unit: p.Symbol.QuoteAsset, Values: f.valueLabels(""), Times: f.timeLabels(), Series: []series{
		{"line budget", "budget", line(start, false)},
		{"line hold", "buy and hold", line(hold, false)},
		{"line equity", "equity", line(equity, false)},
	}}
}

func drawdownChart(curve []backtest.Point, from, to exchange.Micros) chart {
	maxDrawdown := 0.0
	for _, point := range curve {
		maxDrawdown = max(maxDrawdown, point.Drawdown.InexactFloat64())
	}
	if maxDrawdown == 0 {
		maxDrawdown = 0.01
	}
	f := frame{from: from, to: max(to, from+1), low: -maxDrawdown * 105, high: 0}
	area := []spot{{0, 0}}
	for _, point := range curve {
		area = append(area, spot{f.x(point.Time), f.y(-100 * point.Drawdown.InexactFloat64())})
	}
	area = append(area, spot{area[len(area)-1].x, 0})
	return chart{Title: "Drawdown", Low: true, Unit: "% below the highest equity", Values: f.valueLabels(" %"), Times: f.timeLabels(), Series: []series{
		{"area drawdown", "", line(area, true)},
	}}
}

// readout returns the values that the script of the page shows for each point of the curve: the x coordinate,
// and as text the time, price, equity, buy and hold, and drawdown.
func readout(p Page) [][]any {
	r := p.Result
	f := frame{from: r.From, to: max(r.To, r.From+1)}
	rows := make([][]any, 0, len(r.Curve))
	for _, point := range r.Curve {
		price := point.Close.Decimal()
		at := max(point.Time, r.From)
		rows = append(rows, []any{f.x(at), clock(at), price.String(), level(point.Equity), level(buyAndHold(&r, price)), percent(point.Drawdown)})
	}
	return rows
}
