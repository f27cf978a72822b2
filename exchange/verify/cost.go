package verify

import (
	"context"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// MaxPositions limits the positions of a run. If nothing is repeated, it takes 15 at Binance and 13 at OKX.
// A position that two entries make counts once, since they pay the fees of one.
const MaxPositions = 20

var (
	// toleratedRise is the factor by which the price may rise before a Cost is outdated.
	toleratedRise = decimal.New(103, -2)
	// priceReserve covers such a rise before the run, another during it, and a third while a position is open.
	priceReserve = decimal.New(11, -1)
)

// Cost is what the checks of orders can cost at a futures exchange.
type Cost struct {
	symbol exchange.Symbol
	price  decimal.Decimal
	rate   decimal.Decimal // the account's highest fee rate
}

// EstimateCost returns the cost for a perpetual at its present price. It places no order.
func EstimateCost(ctx context.Context, x exchange.Exchange, name string) (Cost, error) {
	info, err := x.ExchangeInfo(ctx)
	if err != nil {
		return Cost{}, err
	}
	symbol, err := info.Symbol(name)
	if err != nil {
		return Cost{}, err
	}
	price, err := lastPrice(ctx, x, name)
	if err != nil {
		return Cost{}, err
	}
	rates, err := x.Commission(ctx, name)
	if err != nil {
		return Cost{}, err
	}
	return Cost{symbol: symbol, price: price, rate: rates.Highest()}, nil
}

// Warning returns what a user must accept before the checks trade in a real account.
func (c Cost) Warning() string {
	return fmt.Sprintf("The check trades with REAL MONEY, and we have run it only against a simulation. It takes some minutes.\n"+
		"One after the other, it opens at most %d positions of %s %s in %s, long or short, at leverage %d.\n"+
		"It pays at most %s %s in fees, and needs %s %[7]s in the futures wallet. Price moves and funding can add losses.\n"+
		"Risk limits and halts do not apply, and most positions have no stop. No strategy may trade the symbol meanwhile.\n"+
		"Ctrl-C closes the position. If the check is killed or loses its connection, close it and cancel its orders at the exchange.",
		MaxPositions, c.quantity(), c.symbol.BaseAsset, c.symbol.Name, leverage, c.fees(), c.symbol.QuoteAsset, c.Balance())
}

// Balance returns the free amount of the quote asset that the margin and the fees need.
func (c Cost) Balance() decimal.Decimal {
	margin := c.value().Mul(priceReserve).Div(decimal.NewFromInt(leverage))
	return margin.Add(c.fees()).RoundCeil(0)
}

// Covers reports whether the Warning of c still holds for a later estimate. The zero Cost covers nothing.
func (c Cost) Covers(later Cost) bool {
	if c.symbol.Name != later.symbol.Name || later.rate.GreaterThan(c.rate) {
		return false
	}
	return later.value().LessThanOrEqual(c.value().Mul(toleratedRise))
}

// half returns the smallest order, also after the price has fallen by about 3 %. A position is twice that, so that a part of it
// can be added or closed.
func (c Cost) half() decimal.Decimal {
	f := c.symbol.Filters
	aboveMinimumValue := c.symbol.FloorQuantity(f.MinNotional.Mul(toleratedRise).Div(c.price)).Add(f.StepSize)
	return decimal.Highest(aboveMinimumValue, f.MinQuantity, f.MarketMinQuantity)
}

func (c Cost) quantity() decimal.Decimal { return c.half().Add(c.half()) }

func (c Cost) value() decimal.Decimal { return c.quantity().Mul(c.price) }

func (c Cost) fees() decimal.Decimal {
	perOrder := c.value().Mul(priceReserve).Mul(c.rate)
	return perOrder.Mul(decimal.NewFromInt(2 * MaxPositions)).RoundCeil(2)
}

// reservePosition must precede each entry. It returns a skipError if the entry would be in vain, or could exceed the cost.
func (s *session) reservePosition(ctx context.Context) error {
	if s.Confirmed != nil && !s.result.passed() {
		return errCannotPass
	}
	if s.positions == MaxPositions {
		return skipError(fmt.Sprintf("the limit of %d positions is reached; try again, or choose another symbol", MaxPositions))
	}
	price, err := lastPrice(ctx, s.Exchange, s.symbol.Name)
	if err != nil {
		return err
	}
	if price.GreaterThan(s.cost.price.Mul(toleratedRise)) {
		return skipError("the price has risen so far that the fees could exceed their limit; try again")
	}
	s.positions++
	s.entries = nil
	return nil
}

func lastPrice(ctx context.Context, x exchange.Exchange, symbol string) (decimal.Decimal, error) {
	last, err := x.TradesFrom(ctx, symbol, 0, 1)
	if err != nil {
		return decimal.Zero, err
	}
	if len(last) == 0 || !last[0].Price.Decimal().IsPositive() {
		return decimal.Zero, skipError(symbol + " has no trades yet; choose another symbol")
	}
	return last[0].Price.Decimal(), nil
}
