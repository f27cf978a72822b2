package backtest

import (
	"cmp"
	"context"
	"fmt"

	"hedgehog/data/performance"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Adoption returns what the strategy begins with at a first price, or why it cannot begin with Own. That must not be nil.
func (c *Config) Adoption(price decimal.Decimal) (strategy.Adoption, error) {
	return c.adopt(c.Settings.Budget, price, exchange.Second)
}

// adopt returns what a book with a present budget begins with.
func (c *Config) adopt(budget, firstPrice decimal.Decimal, now exchange.Micros) (strategy.Adoption, error) {
	market := strategy.Market{Symbol: c.Symbol, Fee: c.Commission, Budget: budget, Price: cmp.Or(c.Own.MarketPrice, firstPrice)}
	a, err := c.Definition.Adopt(&c.Settings, market, c.Own.Coins, now)
	return a, c.ownError(err)
}

// ownError adds the coins to an error, which may be nil.
func (c *Config) ownError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("--own %s %s: %w", c.Own.Quantity, c.Symbol.BaseAsset, err)
}

// handOver gives the book Config.Own before the first trade. As on a node, it starts again with their positions.
func (r *run) handOver(ctx context.Context) error {
	c := &r.config
	adoption, err := c.adopt(r.book.Market().Budget, r.first.Price.Decimal(), r.now)
	if err != nil {
		return err
	}
	coins := adoption.Coins()
	state := strategy.BookState{Symbol: c.Symbol.Name, Book: c.Settings.Book}
	positions := state.Adopt(&adoption, c.Symbol.QuoteAsset, c.Settings.Basket)
	if l := r.limits; l != nil {
		if err := l.rules.Adopt(r.now, coins.MarketPrice, &l.state.Totals, &state.Totals, l.symbols[state.Symbol], l.assets); err != nil {
			return c.ownError(err)
		}
		l.state = state
	}
	if c.Definition.TakesRequests() { // it has no budget, and buys nothing
		c.Settings.Budget = coins.Cost()
		r.ledger = newLedger(c.Symbol, c.Settings.Budget)
	}
	r.own = &coins
	r.ledger.adopt(r.own)
	if r.track != nil {
		r.joint.adopt(r)
	}
	if r.follower != nil {
		r.follower.books[state.Symbol] = state
	}
	c.observePositions(r.now, positions)
	r.book = r.newBook(state, positions)
	return r.startBook(ctx)
}

// adopt pays for own coins from the budget. The drawdown counts from their value at the handover.
func (l *ledger) adopt(own *strategy.OwnCoins) {
	l.cost = withPlaces(own.Cost(), valuePlaces)
	l.cash, l.units = l.cash.Sub(l.cost), withPlaces(own.Quantity, l.places)
	l.earlier = withPlaces(own.EarlierProfit(), valuePlaces)
	l.drawdown = performance.NewDrawdown(l.initial())
}

// initial returns the equity at the start.
func (l *ledger) initial() decimal.Decimal { return l.budget.Add(l.earlier) }

// adopt lets the drawdown count from the equity with a run's own coins. No price may have been taken yet.
func (e *jointEquity) adopt(r *run) {
	t := r.track
	t.taken = valuation{holding{r.ledger.cost.Neg(), r.ledger.units}, r.first.Price}
	t.queued, t.profit = t.taken, t.taken.valueAt(r.first.Price).RoughFloat64()
	e.drawdown = performance.NewDrawdown(e.equity())
	e.record()
}

// heldFee returns the fee with which buy and hold buys a symbol. It pays none if that begins with own coins.
func heldFee(commission decimal.Decimal, own *strategy.OwnCoins) decimal.Decimal {
	if own != nil {
		return decimal.Zero
	}
	return commission
}

// checkOwn returns an error if the own coins of all runs cost more than the budget.
func (f *follower) checkOwn() error {
	var cost decimal.Decimal
	for _, r := range f.runs {
		if r.own != nil {
			cost = cost.Add(r.own.Cost())
		}
	}
	if cost.GreaterThan(f.state.Budget) {
		return fmt.Errorf("--own: the coins cost %s %s, and the budget includes that: want --budget %[1]s or more",
			cost, f.runs[0].config.Symbol.QuoteAsset)
	}
	return nil
}

// start starts the portfolio, whose books have their own coins already.
func (f *follower) start(now exchange.Micros) {
	f.state.Start(f.weights, now, f.books, 0)
	for _, r := range f.runs {
		if r.own != nil {
			f.state.Adopt(r.config.Symbol.Name, *r.own, true, now)
		}
	}
}
