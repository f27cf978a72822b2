package portfolio_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
	"hedgehog/strategy/strategytest"
)

// account has the positions that the strategy of a basket opens for its tasks.
type account struct {
	*basket
	leverage  int
	positions map[string]*strategy.Position // the latest one of each perpetual
}

// work has a book carry out its task, if it has one.
func (a *account) work(symbol string) { a.carryOut(symbol, a.Members[symbol].Task) }

func (a *account) carryOut(symbol string, task strategy.Task) {
	state, price := a.books[symbol], a.prices[symbol]
	if task.Number == state.Progress.Task {
		return
	}
	if !exchange.IsPerpetual(symbol) || task.Side != exchange.Buy {
		a.step(symbol, a.done(symbol, task))
		return
	}
	m := strategytest.Market(price.String())
	m.Symbol.Name, m.Leverage, m.Fee = symbol, a.leverage, decimal.Zero
	plan, _ := strategytest.New(a.t, &portfolio.Definition, m).Decide(&strategy.Input{Task: task, Price: price, Cash: state.Totals.Cash})
	for _, o := range plan.Orders {
		if o.Quantity.IsZero() {
			pricing := exchange.Pricing{Market: price, Leverage: m.Leverage, Fee: m.Fee}
			o.Quantity = pricing.Quantity(o.Spend, &m.Symbol)
		}
		p := &strategy.Position{Terms: strategy.Terms{Short: o.Short, Leverage: m.Leverage}}
		if o.Reopens {
			p.Origin = a.positions[symbol].PassOn()
		}
		p.Apply(&exchange.Fill{Side: p.Mirror(exchange.Buy), Price: price, Quantity: o.Quantity, Time: a.now}, &m.Symbol)
		a.positions[symbol] = p
		state.Totals = strategy.Totals{Cash: state.Totals.Cash.Sub(p.Cost), Invested: p.Cost, Held: p.Signed(p.Held), Offset: p.Offset()}
	}
	state.Progress = strategy.Progress{Task: task.Number, Done: true}
	a.step(symbol, state)
}

func (a *account) finish() {
	for len(a.Open) > 0 {
		for _, symbol := range a.Symbols() {
			a.work(symbol)
		}
		a.wait(exchange.Second)
	}
}

// stop shuts the books down, and lets them do what they still can.
func (a *account) stop() {
	a.Stop()
	for _, symbol := range a.Symbols() {
		a.SetStatus(symbol, strategy.Shutdown, a.books)
	}
	a.advance()
	a.finish()
}

// block lets the books only sell, until the purchases have expired.
func (a *account) block() {
	for a.BuyTimeout = strategy.Duration(time.Minute); len(a.Open) > 0; a.wait(2 * exchange.Minute) {
		for _, symbol := range a.Symbols() {
			if a.Members[symbol].Task.Side != exchange.Buy {
				a.work(symbol)
			}
		}
	}
	a.BuyTimeout = 0
}

// stopInFlight stops the portfolio while its orders are on their way. They fill all the same.
func (a *account) stopInFlight() {
	a.wait(exchange.Second)
	sent := make(map[string]strategy.Task)
	a.Stop()
	for _, symbol := range a.Symbols() {
		sent[symbol] = a.Members[symbol].Task
		a.SetStatus(symbol, strategy.Shutdown, a.books)
	}
	a.advance()
	for _, symbol := range a.Symbols() {
		a.carryOut(symbol, sent[symbol])
	}
	a.finish()
}

// restore continues from a backup. If lost is not nil, it has happened since the backup.
func (a *account) restore(lost func()) {
	backup, err := a.With(portfolio.Change{})
	if err != nil {
		a.t.Fatal(err)
	}
	if lost != nil {
		lost()
		a.finish()
	}
	a.State = backup
	a.Recover(a.books)
}

// interrupt ends a portfolio's first purchases in one of the ways that leave a member behind its weight, or seemingly so.
func (a *account) interrupt(r *rand.Rand) {
	symbol := a.Symbols()[r.IntN(2)]
	switch r.IntN(8) {
	case 0:
		a.stopInFlight()
		return
	case 1:
		a.work(symbol)
		a.stop()
		return
	case 2:
		a.work(symbol)
		a.block()
		return
	case 3:
		a.finish()
		a.restore(nil)
	case 4, 5:
		a.finish()
		weight := a.Members[symbol].Weight.Mul(decimal.New(r.Int64N(3), -1))
		a.restore(func() { a.send(0, symbol+"="+weight.String()) })
	default:
		a.finish()
		return
	}
	for _, symbol := range a.Symbols()[:r.IntN(3)] { // the others are still recovering
		a.work(symbol)
	}
	if r.IntN(3) == 0 {
		a.stop()
	}
}

