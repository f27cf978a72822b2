package backtest

import (
	"math"
	"slices"

	"hedgehog/data/imported"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// AppendCandle appends four trades that stand for the trades of a candle: at its open, low, high and close
// price. The high comes before the low if the candle closed below its open. The first trade has the given id,
// and the others have the ids after it. If the volume is too large for four trades, each is repeated. For a
// candle without volume, AppendCandle appends nothing.
func AppendCandle(trades []exchange.Trade, id int64, c *exchange.Candle) []exchange.Trade {
	return AppendCandles(trades, id, c.Minutes, []exchange.UnitCandle{c.InUnits()})
}

// AppendCandles is AppendCandle for many candles of the given length.
func AppendCandles(trades []exchange.Trade, id int64, minutes int, candles []exchange.UnitCandle) []exchange.Trade {
	length := exchange.Minutes(minutes)
	at := [...]exchange.Micros{0, length / 4, length / 2, length - 1}
	for i := range candles {
		c := &candles[i]
		volume, repeats := c.Volume, 1
		if volume == 0 {
			if c.Exact == nil || c.Exact.Volume.IsZero() {
				continue
			}
			volume, repeats = splitVolume(c.Exact.Volume)
		}
		prices := [...]exchange.Units{c.Open, c.Low, c.High, c.Close} // 0 if one does not fit, which a run refuses
		if c.Exact != nil {
			prices = roundedPrices(c.Exact)
		}
		if prices[3] < prices[0] {
			prices[1], prices[2] = prices[2], prices[1]
		}
		n := len(trades)
		trades = slices.Grow(trades, 4*repeats)[:n+4*repeats]
		for j := range prices {
			for range repeats {
				t := &trades[n]
				t.ID, t.Time, t.Price, t.Quantity, t.BuyerIsMaker = id, c.StartTime+at[j], prices[j], max(volume/4, 1), false
				id, n = id+1, n+1
			}
		}
	}
	return trades
}

// roundedPrices returns the open, low, high and close of a candle, or 0 for one that cannot be rounded. Imports of
// release 0.4 have stored prices with any number of places.
func roundedPrices(c *exchange.Candle) (prices [4]exchange.Units) {
	for i, exact := range [...]decimal.Decimal{c.Open, c.Low, c.High, c.Close} {
		if price, _, err := imported.RoundPrice(exact); err == nil {
			if u, fits := exchange.UnitsOf(price); fits {
				prices[i] = u
			}
		}
	}
	return prices
}

// splitVolume halves a volume until a part fits into Units.
func splitVolume(volume decimal.Decimal) (part exchange.Units, parts int) {
	units := volume.Shift(exchange.UnitPlaces).BigInt()
	halvings := max(units.BitLen()-63, 0)
	if halvings > maxHalvings {
		return math.MaxInt64, 1 << maxHalvings
	}
	return exchange.Units(units.Rsh(units, uint(halvings)).Int64()), 1 << halvings
}

// maxHalvings allows for a volume of 377 trillion, more than any coin has in a day.
const maxHalvings = 12
