// Package strategytest helps to test strategies: it builds their inputs and formats their plans.
package strategytest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// D parses a decimal number. It panics if text is not one.
func D(text string) decimal.Decimal { return decimal.RequireFromString(text) }

// Market returns the market XRPUSDT with rules of the real exchange, a fee of 0.1 % and a budget of
// 1000.
func Market(price string) strategy.Market {
	return strategy.Market{Fee: D("0.001"), Budget: D("1000"), Price: D(price), Symbol: exchange.Symbol{
		Name: "XRPUSDT", Status: exchange.StatusTrading, BaseAsset: "XRP", QuoteAsset: "USDT",
		BaseAssetPrecision: 8, QuoteAssetPrecision: 8,
		Filters: exchange.Filters{
			TickSize: D("0.0001"), MinQuantity: D("0.1"), StepSize: D("0.1"),
			NotionalFilter: "NOTIONAL", MinNotional: D("10"), ApplyMinToMarket: true,
		},
	}}
}

// New returns an instance with the given parameters, as NAME=VALUE, and the defaults of the others.
func New(tb testing.TB, d *strategy.Definition, m strategy.Market, set ...string) strategy.Strategy {
	tb.Helper()
	s, err := TryNew(d, m, set...)
	if err != nil {
		tb.Fatal(err)
	}
	return s
}

// TryNew is like New but returns the error.
func TryNew(d *strategy.Definition, m strategy.Market, set ...string) (strategy.Strategy, error) {
	given := make(strategy.Params)
	for _, text := range set {
		name, value, _ := strings.Cut(text, "=")
		given[name] = D(value)
	}
	params, err := d.Complete(given)
	if err != nil {
		return nil, err
	}
	return d.New(m, params)
}

// Order returns an order that was filled for executed of its quantity.
func Order(side exchange.Side, leg int, state strategy.OrderState, price, quantity, executed string) strategy.Order {
	o := strategy.Order{Leg: leg, Attempt: 1, State: state, Order: exchange.Order{
		Side: side, Type: exchange.Limit, Status: exchange.New, Price: D(price),
		OriginalQuantity: D(quantity), ExecutedQuantity: D(executed), QuoteQuantity: D(price).Mul(D(executed)),
	}}
	switch {
	case state != strategy.Closed:
	case o.ExecutedQuantity.Equal(o.OriginalQuantity):
		o.Status = exchange.Filled
	default:
		o.Status = exchange.Canceled
	}
	return o
}

// Position returns the position that the orders make, without commissions.
func Position(lot int, orders ...strategy.Order) *strategy.Position {
	p := &strategy.Position{Lot: lot, Orders: orders}
	for _, o := range orders {
		if o.Side == exchange.Buy {
			p.Bought, p.Cost = p.Bought.Add(o.ExecutedQuantity), p.Cost.Add(o.QuoteQuantity)
		} else {
			p.Sold, p.Income = p.Sold.Add(o.ExecutedQuantity), p.Income.Add(o.QuoteQuantity)
		}
	}
	p.Held = p.Bought.Sub(p.Sold)
	return p
}

// Closes returns n close prices: the latest ones, and the price start before them.
func Closes(start float64, n int, latest ...float64) []float64 {
	return append(slices.Repeat([]float64{start}, n-len(latest)), latest...)
}

// failer is a testing.TB or a *rapid.T.
type failer interface {
	Helper()
	Fatal(args ...any)
}

// Decide returns the strategy's plan for in.
func Decide(tb failer, s strategy.Strategy, in strategy.Input) strategy.Plan {
	tb.Helper()
	plan, err := s.Decide(&in)
	if err != nil {
		tb.Fatal(err)
	}
	return plan
}

// Format returns a plan as text: its orders as "LOT.LEG SIDE PRICE QUANTITY", separated by commas,
// and when the strategy wants to be woken.
func Format(p strategy.Plan) string {
	var parts []string
	for _, o := range p.Orders {
		text := fmt.Sprintf("%d.%d %s", o.Lot, o.Leg, strings.ToLower(string(o.Side)))
		if o.Short {
			text += " short"
		}
		switch {
		case o.Keep:
			text += " keep"
		case o.Price.IsZero():
			text += " market"
		default:
			text += " " + o.Price.String()
		}
		if !o.Spend.IsZero() {
			text += " for " + o.Spend.String()
		}
		parts = append(parts, text)
	}
	if p.Wake.EveryTrade {
		return strings.Join(append(parts, "wake at every trade"), ", ")
	}
	if !p.Wake.Below.IsZero() {
		parts = append(parts, "wake below "+p.Wake.Below.String())
	}
	if !p.Wake.Above.IsZero() {
		parts = append(parts, "wake above "+p.Wake.Above.String())
	}
	return strings.Join(parts, ", ")
}
