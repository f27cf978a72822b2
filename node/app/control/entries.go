package control

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/node/app/service"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/builtin/dca"
	"hedgehog/strategy/builtin/grid"
	"hedgehog/strategy/builtin/manual"
)

// entryChange is a change after which a book, basket or portfolio buys.
type entryChange struct {
	before, after *strategy.Settings // of the whole basket, if it is one
	exists        bool
	trading       json.RawMessage    // the fields that the change sets
	symbol        string             // empty for a basket
	basket        *replicated.Basket // after the change, or nil
}

// isNew reports whether the change creates a strategy.
func (c *entryChange) isNew() bool { return !c.exists || c.before.Strategy == manual.Name }

// checkEntries returns an error if the account or its limits do not allow the purchases that follow a change.
func (st *Settings) checkEntries(ctx context.Context, q *inquiry, c entryChange) error {
	if err := checkLeverage(ctx, st.db.Replicated, c.after); err != nil {
		return err
	}
	if err := st.checkGridLimit(ctx, q, &c); err != nil {
		return err
	}
	if c.after.Strategy == manual.Name { // CheckPurchase judges its orders
		return nil
	}
	safety, err := st.db.Replicated.RiskState(ctx)
	if err != nil {
		return err
	}
	before, after, err := st.spendersOf(ctx, q, &c)
	if err != nil {
		return err
	}
	if safety.Account.Money == strategy.RealMoney {
		if err := checkNamed(&c); err != nil {
			return err
		}
		// A strategy from before a switch of the account has not traded with this money.
		hasTraded := c.before.Status != strategy.Off || safety.Assets[after.quote] != nil
		spendsMore := c.after.Budget.GreaterThan(c.before.Budget) || after.adds.GreaterThan(before.adds)
		continues := !c.isNew() && hasTraded && before.quote == after.quote && !spendsMore
		if !continues && after.quote != "" {
			if err := checkBounded(&safety, after.quote); err != nil {
				return err
			}
		}
	}
	if c.before.Status == strategy.Off && !st.holds(ctx, c.symbol, c.before.Book) {
		before = spender{} // it has nothing to continue, so this start is like its first
	}
	if err := checkBudgetLimits(safety.Limits.Assets[after.quote], before, after); err != nil {
		return err
	}
	return checkLossLimits(q, safety.Limits.Assets[after.quote], before, after)
}

// checkWiderStop returns an error if a change of only the exits lets a deal fall on to a loss limit. A tighter stop waits for nothing.
func (st *Settings) checkWiderStop(ctx context.Context, q *inquiry, c entryChange) error {
	widens := func(from, to decimal.Decimal) bool { return from.Sign() > 0 && (to.IsZero() || to.GreaterThan(from)) }
	if !widens(c.before.StopLoss, c.after.StopLoss) || c.after.Status != strategy.On {
		return nil
	}
	safety, err := st.db.Replicated.RiskState(ctx)
	if err != nil {
		return err
	}
	before, after, err := st.spendersOf(ctx, q, &c)
	if err != nil {
		return err
	}
	return checkLossLimits(q, safety.Limits.Assets[after.quote], before, after)
}

// CheckPurchase returns an error if a user may not buy in a symbol by hand, because real money needs limits in its quote asset.
func (st *Settings) CheckPurchase(ctx context.Context, symbol string) error {
	safety, err := st.db.Replicated.RiskState(ctx)
	if err != nil {
		return err
	}
	return checkBounded(&safety, st.symbols.QuoteOf(symbol))
}

func checkBounded(safety *replicated.RiskState, quote string) error {
	if safety.Account.Money != strategy.RealMoney || safety.Limits.Assets[quote].Bounded() {
		return nil
	}
	return fmt.Errorf("%w: %w", service.ErrSettings, strategy.MissingLimits(quote))
}

// checkNamed returns an error if a new book would get the default strategy or the default budget. Baskets have neither.
func checkNamed(c *entryChange) error {
	if c.basket != nil || !c.isNew() {
		return nil
	}
	var given struct {
		Strategy string
		Budget   *decimal.Decimal
	}
	if err := json.Unmarshal(c.trading, &given); err != nil {
		return err
	}
	name := c.after.Strategy
	if given.Strategy == "" && c.after.Book == builtin.Default {
		name = "NAME"
	} else if given.Budget != nil {
		return nil
	}
	return fmt.Errorf("%w: with real money, a new strategy needs its name and its budget: "+
		"use 'hedgehog trade start %s --strategy %s --budget AMOUNT'", service.ErrSettings, c.symbol, name)
}

// spender is a book or a basket. The zero value buys nothing.
type spender struct {
	quote   string
	book    strategy.Settings  // its budget is what one position may use now
	symbols []string           // or samples of them
	slots   int                // the number of positions that can be open together
	adds    decimal.Decimal    // what a portfolio gets regularly
	own     *strategy.Position // the first that the command begins with the user's coins; may be nil
}

