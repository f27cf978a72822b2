package report

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/strategy/portfolio"
)

// weightsTable is PortfolioTable for a basket with weights. The profits and percentages of its symbols add up.
func weightsTable(p backtest.Portfolio) Table {
	t := Table{Columns: []string{"symbol", "weight", "profit", "%", "buy and hold", "fees", "orders", "refused"}}
	add := func(symbol, weight string, p *backtest.Performance, refused int) {
		t.Rows = append(t.Rows, []string{symbol, weight, human.Money(p.Profit), percent(p.ProfitShare), percent(p.BuyAndHoldShare),
			human.Money(p.Fees), strconv.Itoa(p.Orders), strconv.Itoa(refused)})
	}
	refused := 0
	for i := range p.Results {
		r, weight := &p.Results[i], "-"
		if w, ok := p.Followed.Weights[r.Symbol]; ok {
			weight = human.Percent(w)
		}
		add(r.Symbol, weight, &r.Performance, r.Refused)
		refused += r.Refused
	}
	add("all", "", &p.Performance, refused)
	return t
}

// followed returns the figures of a basket with weights, and the note of its buy and hold.
func followed(p backtest.Portfolio) (figures []Figure, held string) {
	f := p.Followed
	put := Figure{"put in", p.Wallet.String() + " " + p.Asset, "", "at the start"}
	if f.Added.Sign() > 0 {
		put.Note = fmt.Sprintf("%s at the start, and %s every %s; drawdown and annual figures are weighted by time", f.Budget, f.Add, f.Every)
	}
	figures = append(figures, put)
	own, fates, refusal := newTally(), newTally(), ""
	for _, r := range f.Signals {
		if r.Own() {
			own.add(reason(r.Source))
			continue
		}
		if fates.add(string(r.Fate)); r.Fate == portfolio.Refused && refusal == "" {
			refusal = fmt.Sprintf("the first, of %s: %s", clock(r.Time), r.Reason)
		}
	}
	for range f.Late {
		fates.add("after the last trade")
	}
	if own.all > 0 {
		figures = append(figures, Figure{"own signals", strconv.Itoa(own.all), "", own.String()})
	}
	if fates.all > 0 {
		figures = append(figures, Figure{"signals", strconv.Itoa(fates.all), "", fates.String()})
	}
	if refusal != "" {
		figures = append(figures, Figure{"refused signals", strconv.Itoa(fates.counts[string(portfolio.Refused)]), "", refusal})
	}
	if len(f.Weights) == 0 {
		return figures, "all of it spent at the first prices, in equal parts"
	}
	if exchange.IsPerpetual(p.Results[0].Symbol) {
		return figures, "all of it spent at the first prices, by the absolute weights: long, without leverage"
	}
	return figures, "all of it spent at the first prices, by the weights"
}

// tally counts words.
type tally struct {
	words  []string // in the order of their first occurrence
	counts map[string]int
	all    int
}

func newTally() *tally { return &tally{counts: make(map[string]int)} }

func (t *tally) add(word string) {
	if t.counts[word] == 0 {
		t.words = append(t.words, word)
	}
	t.counts[word]++
	t.all++
}

func (t *tally) String() string {
	parts := make([]string, len(t.words))
	for i, word := range t.words {
		parts[i] = fmt.Sprint(t.counts[word], " ", word)
	}
	return strings.Join(parts, ", ")
}

// ShortHistories names the symbols of a basket with weights that lack a day or more of its period.
func ShortHistories(results []backtest.Result) (notes []string) {
	from, to := results[0].From, results[0].To
	for i := range results {
		from, to = min(from, results[i].From), max(to, results[i].To)
	}
	for i := range results {
		if r := &results[i]; r.From-from > exchange.Day || to-r.To > exchange.Day {
			notes = append(notes, fmt.Sprintf("%s has prices only from %s to %s. Before that its part stays cash and the drift waits; after that it is not traded.",
				r.Symbol, r.From.Time().Format(time.RFC3339), r.To.Time().Format(time.RFC3339)))
		}
	}
	return notes
}
