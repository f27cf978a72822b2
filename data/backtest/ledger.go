package backtest

import (
	"math"
	"math/big"
	"math/bits"
	"slices"

	"github.com/shopspring/decimal"

	"hedgehog/exchange"
)

// valuePlaces is the number of decimal places of an amount in the quote asset: those of a plain price plus those of
// a plain quantity.
const valuePlaces = 2 * exchange.UnitPlaces

// ledger tracks the equity of the account in the quote asset, starting with the budget. It records the
// highest equity, the maximum drawdown and the exposure over time.
//
// Amounts are integers of any size, in units of 10^-16 of the quote asset and in the scale of the quantities. Only
// costs, and values with more places, are rounded. Calculations reuse the fields a, b, value and remainder,
// because every trade may need them.
type ledger struct {
	base   string         // asset
	scale  exchange.Scale // of prices
	budget big.Int
	*holding
	cost        big.Int // of what is held, at the average price
	fees        big.Int // those in the base asset are valued at the price of their fill
	taken       big.Int // value of the fills as taker
	buys, sells int     // fills

	since    exchange.Micros // time until which inMarket and exposure are computed
	inMarket exchange.Micros // time with more than the remainder held
	exposure big.Int         // cost × µs

	peak                   big.Int // highest equity so far
	drawdown, drawdownPeak big.Int // maximum drawdown, and the peak before it
	value, a, b            big.Int // scratch
	remainder              big.Int // of divisions; also scratch

	// A trade at a price from low to high changes neither the peak nor the maximum drawdown.
	low, high exchange.Units
}

// holding is what the account holds between two fills. Its value at price p is cash + units × p. It is
// immutable, so that points of the equity curve can share it.
type holding struct {
	cash   big.Int // of the quote asset, starting with the budget
	units  big.Int // of the base asset
	places int32   // of units
}

func newLedger(symbol exchange.Symbol, budget decimal.Decimal) *ledger {
	l := &ledger{base: symbol.BaseAsset, scale: symbol.PriceScale(), holding: &holding{places: symbol.QuantityScale().Places()}, low: 1}
	setScaled(&l.budget, budget, valuePlaces)
	l.cash.Set(&l.budget)
	l.peak.Set(&l.budget)
	l.drawdownPeak.SetInt64(1)
	return l
}

// setScaled sets n to amount × 10^places.
func setScaled(n *big.Int, amount decimal.Decimal, places int32) {
	if u, ok := exchange.UnitsOf(amount); ok && u.Plain() && places == exchange.UnitPlaces {
		n.SetInt64(int64(u))
	} else {
		n.Set(amount.Shift(places).BigInt())
	}
}

// shift multiplies n by 10^places, rounding towards 0, and returns it.
func shift(n *big.Int, places int32) *big.Int {
	for places != 0 {
		step := min(max(places, -places), 18)
		if power := big.NewInt(int64(math.Pow10(int(step)))); places > 0 {
			n, places = n.Mul(n, power), places-step
		} else {
			n, places = n.Quo(n, power), places+step
		}
	}
	return n
}

// amountOf converts an integer of the ledger to an amount of the quote asset.
func amountOf(n *big.Int) decimal.Decimal { return decimal.NewFromBigInt(n, -valuePlaces) }

// apply adds a fill. remainder is the book's before it. The caller must call record with the price of the trade
// before and after it.
func (l *ledger) apply(f exchange.Fill, remainder decimal.Decimal) {
	l.advance(f.Time, remainder)
	quantity, commission := &l.b, &l.remainder
	setScaled(quantity, f.Quantity, l.places)
	next := &holding{places: l.places}
	if f.CommissionAsset == l.base {
		setScaled(commission, f.Commission, l.places)
		next.units.Sub(&l.units, commission)
		next.cash.Set(&l.cash)
		l.fees.Add(&l.fees, l.setValue(commission, f.Price))
	} else {
		setScaled(commission, f.Commission, valuePlaces)
		next.units.Set(&l.units)
		next.cash.Sub(&l.cash, commission)
		l.fees.Add(&l.fees, commission)
	}
	l.setValue(quantity, f.Price)
	if !f.Maker {
		l.taken.Add(&l.taken, &l.value)
	}
	if f.Side == exchange.Buy {
		l.buys++
		next.cash.Sub(&next.cash, &l.value)
		next.units.Add(&next.units, quantity)
		l.cost.Add(&l.cost, &l.value)
	} else {
		l.sells++
		next.cash.Add(&next.cash, &l.value)
		if next.units.Sign() > 0 {
			l.value.Mul(&l.cost, quantity)
			l.a.QuoRem(&l.value, &next.units, &l.remainder)
			l.cost.Sub(&l.cost, &l.a)
		}
		next.units.Sub(&next.units, quantity)
	}
	l.holding = next
	l.low, l.high = 1, 0
}