// spendersOf returns the subject of a change before and after it.
func (st *Settings) spendersOf(ctx context.Context, q *inquiry, c *entryChange) (before, after spender, err error) {
	if c.basket == nil {
		after, err = st.bookSpender(ctx, q, c.symbol, *c.after)
		if q.adoption != nil {
			after.own = q.adoption.Symbols[0].Positions[0]
		}
		if err == nil && c.exists {
			before, err = st.bookSpender(ctx, q, c.symbol, *c.before)
		}
		return before, after, err
	}
	if len(q.symbols) == 0 { // their fees are read for these
		q.symbols = c.basket.Symbols
	}
	stored, err := st.db.Replicated.Baskets(ctx)
	for i := range stored {
		if stored[i].Name() == c.basket.Name() {
			before = basketSpender(&stored[i].Basket, q.symbols)
		}
	}
	return before, basketSpender(c.basket, q.symbols), err
}

// bookSpender counts the other symbols of the command too, since each gets such a book.
func (st *Settings) bookSpender(ctx context.Context, q *inquiry, symbol string, book strategy.Settings) (s spender, err error) {
	book.Budget, err = st.db.Replicated.PresentBudget(ctx, symbol, book)
	s = spender{quote: st.symbols.QuoteOf(symbol), book: book, symbols: []string{symbol}, slots: 1}
	for _, other := range q.together {
		if other != symbol && st.symbols.QuoteOf(other) == s.quote {
			s.slots++
		}
	}
	return s, err
}

// addsMore reports whether a change raises what a portfolio gets regularly.
func addsMore(before, after *replicated.Basket) bool {
	return basketSpender(after, nil).adds.GreaterThan(basketSpender(before, nil).adds)
}

func basketSpender(b *replicated.Basket, samples []string) spender {
	s := spender{quote: b.Quote}
	if b.Follow != nil {
		s.adds = b.Follow.Add
		return s
	}
	s.book = b.Book()
	s.symbols, s.slots = samples, b.Hold
	if b.Given() {
		s.slots = min(b.Hold, len(b.Symbols))
	}
	return s
}

// plannedLoss returns what the deals of dca have lost when they all reach their last safety order, or grids on perpetuals at their last
// level. It is 0 if that is unknown.
func (s *spender) plannedLoss(q *inquiry) (worst decimal.Decimal) {
	scaler := s.scaler()
	if dca.Find(s.book.Strategy) == nil && scaler == nil {
		return worst
	}
	for _, symbol := range s.symbols {
		market, err := q.market(symbol) // it leaves a note if there is no price
		if err != nil || market.Price.IsZero() {
			continue
		}
		if scaler != nil {
			loss, _ := grid.PlannedLoss(scaler, market, &s.book) // the checks of the strategy report invalid settings
			worst = decimal.Max(worst, loss)
			continue
		}
		loss, err := dca.PlannedLoss(market, &s.book)
		if err == nil { // the checks of the strategy report invalid settings
			worst = decimal.Max(worst, loss)
		}
		if s.own != nil {
			loss, _ = dca.OwnLoss(market, &s.book, s.own) // likewise
			worst = decimal.Max(worst, loss)
		}
	}
	return worst.Mul(decimal.NewFromInt(int64(s.slots)))
}

// checkLossLimits returns an error if a loss limit would block a safety order of dca, or a level of a grid on a perpetual. A change that
// does not raise the loss passes.
func checkLossLimits(q *inquiry, limits strategy.AssetLimits, before, after spender) error {
	if !limits.LimitsLosses() {
		return nil
	}
	loss := after.plannedLoss(q)
	if before.quote == after.quote && !loss.GreaterThan(before.plannedLoss(q)) {
		return nil
	}
	var reached, flags []string
	for flag, limit := range map[string]decimal.Decimal{"daily-loss": limits.DailyLoss, "drawdown": limits.Drawdown} {
		if limit.Sign() > 0 && !loss.LessThan(limit) {
			reached = append(reached, fmt.Sprintf("the %s limit of %s", strings.ReplaceAll(flag, "-", " "), limit))
			flags = append(flags, fmt.Sprintf("--%s %s", flag, limitFor(loss)))
		}
	}
	if len(reached) == 0 {
		return nil
	}
	slices.Sort(reached)
	slices.Sort(flags)
	deals := "a deal loses %s %s before its last safety order"
	switch {
	case after.scaler() != nil && after.slots > 1:
		deals = fmt.Sprint(after.slots, " grids together lose %s %s on the way through their ranges to their last levels")
	case after.scaler() != nil:
		deals = "the grid loses %s %s on the way through its range to its last level"
	case after.slots > 1:
		deals = fmt.Sprint(after.slots, " deals together lose %s %s before their last safety orders")
	}
	return fmt.Errorf("%w: %s, which %s would block: lower --budget, or run 'hedgehog limits set --asset %s %s'", service.ErrSettings,
		fmt.Sprintf(deals, human.RoundMoney(loss), after.quote), strings.Join(reached, " and "), after.quote, strings.Join(flags, " "))
}

// limitFor returns a round limit above a loss. Its margin of a tenth covers slippage, and a price that passes an order's.
func limitFor(loss decimal.Decimal) decimal.Decimal {
	limit, step := loss.Mul(decimal.New(11, -1)), decimal.New(1, -8)
	for step.Shift(2).LessThan(limit) { // two significant digits
		step = step.Shift(1)
	}
	return limit.Div(step).Ceil().Mul(step)
}