// lowerAtRandom starts a portfolio, may interrupt or restore it, and moves its prices. It then lowers weights, the budget and the
// leverage, also while the books are working or are interrupted. It returns an error if a position that was only lowered has grown
// or has a looser stop.
func lowerAtRandom(t *testing.T, seed uint64, version strategy.ClusterVersion) error {
	r := rand.New(rand.NewPCG(seed, 0))
	between := func(low, high int64) decimal.Decimal { return decimal.New(low+r.Int64N(high-low+1), -2) }
	symbols, targets, budget := [][]string{{"A", "B"}, {"A.P", "B.P"}}[seed%2], make(map[string]decimal.Decimal), d("1000")
	for _, symbol := range symbols {
		if targets[symbol] = between(10, 50); exchange.IsPerpetual(symbol) && r.IntN(2) == 0 {
			targets[symbol] = targets[symbol].Neg()
		}
	}
	a := &account{startAt(t, portfolio.Change{Weights: maps.Clone(targets)}, version), 1 + r.IntN(10), make(map[string]*strategy.Position)}
	a.interrupt(r)
	for range 3 {
		for _, symbol := range symbols {
			move := between(30, 300)
			if p := a.positions[symbol]; p != nil { // from just before the margin stop to a large gain
				a.prices[symbol], move = p.MarginStop, d("1").Add(p.Signed(between(1, 60)))
			}
			a.prices[symbol] = a.prices[symbol].Mul(move).Round(4)
		}
		a.wait(exchange.Minute)
		books, positions, lowered := maps.Clone(a.books), maps.Clone(a.positions), make(map[string]bool)
		// A start or a repeated weight asks for the position that a member without one lacks.
		resumes := !books[symbols[0]].Totals.Held.IsZero() && !books[symbols[1]].Totals.Held.IsZero()
		for range 1 + r.IntN(3) {
			symbol, kind := symbols[r.IntN(2)], r.IntN(4)
			if a.Stopped && kind%2 == 0 { // it may refuse a signal
				kind++
			}
			a.leverage = max(1, a.leverage-r.IntN(2))
			for _, s := range symbols {
				if s == symbol || kind > 0 {
					lowered[s] = true
				}
				if s == symbol && kind == 0 || kind > 1 {
					targets[s] = targets[s].Mul(between(70, 99)).Round(8)
				}
			}
			switch kind {
			case 0:
				a.send(0, symbol+"="+targets[symbol].String())
			case 1:
				budget = budget.Mul(between(90, 99))
				a.change(portfolio.Change{}, budget.String())
			case 2:
				a.send(0, fmt.Sprint(symbols[0], "=", targets[symbols[0]], " ", symbols[1], "=", targets[symbols[1]]))
			default:
				a.change(portfolio.Change{Weights: maps.Clone(targets)}, budget.String())
			}
			for range r.IntN(3) {
				a.work(symbols[r.IntN(2)])
			}
			switch next := r.IntN(5); {
			case next == 0 && resumes && len(lowered) == 2:
				a.stop()
				a.change(portfolio.Change{}, budget.String())
			case next == 1:
				a.block()
			}
		}
		for _, symbol := range symbols {
			if !books[symbol].Totals.Held.IsZero() && lowered[symbol] && a.Members[symbol].Behind {
				a.send(0, symbol+"="+targets[symbol].String())
			}
		}
		a.finish()
		for symbol := range lowered {
			before, after := books[symbol].Totals.Held, a.books[symbol].Totals.Held
			if after.Abs().GreaterThan(before.Abs()) || after.Sign()*before.Sign() < 0 {
				return fmt.Errorf("%s has grown from %s to %s", symbol, before, after)
			}
			if p := positions[symbol]; p != nil && !after.IsZero() && p.Better(p.MarginStop, a.positions[symbol].MarginStop) {
				return fmt.Errorf("the stop of %s has moved from %s to %s", symbol, p.MarginStop, a.positions[symbol].MarginStop)
			}
		}
	}
	return nil
}

