package portfolio

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// The directions of a position.
const (
	Long  = "long"
	Short = "short"
	Flat  = "flat"
)

// Perpetuals returns the members that are perpetuals, sorted: all or none. s may be nil.
func (s *State) Perpetuals() []string {
	if s == nil {
		return nil
	}
	return slices.DeleteFunc(s.all(), func(symbol string) bool { return !exchange.IsPerpetual(symbol) })
}

// HasPerpetuals reports whether the change names a perpetual. c may be nil.
func (c *Change) HasPerpetuals() bool {
	return c != nil && slices.ContainsFunc(slices.AppendSeq(slices.Clone(c.Symbols), maps.Keys(c.Weights)), exchange.IsPerpetual)
}

// checkPerpetuals returns an error if the portfolio mixes perpetuals with spot symbols, or would have to resize positions.
func (s *State) checkPerpetuals() error {
	switch perpetuals, spot := s.Perpetuals(), slices.DeleteFunc(s.all(), exchange.IsPerpetual); {
	case len(perpetuals) == 0:
		return nil
	case len(spot) > 0:
		return fmt.Errorf("a portfolio cannot mix the perpetual %s with the spot symbol %s: use one portfolio for each kind", perpetuals[0], spot[0])
	case !s.Drift.IsZero() || s.Every != "" || !s.Add.IsZero():
		return errors.New("a portfolio of perpetuals trades only when its weights or budget change: leave out --drift, --every and --add")
	default:
		return nil
	}
}

// mustClose reports whether the member's position is that of a former trade, or a perpetual's that was opened for another weight.
func (m *Member) mustClose(symbol string, b strategy.BookState) bool {
	return b.Totals.Positions > 0 && (m.Replaces || exchange.IsPerpetual(symbol) && !m.Opened.Equal(m.Weight))
}

// reopens reports whether the member is closing its position in order to open another.
func (m *Member) reopens(symbol string) bool {
	return m.Stage == selling && !m.Weight.IsZero() && (m.Replaces || exchange.IsPerpetual(symbol))
}

// noteSmallEntry adds a note if a limit, the lot size or a partial fill has left much of an entry's cash unused.
func (s *State) noteSmallEntry(symbol string, t strategy.Totals) {
	m := s.Members[symbol]
	if granted := t.Invested.Add(t.Cash).Sub(m.Task.Cash); t.Invested.LessThan(granted.Mul(mostly)) {
		s.note(m, "%s: "+string(SmallEntry), symbol, t.Invested.Round(2), granted.Round(2))
		if m.Task.Held.Sign() > 0 {
			s.note(m, "%s: a lower weight or budget opens at most %s", symbol, m.Task.Held.RoundFloor(exchange.UnitPlaces))
		}
	}
}

// perpetualOrders returns the order for a perpetual's task, or reports that the task is done. p has no live entry or exit.
func (f *follower) perpetualOrders(p *strategy.Position, in *strategy.Input) (orders []strategy.TargetOrder, done bool) {
	o := strategy.TargetOrder{Side: in.Task.Side, Leg: freeLeg(p, in.Task.Side)}
	switch {
	case o.Side == exchange.Sell && p != nil && p.Held.IsZero(): // it ends once its stop is cancelled
		return nil, false
	case o.Side == exchange.Sell && p != nil:
		return []strategy.TargetOrder{o}, false
	case o.Side != exchange.Buy || p != nil && p.Bought.Sign() > 0:
		return nil, true
	}
	o.Short, o.Reopens, o.Spend = in.Task.Short, in.Task.Reopens, in.Cash.Sub(in.Task.Cash)
	if most := f.symbol.MarketLimit(in.Price); most.Sign() > 0 {
		o.Spend = decimal.Min(o.Spend, exchange.Margin(most.Mul(in.Price).Mul(largestPart), f.leverage))
	}
	pricing := exchange.Pricing{Market: in.Price, Leverage: f.leverage, Fee: f.fee}
	quantity := pricing.Quantity(o.Spend, &f.symbol)
	if most := in.Task.Held; most.Sign() > 0 && quantity.GreaterThan(most) {
		quantity = f.symbol.FloorQuantity(most)
		o.Quantity = quantity
	}
	if !f.isEnough(quantity, in.Price) {
		return nil, true
	}
	return []strategy.TargetOrder{o}, false
}
