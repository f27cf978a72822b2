package sim

import (
	"fmt"
	"math"
	"math/big"
	"math/bits"
	"sort"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// average computes the volume-weighted average price of the trades within window of the
// newest one. The sums are exact integers. They are only computed when price is called: a
// backtest adds thousands of trades between two calls, and most of them leave the window
// before the next call.
type average struct {
	window exchange.Micros // 0: the average is the price of the newest trade
	last   exchange.Trade  // newest trade; zero before the first

	// trades[oldest:] are the trades in the window, trades[oldest:summed] those in the sums.
	trades         []exchange.Trade
	oldest, summed int
	compactAt      int     // length of trades at which trades[:oldest] is deleted
	quantity       uint128 // sum of quantities, in exchange.Units
	quote          uint128 // sum of price × quantity, in exchange.Units squared
	// Those two have the trades with plain amounts, and these the others.
	wideQuantity, wideQuote decimal.Decimal
}

// add adds trades, at least one, in order of time. Prices and quantities must be positive.
func (a *average) add(trades ...exchange.Trade) {
	a.last = trades[len(trades)-1]
	if a.window == 0 {
		return
	}
	if limit := a.last.Time - a.window; trades[0].Time < limit {
		// All earlier trades are out of the window too.
		a.trades, a.oldest, a.summed, a.quantity, a.quote = a.trades[:0], 0, 0, uint128{}, uint128{}
		a.wideQuantity, a.wideQuote = decimal.Decimal{}, decimal.Decimal{}
		trades = trades[firstFrom(trades, limit):]
	}
	a.trades = append(a.trades, trades...)
	if len(a.trades) >= a.compactAt {
		a.evict()
		a.trades = a.trades[:copy(a.trades, a.trades[a.oldest:])]
		a.summed -= a.oldest
		a.oldest = 0
		a.compactAt = max(2*len(a.trades), 1024) // doubling keeps the cost per trade constant
	}
}

// price returns the average, rounded to eight places unless a trade has more, or zero before the first trade.
func (a *average) price() decimal.Decimal {
	switch {
	case a.last.Price == 0:
		return decimal.Zero
	case a.window == 0:
		return a.last.Price.Decimal()
	}
	a.sum()
	if a.wideQuantity.IsZero() && a.quantity.high == 0 && a.quote.high < a.quantity.low { // the quotient fits into 64 bits
		if p, rest := bits.Div64(a.quote.high, a.quote.low, a.quantity.low); p < math.MaxInt64 {
			if rest >= a.quantity.low-rest {
				p++ // round half up
			}
			return exchange.Units(p).Decimal()
		}
	}
	quote := decimal.NewFromBigInt(a.quote.big(), -2*exchange.UnitPlaces)
	quantity := decimal.NewFromBigInt(a.quantity.big(), -exchange.UnitPlaces)
	if a.wideQuantity.IsZero() {
		return quote.DivRound(quantity, exchange.UnitPlaces)
	}
	return exchange.AveragePrice(quote.Add(a.wideQuote), quantity.Add(a.wideQuantity))
}

// sum updates the sums to the trades in the window.
func (a *average) sum() {
	a.evict()
	quantity, quote, trades := a.quantity, a.quote, a.trades[a.summed:]
	for i := range trades {
		if t := &trades[i]; !isPlain(t) {
			a.addWide(t.Price.Decimal(), t.Quantity.Decimal())
			continue
		}
		quantity.add(uint128{low: uint64(trades[i].Quantity)})
		quote.add(quoteAmount(&trades[i]))
	}
	a.quantity, a.quote = quantity, quote
	a.summed = len(a.trades)
}

func (a *average) addWide(price, quantity decimal.Decimal) {
	a.wideQuantity, a.wideQuote = a.wideQuantity.Add(quantity), a.wideQuote.Add(price.Mul(quantity))
}

// evict removes the trades that have left the window from the window and the sums.
func (a *average) evict() {
	limit := a.last.Time - a.window
	for a.oldest < a.summed && a.trades[a.oldest].Time < limit {
		if t := &a.trades[a.oldest]; isPlain(t) {
			a.quantity.subtract(uint128{low: uint64(t.Quantity)})
			a.quote.subtract(quoteAmount(t))
		} else {
			a.addWide(t.Price.Decimal(), t.Quantity.Decimal().Neg())
		}
		a.oldest++
	}
	if a.oldest == a.summed {
		a.oldest += firstFrom(a.trades[a.oldest:], limit)
		a.summed = a.oldest
	}
}

// firstFrom returns the index of the first trade at or after limit.
func firstFrom(trades []exchange.Trade, limit exchange.Micros) int {
	return sort.Search(len(trades), func(i int) bool { return trades[i].Time >= limit })
}

// quoteAmount returns price × quantity, which must be plain.
func quoteAmount(t *exchange.Trade) (quote uint128) {
	quote.high, quote.low = bits.Mul64(uint64(t.Price), uint64(t.Quantity))
	return quote
}

// uint128 is an unsigned 128-bit integer.
type uint128 struct{ high, low uint64 }

func (s *uint128) add(o uint128) {
	var carry uint64
	s.low, carry = bits.Add64(s.low, o.low, 0)
	s.high, _ = bits.Add64(s.high, o.high, carry)
}

func (s uint128) times(n uint64) uint128 {
	high, low := bits.Mul64(s.low, n)
	return uint128{high + s.high*n, low}
}

func (s *uint128) subtract(o uint128) {
	var borrow uint64
	s.low, borrow = bits.Sub64(s.low, o.low, 0)
	s.high, _ = bits.Sub64(s.high, o.high, borrow)
}

// MarshalText implements encoding.TextMarshaler with the number in decimal.
func (s uint128) MarshalText() ([]byte, error) { return s.big().MarshalText() }

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *uint128) UnmarshalText(text []byte) error {
	n := new(big.Int)
	if err := n.UnmarshalText(text); err != nil || n.Sign() < 0 || n.BitLen() > 128 {
		return fmt.Errorf("%.50q is not an unsigned 128-bit integer", text)
	}
	s.high, s.low = new(big.Int).Rsh(n, 64).Uint64(), new(big.Int).And(n, new(big.Int).SetUint64(math.MaxUint64)).Uint64()
	return nil
}

func (s uint128) big() *big.Int {
	n := new(big.Int).SetUint64(s.high)
	return n.Lsh(n, 64).Or(n, new(big.Int).SetUint64(s.low))
}