func TestLessNeverAddsOrLoosensAStop(t *testing.T) {
	var grownBeforeV11 [2]int // spot and perpetuals
	for seed := range uint64(600) {
		if err := lowerAtRandom(t, seed, strategy.V11); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
		if seed < 40 && lowerAtRandom(t, seed, strategy.V10) != nil {
			grownBeforeV11[seed%2]++
		}
	}
	if min(grownBeforeV11[0], grownBeforeV11[1]) == 0 {
		t.Errorf("histories that enlarge a position before V11: %v, want some of each kind", grownBeforeV11)
	}
}

// 1,000 at leverage 5 are 500 contracts at 10, and are worth 2,000 at 12.
func TestResizeAfterAGain(t *testing.T) {
	for want, change := range map[string]func(*account){
		"500":  func(a *account) { a.change(portfolio.Change{}, "900") },
		"400":  func(a *account) { a.send(0, "A.P=0.8") },
		"450":  func(a *account) { a.send(0, "A.P=0.5"); a.work("A.P"); a.send(0, "A.P=0.9") },
		"1000": func(a *account) { a.change(portfolio.Change{}, "1400") },
	} {
		a := &account{start(t, portfolio.Change{Weights: weights("A.P=1")}), 5, make(map[string]*strategy.Position)}
		a.finish()
		a.prices["A.P"] = d("12")
		a.wait(exchange.Minute)
		change(a)
		a.finish()
		if got := a.books["A.P"].Totals.Held; !got.Equal(d(want)) {
			t.Errorf("%s contracts, want %s", got, want)
		}
	}
}

// 500 at leverage 5 are 250 contracts at 10. At 14 the portfolio is worth 2,000, of which 42 % are 300 contracts.
func TestInterruptedReopening(t *testing.T) {
	expire := func(a *account, weight string) { a.send(0, "A.P="+weight); a.block() }
	lower := func(a *account) { a.send(0, "A.P=0.42") }
	for name, tt := range map[string]struct {
		history  func(*account)
		want     string
		inherits bool
	}{
		"stop":            {func(a *account) { a.stop(); lower(a); a.finish(); a.change(portfolio.Change{}, "1000") }, "210", true},
		"timeout":         {func(a *account) { expire(a, "0.45"); lower(a) }, "210", true},
		"after a raise":   {func(a *account) { expire(a, "0.6"); lower(a) }, "210", true},
		"lower budget":    {func(a *account) { expire(a, "0.6"); a.change(portfolio.Change{}, "900") }, "250", true},
		"restore":         {func(a *account) { expire(a, "0.45"); a.Recover(a.books); a.work("A.P"); lower(a) }, "210", true},
		"during recovery": {func(a *account) { expire(a, "0.45"); a.Recover(a.books); lower(a) }, "210", true},
		"flat":            {func(a *account) { expire(a, "0.45"); a.send(0, "A.P=0"); lower(a) }, "300", false},
		"reversal":        {func(a *account) { expire(a, "-0.45"); lower(a) }, "300", false},
		"emergency sale":  {func(a *account) { expire(a, "0.45"); a.SellAll(strategy.ExitHalt, a.now, a.books); a.wait(1); lower(a) }, "300", false},
	} {
		a := &account{start(t, portfolio.Change{Weights: weights("A.P=0.5")}), 5, make(map[string]*strategy.Position)}
		a.finish()
		a.prices["A.P"] = d("14")
		a.wait(exchange.Minute)
		tt.history(a)
		a.finish()
		if got, inherits := a.books["A.P"].Totals.Held, a.positions["A.P"].Origin != nil; !got.Equal(d(tt.want)) || inherits != tt.inherits {
			t.Errorf("%s: %s contracts, inherited exits: %t; want %s, %t", name, got, inherits, tt.want, tt.inherits)
		}
	}
}