// setValue sets value to what units of the base asset cost at the price, and returns it. It uses a. A price with slippage
// can have more digits than Units.
func (l *ledger) setValue(units *big.Int, price decimal.Decimal) *big.Int {
	if u, ok := exchange.UnitsOf(price); ok {
		n, places := u.Split()
		return shift(l.value.Mul(units, l.a.SetInt64(n)), valuePlaces-l.places-places)
	}
	setScaled(&l.value, price.Mul(decimal.NewFromBigInt(units, -l.places)), valuePlaces)
	return &l.value
}

// advance adds the time until now to inMarket and exposure. remainder is what ended positions have left.
func (l *ledger) advance(now exchange.Micros, remainder decimal.Decimal) {
	if d := now - l.since; l.since > 0 && l.units.Sign() > 0 {
		if setScaled(&l.a, remainder, l.places); l.units.Cmp(&l.a) > 0 {
			l.inMarket += d
		}
		l.exposure.Add(&l.exposure, l.a.Mul(&l.cost, l.b.SetInt64(int64(d))))
	}
	l.since = now
}

// record updates the peak and the maximum drawdown with the equity at the price, and recomputes low and high.
// It does nothing if the price is from low to high.
func (l *ledger) record(price exchange.Units) {
	if price.Within(l.low, l.high) {
		return
	}
	l.valueAt(price, &l.value)
	if l.value.Cmp(&l.peak) > 0 {
		l.peak.Set(&l.value)
	} else {
		// Is (peak − value) / peak larger than drawdown / drawdownPeak?
		l.a.Sub(&l.peak, &l.value)
		l.b.Mul(&l.a, &l.drawdownPeak)
		l.value.Mul(&l.drawdown, &l.peak)
		if l.b.Cmp(&l.value) > 0 {
			l.drawdown.Set(&l.a)
			l.drawdownPeak.Set(&l.peak)
		}
	}
	if l.units.Sign() <= 0 {
		l.low, l.high = 0, math.MaxInt64
		return
	}
	// The equity has a new peak above the price (peak − cash) / units.
	l.a.Sub(&l.peak, &l.cash)
	l.high = l.scale.Units(l.quotient())
	// The drawdown has a new maximum below the price
	// (peak × (drawdownPeak − drawdown) / drawdownPeak − cash) / units.
	l.a.Sub(&l.drawdownPeak, &l.drawdown)
	l.b.Mul(&l.a, &l.peak)
	l.a.QuoRem(&l.b, &l.drawdownPeak, &l.remainder)
	l.a.Sub(&l.a, &l.cash)
	l.low = l.scale.Units(l.quotient() + 1)
}

// quotient returns the price a / units in its scale, rounded down and limited to the range of a price.
func (l *ledger) quotient() int64 {
	shift(&l.a, l.scale.Places()+l.places-valuePlaces)
	switch l.b.QuoRem(&l.a, &l.units, &l.remainder); {
	case l.b.Sign() <= 0:
		return 0
	case !l.b.IsInt64():
		return math.MaxInt64 - 1
	default:
		return l.b.Int64()
	}
}

// profit returns the equity at the price minus the budget, in the quote asset.
func (l *ledger) profit(price exchange.Units) decimal.Decimal {
	l.valueAt(price, &l.value)
	return amountOf(l.value.Sub(&l.value, &l.budget))
}

// equity returns the equity at the price, in the quote asset, for statistics.
func (l *ledger) equity(price exchange.Units) float64 {
	l.valueAt(price, &l.value)
	return scaledFloat(&l.value, valuePlaces)
}

// scaledFloat returns about n / 10^places. Unlike the exact conversions, it does not allocate.
func scaledFloat(n *big.Int, places int) float64 {
	value := 0.0
	for _, word := range slices.Backward(n.Bits()) {
		value = math.Ldexp(value, bits.UintSize) + float64(word)
	}
	return float64(n.Sign()) * value / math.Pow10(places)
}

// floatOf returns about d, for statistics.
func floatOf(d decimal.Decimal) float64 { return scaledFloat(d.Coefficient(), -int(d.Exponent())) }

// valueAt sets value to the value of the holding at the price.
func (h *holding) valueAt(price exchange.Units, value *big.Int) {
	n, places := price.Split()
	shift(value.Mul(&h.units, big.NewInt(n)), valuePlaces-h.places-places)
	value.Add(value, &h.cash)
}

// maxDrawdown returns the maximum drawdown, in the quote asset and as a fraction of the peak.
func (l *ledger) maxDrawdown() (amount, share decimal.Decimal) {
	return amountOf(&l.drawdown), shareOf(&l.drawdown, &l.drawdownPeak)
}

// shareOf returns part / whole, rounded to sharePlaces. whole must be positive, and part not negative.
func shareOf(part, whole *big.Int) decimal.Decimal {
	var n big.Int
	n.Mul(part, n.SetInt64(2*1e8)) // 10^sharePlaces
	n.Add(&n, whole)
	var twice big.Int
	return decimal.NewFromBigInt(n.Quo(&n, twice.Lsh(whole, 1)), -sharePlaces)
}

// sharePlaces is the number of decimal places of a fraction.
const sharePlaces = 8
