package strategy

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// The interfaces in this file are asked of Definition.Prototype, so their methods must not use the receiver.

// Seller is a Strategy that sells each position with a limit order. No exit beyond that order is ever reached.
type Seller interface {
	Strategy
	// SaleDistance returns the order's largest distance from the average price, as a fraction. p has all parameters, and fee is
	// a Market.Fee.
	SaleDistance(p Params, fee decimal.Decimal) decimal.Decimal
}

// Dealer is a Strategy whose position follows a Deal in lot 0: it opens at the market price, and then has safety orders. Its candles
// serve only to open a position (Input.LacksCandles), and it also decides while a user stops its book (Input.Stopping).
type Dealer interface {
	Seller
	// TrailsProfit reports whether a stop that follows the price takes the place of the sale. It gets only the parameters that are set.
	TrailsProfit(p Params) bool
}

// Ranger is a Strategy that trades within a range of prices. Its memory says where that is. The memory ends once the book is not on
// and has no position, so that a start begins anew.
type Ranger interface {
	Strategy
	// Range returns the function for the range with these parameters.
	Range(s *exchange.Symbol, p Params) RangeFunc
}

// Scaler is a Ranger whose one position in a perpetual grows and shrinks with the price, always in the same direction. Its book needs a
// stop price.
type Scaler interface {
	Ranger
	// CheckExits returns an error if the stop price, the other exits or the leverage do not suit the parameters. p has all of them.
	CheckExits(symbol *exchange.Symbol, s *Settings, p Params) error
	// Unrealized returns the profit at a price of the lots that a position holds, each against its own purchase. memory may be nil.
	Unrealized(p *Position, memory any, price decimal.Decimal) decimal.Decimal
}

// Rebuyer is a Strategy whose Wake.Below and Wake.Above serve only further purchases, so that a book without money can ignore them.
type Rebuyer interface {
	Strategy
	// WakesToBuy only marks the type.
	WakesToBuy()
}

// ShortSeller is a Strategy that opens only short positions, so that it needs a perpetual.
type ShortSeller interface {
	Strategy
	// SellsShort only marks the type.
	SellsShort()
}

// Requester is a Strategy that places the orders that users ask for. It has no budget.
type Requester interface {
	Strategy
	// TakesRequests only marks the type.
	TakesRequests()
}

// Follower is a Strategy that carries out Input.Task. Its basket decides how much it spends.
type Follower interface {
	Strategy
	// FollowsTasks only marks the type.
	FollowsTasks()
}

// Is reports whether a strategy implements the optional interface T.
func Is[T Strategy](d *Definition) bool {
	_, ok := d.Prototype.(T)
	return ok
}

// IsShort reports whether the strategy is a ShortSeller.
func (d *Definition) IsShort() bool { return Is[ShortSeller](d) }

// Direction returns the direction for which the prices that end a book are meant.
func (d *Definition) Direction() Terms { return Terms{Short: d.IsShort()} }

// Scales reports whether the strategy is a Scaler.
func (d *Definition) Scales() bool { return Is[Scaler](d) }

// NeedsPerpetual reports whether the strategy cannot trade a spot symbol.
func (d *Definition) NeedsPerpetual() bool { return d.IsShort() || d.Scales() }

// TakesRequests reports whether the strategy is a Requester.
func (d *Definition) TakesRequests() bool { return Is[Requester](d) }

// FollowsTasks reports whether the strategy is a Follower.
func (d *Definition) FollowsTasks() bool { return Is[Follower](d) }

// Trails reports whether a book with these settings has a trailing take-profit.
func (d *Definition) Trails(s *Settings) bool {
	dealer, ok := d.Prototype.(Dealer)
	return ok && dealer.TrailsProfit(s.Params)
}

// ProfitTarget is the parameter with which a Seller sets its profit after fees. A plain take-profit stands for it.
const ProfitTarget = "profit_target"

// DistanceToTarget is Seller.SaleDistance for a strategy with the parameter ProfitTarget.
func DistanceToTarget(p Params, fee decimal.Decimal) decimal.Decimal {
	received := whole.Sub(fee)
	return whole.Add(p[ProfitTarget]).Div(received.Mul(received)).Sub(whole)
}