// 300 at leverage 10 are 30 contracts of B at 100. A's gain then doubles the portfolio's value, and halves B's share.
func TestLessAfterAnInterruption(t *testing.T) {
	recovering := func(a *account) { a.finish(); a.restore(nil) }
	restored := func(a *account) { recovering(a); a.work("A.P"); a.work("B.P") }
	lowerWeight := func(a *account) { a.send(0, "B.P=0.25") }
	lowerBudget := func(a *account) { a.change(portfolio.Change{}, "900") }
	lowerOther := func(a *account) { a.send(0, "A.P=0.2 B.P=0.3") }
	expired := func(a *account) { a.work("A.P"); a.block() }
	stopped := func(a *account) { expired(a); a.stop() }
	lowerLeverage := func(a *account) { a.LessLeverage = true; a.change(portfolio.Change{}, "1000") }
	lost := func(a *account) { a.finish(); a.restore(func() { a.send(0, "B.P=0.18") }) }
	sell := func(a *account) {
		a.Receive(portfolio.Signal{ID: "a", Weights: weights("B.P=0.25"), Side: exchange.Sell}, a.now, a.books, a.version)
		a.advance()
	}
	for name, tt := range map[string]struct {
		history, change func(*account)
		want            string
	}{
		"stop, budget":      {(*account).stopInFlight, lowerBudget, "30"},
		"stop, weight":      {(*account).stopInFlight, func(a *account) { lowerWeight(a); a.finish(); a.change(portfolio.Change{}, "1000") }, "25"},
		"restore, weight":   {restored, lowerWeight, "25"},
		"restore, budget":   {restored, func(a *account) { a.change(portfolio.Change{Weights: weights("A.P=0.5 B.P=0.3")}, "900") }, "30"},
		"restore, other":    {restored, lowerOther, "30"},
		"recovery, weight":  {recovering, lowerWeight, "25"},
		"recovery, other":   {recovering, lowerOther, "30"},
		"expired, weight":   {expired, lowerWeight, "0"},
		"stopped, leverage": {stopped, lowerLeverage, "0"},
		"stopped, resumed":  {stopped, func(a *account) { a.change(portfolio.Change{}, "1000") }, "50"},
		"expired, repeated": {expired, func(a *account) { lowerWeight(a); a.finish(); lowerWeight(a) }, "50"},
		"lost signal, sale": {func(a *account) { lost(a); a.work("A.P"); a.work("B.P") }, sell, "15"},
		"recovery, sale":    {lost, sell, "15"},
		"entry in flight": {func(a *account) { a.work("A.P") }, func(a *account) {
			sent := a.Members["B.P"].Task
			lowerWeight(a)
			a.carryOut("B.P", sent)
		}, "25"},
		"unsent entry, sale": {func(a *account) { a.work("A.P") }, sell, "0"},
	} {
		a := &account{start(t, portfolio.Change{Weights: weights("A.P=0.5 B.P=0.3")}), 10, make(map[string]*strategy.Position)}
		tt.history(a)
		a.prices["A.P"] = d("12")
		a.wait(exchange.Minute)
		tt.change(a)
		a.finish()
		if got := a.books["B.P"].Totals.Held; !got.Equal(d(tt.want)) {
			t.Errorf("%s: %s contracts, want %s", name, got, tt.want)
		}
	}
}

func TestLowerWeightBuysCoinsOnlyInARotation(t *testing.T) {
	for signal, want := range map[string]string{"A=0.5": "", "A=0.5 B=0.4": "", "A=0.5 B=0.5": "A buys for 50"} {
		b := holding(t, portfolio.Change{Drift: new(d("0.2"))})
		b.prices["A"] = d("5") // 300 of 700
		b.wait(exchange.Minute)
		b.send(0, signal)
		b.work("B")
		b.wait(exchange.Minute)
		b.wantTasks(want)
	}
}

func TestStoppedPortfolioTakesALowerWeightAfterARestore(t *testing.T) {
	for version, want := range map[strategy.ClusterVersion]string{strategy.V10: "", strategy.V11: "A sells to 30"} {
		b := holding(t, portfolio.Change{})
		b.version = version
		b.Stop()
		b.Recover(b.books)
		b.finish()
		b.send(0, "A=0.3")
		b.wantTasks(want)
	}
}

func TestLowerBudgetDoesNotReverseARestoredPosition(t *testing.T) {
	b := situation{held: "-0.5", weight: "0.5"}.arrange(t, "A.P")
	b.change(portfolio.Change{}, "900")
	b.finish()
	b.wantRecord(2, "A.P=100", "A.P stays below its weight, because a lower weight or budget never enlarges a position")
}

// Nodes of 0.10 must reach the same state.
func TestStateHasNoBasisBeforeV11(t *testing.T) {
	b := startAt(t, portfolio.Change{Weights: weights("A.P=0.5 B.P=-0.3")}, strategy.V10)
	b.work("A.P", "B.P")
	b.send(0, "A.P=0.4")
	b.change(portfolio.Change{}, "900")
	b.work("A.P", "B.P", "A.P")
	for symbol, m := range b.Members {
		if m.Basis != nil || m.Entry != nil || m.Task.Side != exchange.Buy || !m.Task.Held.IsZero() {
			t.Errorf("%s has the basis %+v and the task %+v", symbol, m.Basis, m.Task)
		}
	}
}
