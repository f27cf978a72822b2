package backtest

import (
	"slices"

	"hedgehog/data/imported"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// AppendCandle appends four trades that stand for the trades of a candle: at its open, low, high and close
// price. The high comes before the low if the candle closed below its open. The first trade has the given id,
// and the others have the ids after it. For a candle without volume, AppendCandle appends nothing.
func AppendCandle(trades []exchange.Trade, id int64, c *exchange.Candle) []exchange.Trade {
	return AppendCandles(trades, id, c.Minutes, []exchange.UnitCandle{c.InUnits()})
}

// AppendCandles is AppendCandle for many candles of the given length.
func AppendCandles(trades []exchange.Trade, id int64, minutes int, candles []exchange.UnitCandle) []exchange.Trade {
	length := exchange.Minutes(minutes)
	at := [...]exchange.Micros{0, length / 4, length / 2, length - 1}
	trades = slices.Grow(trades, 4*len(candles))
	for i := range candles {
		c := &candles[i]
		volume := c.Volume
		if volume == 0 && c.Exact != nil {
			volume, _ = exchange.RoundUnits(c.Exact.Volume)
		}
		if volume == 0 {
			continue
		}
		prices := [...]exchange.Units{c.Open, c.Low, c.High, c.Close} // 0 if one does not fit, which a run refuses
		if c.Exact != nil || !(c.Open|c.Low|c.High|c.Close).Plain() && !c.High.Less(noisy) {
			prices = roundedPrices(c.Candle("", minutes))
		}
		if prices[3].Less(prices[0]) {
			prices[1], prices[2] = prices[2], prices[1]
		}
		n, quantity := len(trades), partOf(volume, 4)
		trades = trades[:n+4]
		for j := range prices {
			t := &trades[n+j]
			t.ID, t.Time, t.Price, t.Quantity, t.BuyerIsMaker = id, c.StartTime+at[j], prices[j], quantity, false
			id++
		}
	}
	return trades
}

// From the price noisy on, more than 8 decimal places are the noise of floating-point numbers.
const noisy exchange.Units = 1e6

// roundedPrices returns the open, low, high and close of a candle, or 0 for one that cannot be rounded. Imports of
// release 0.4 have stored prices with any number of places.
func roundedPrices(c exchange.Candle) (prices [4]exchange.Units) {
	for i, exact := range [...]decimal.Decimal{c.Open, c.Low, c.High, c.Close} {
		if price, _, err := imported.RoundPrice(exact); err == nil {
			if u, fits := exchange.UnitsOf(price); fits {
				prices[i] = u
			}
		}
	}
	return prices
}

// partOf returns a half or a quarter of a quantity, rounded down but above 0.
func partOf(quantity, parts exchange.Units) exchange.Units {
	if quantity.Plain() {
		return max(quantity/parts, 1)
	}
	return partOfWide(quantity, int64(parts))
}

func partOfWide(quantity exchange.Units, parts int64) exchange.Units {
	n, places := quantity.Split()
	if places+2 <= exchange.MaxPlaces && n < 1e15 { // two more places make it exact
		n, places = 100*n, places+2
	}
	part, _ := exchange.NewUnits(uint64(max(n/parts, 1)), places)
	return part
}
