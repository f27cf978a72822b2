package simulation_test

import (
	"cmp"
	"fmt"
	"math"
	"net/http"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/checkertest"
	"hedgehog/strategy"
)

// The oracle takes the times, sides, quantities and prices of orders from the cluster, and checks them against the market's
// trades. It computes funding, liquidations and money by the rules in docs/trading/perpetuals.md, without the nodes' code.

const (
	perpetualFee = 0.0005
	maintenance  = 0.02
	assumedRate  = 0.0001
	tolerance    = 1e-5 // of amounts; the smallest funding payment is 100 times as much
	// staleBound is the age of the oldest price at which a paper market order may fill.
	staleBound = 4 * time.Second
	// nearBound is how close to a failover a bill counts as before or after it.
	nearBound = 5 * time.Second
)

// tape is a perpetual's true history. Times count from the start of the run.
type tape struct {
	leverage  int
	trades    []tick
	rates     []rate
	failovers []failover

	epoch  int64         // of the latest step
	failed time.Duration // when its owner last failed; 0 if it has not
}

type tick struct {
	at    time.Duration
	price float64
}

type rate struct {
	at, published time.Duration
	value         float64
	missing       bool
}

// failover lasts from an owner's failure to the next owner's first step.
type failover struct{ from, to time.Duration }

// first returns the first trade from a time on whose price meets a condition. Without one, its time is far in the future.
func (t *tape) first(from time.Duration, meets func(price float64) bool) tick {
	if i := slices.IndexFunc(t.trades, func(k tick) bool { return k.at >= from && meets(k.price) }); i >= 0 {
		return t.trades[i]
	}
	return tick{at: math.MaxInt64 / 2}
}

func (t *tape) priceBefore(at time.Duration) float64 {
	i, _ := slices.BinarySearchFunc(t.trades, at, func(k tick, at time.Duration) int { return cmp.Compare(k.at, at) })
	return t.trades[i-1].price
}

// offered reports whether a market order at a time could get a price from a trade before a limit.
func (t *tape) offered(price float64, at, before time.Duration) bool {
	return t.first(at-staleBound, func(p float64) bool { return same(p, price) }).at < min(at+clockError, before)
}

// timing says how a time relates to the failovers.
func (t *tape) timing(at time.Duration) string {
	timing := "without"
	for _, f := range t.failovers {
		switch {
		case at < f.from-nearBound || at > f.to+nearBound:
		case at < f.from:
			timing = "before"
		case at > f.to:
			timing = "after"
		default:
			return "during"
		}
	}
	return timing
}

func same(a, b float64) bool { return math.Abs(a-b) <= tolerance }

// perpetualRules returns the rules and the cases that many seeds must reach.
func perpetualRules() []checkertest.Rule {
	rules := []checkertest.Rule{"reduce-only", "market-price", "stop-fills", "funded-once", "liquidated-once", "profit", "wallet", "long", "short", "funding after the exit"}
	for _, timing := range []string{"before", "during", "after"} {
		rules = append(rules, billCase("funding", timing), billCase("liquidation", timing))
	}
	return rules
}

func billCase(bill, timing string) checkertest.Rule {
	return checkertest.Rule(bill + " " + timing + " a failover")
}

// expect counts a check, and records a violation unless it holds.
func (r *perpetualRun) expect(rule checkertest.Rule, holds bool, format string, args ...any) bool {
	if r.checks(rule); !holds {
		r.recorder.addViolation(string(rule), format, args...)
	}
	return holds
}

// earnings are computed amounts in the quote asset. The profit includes the funding.
type earnings struct{ profit, funding float64 }

// judge checks each position, and then each node's books and wallet.
func (r *perpetualRun) judge(positions []*api.Position) {
	books, wallet := make(map[string]earnings), float64(initialBalance)
	for _, p := range positions {
		r.mu.Lock()
		t := *r.tapes[p.Symbol]
		r.mu.Unlock()
		e, sum := r.judgePosition(&t, p), books[p.Symbol]
		books[p.Symbol], wallet = earnings{sum.profit + e.profit, sum.funding + e.funding}, wallet+e.profit
	}
	r.expect("traded", wallet != initialBalance, "no position was opened")
	time.Sleep(settleTime)
	for _, name := range r.names {
		var profits []api.Profit
		var balances []api.Balance
		r.must(r.callAPI(r.tb.Context(), r.machines[name], http.MethodGet, "/profit", nil, &profits))
		r.must(r.callAPI(r.tb.Context(), r.machines[name], http.MethodGet, "/balances", nil, &balances))
		shown := make(map[string]earnings)
		for _, p := range profits {
			shown[p.Symbol] = earnings{p.Realized.InexactFloat64(), p.Funding.InexactFloat64()}
		}
		for _, symbol := range r.symbols {
			got, want := shown[symbol], books[symbol]
			r.expect("profit", same(got.profit, want.profit) && same(got.funding, want.funding), "%s shows %+v for %s, want %+v", name, got, symbol, want)
		}
		r.expect("wallet", len(balances) == 1 && same(balances[0].Free.InexactFloat64(), wallet) && balances[0].Locked.IsZero() && balances[0].Margin.IsZero(),
			"%s shows %+v, want %v USDT, all free", name, balances, wallet)
	}
}

// judgePosition checks an ended position, and returns what it should have earned.
func (r *perpetualRun) judgePosition(t *tape, p *api.Position) (e earnings) {
	name := fmt.Sprintf("position %d of %s", p.Number, p.Symbol)
	filled := slices.DeleteFunc(slices.Clone(p.Orders), func(o strategy.Order) bool { return o.ExecutedQuantity.IsZero() })
	if len(filled) == 0 || !r.expect("reduce-only", len(filled) == 2 && filled[0].Side != filled[1].Side && filled[0].ExecutedQuantity.Equal(filled[1].ExecutedQuantity),
		"%s has the fills %+v, want an entry and an equal exit", name, filled) {
		return e
	}
	entry, exit, d := &filled[0], &filled[1], long
	if entry.Side == exchange.Sell {
		d = short
	}
	r.checks(checkertest.Rule(d))
	quantity, in, out := entry.ExecutedQuantity.InexactFloat64(), fillPrice(entry), fillPrice(exit)
	opened, closed := r.since(entry.UpdateTime), r.since(exit.UpdateTime)
	size, margin := d.sign()*quantity, quantity*in/float64(t.leverage)
	name += fmt.Sprintf(" (%s from %.3f at %v to %.3f at %v, %s)", d, opened.Seconds(), in, closed.Seconds(), out, p.Exit)
	r.expect("market-price", t.offered(in, opened, math.MaxInt64), "%s: the market had another price at the entry", name)

	margins := []float64{margin} // after each payment
	for _, f := range t.rates {
		if opened < f.at && f.at <= closed {
			if f.missing {
				f.value = d.sign() * assumedRate
				r.checks("funding without a rate")
			}
			e.funding -= size * t.priceBefore(f.at) * f.value
			margins = append(margins, margin+e.funding)
			if r.checks(billCase("funding", t.timing(f.at))); f.published > closed {
				r.checks("funding after the exit")
			}
		}
	}
	r.expect("funded-once", same(p.Funding.InexactFloat64(), e.funding), "%s has the funding %s, want %v", name, p.Funding, e.funding)

	gap := t.first(opened, func(price float64) bool { return margin+size*(price-in) <= maintenance*quantity*price })
	stop, fees := r.firstStop(t, p, d), perpetualFee*quantity*(in+out)
	switch {
	case p.Exit == strategy.ExitLiquidation:
		// A payment that is settled after the liquidation comes from the wallet instead of the margin.
		lost := slices.ContainsFunc(margins, func(m float64) bool { return same(m, size*(in-out)) })
		r.expect("liquidated-once", closed == gap.at && lost, "%s: want the loss of one of %v at %.3f", name, margins, gap.at.Seconds())
		r.expect("stop-fills", stop.at >= gap.at, "%s: its stop was reached at %.3f", name, stop.at.Seconds())
		r.checks(billCase("liquidation", t.timing(closed)))
		fees = perpetualFee * quantity * in
	case exit.Type == exchange.StopLoss:
		r.expect("liquidated-once", closed < gap.at, "%s: want a liquidation at %.3f", name, gap.at.Seconds())
		r.expect("stop-fills", closed == stop.at && same(out, stop.price), "%s: its stop was reached at %.3f at %v", name, stop.at.Seconds(), stop.price)
	default: // its price may be stale, but must be older than any trade that ends the position
		_ = r.expect("market-price", t.offered(out, closed, math.MaxInt64), "%s: the market had another price at the exit", name) &&
			r.expect("liquidated-once", t.offered(out, closed, gap.at), "%s: want a liquidation at %.3f", name, gap.at.Seconds()) &&
			r.expect("stop-fills", t.offered(out, closed, stop.at+1), "%s: its stop was reached at %.3f", name, stop.at.Seconds())
		if closed > gap.at {
			r.checks("exit at a price from before a gap")
		}
	}
	e.profit = size*(out-in) + e.funding - fees
	r.expect("profit", same(p.Income.Sub(p.Cost).InexactFloat64(), e.profit), "%s has earned %s, want %v", name, p.Income.Sub(p.Cost), e.profit)
	return e
}

// firstStop returns the first trade that has reached one of a position's accepted stop orders. Stops only tighten, so a
// replaced one still counts.
func (r *perpetualRun) firstStop(t *tape, p *api.Position, d direction) tick {
	first := tick{at: math.MaxInt64 / 2}
	for _, o := range p.Orders {
		if o.Type == exchange.StopLoss && o.State != strategy.Void {
			stop := o.StopPrice.InexactFloat64()
			if k := t.first(r.since(o.Time), func(price float64) bool { return d.sign()*(price-stop) <= tolerance }); k.at < first.at {
				first = k
			}
		}
	}
	return first
}

func (r *perpetualRun) since(at exchange.Micros) time.Duration { return at.Time().Sub(r.began) }
