package aggregator

import "hedgehog/exchange"

// Candles holds the open candles of one symbol, one for each length. The zero value
// has none and is ready to use.
type Candles struct {
	open [len(exchange.CandleMinutes)]openCandle      // one without trades is not open
	from [len(exchange.CandleMinutes)]exchange.Micros // earlier trades do not open a candle
}

// openCandle is a candle to which trades are added. Units avoid allocations for each trade.
type openCandle struct {
	start                  exchange.Micros
	open, high, low, close exchange.Units
	volume                 exchange.Volume
	trades                 int64
}

func (c *openCandle) add(t *exchange.TradeEvent) {
	if c.trades == 0 {
		c.open, c.high, c.low = t.Price, t.Price, t.Price
	}
	c.high, c.low, c.close = c.high.Max(t.Price), c.low.Min(t.Price), t.Price
	c.volume.Add(t.Quantity)
	c.trades++
}

func (c *openCandle) candle(symbol string, minutes int) *exchange.Candle {
	return &exchange.Candle{
		Symbol: symbol, Minutes: minutes, StartTime: c.start,
		Open: c.open.Decimal(), High: c.high.Decimal(), Low: c.low.Decimal(), Close: c.close.Decimal(),
		Volume: c.volume.Decimal(), Trades: c.trades,
	}
}

// SkipUntil makes the candles of the given length begin with the first trade at t or later.
func (c *Candles) SkipUntil(minutes int, t exchange.Micros) {
	for i, m := range exchange.CandleMinutes {
		if m == minutes {
			c.from[i] = t
		}
	}
}

// Drop discards the open candles.
func (c *Candles) Drop() { clear(c.open[:]) }

// Add adds a trade to the open candles. It appends the candles that the trade
// completes to complete, shortest first, and returns the extended slice. A trade with a
// time before the open candle is added to that candle.
func (c *Candles) Add(t *exchange.TradeEvent, complete []*exchange.Candle) []*exchange.Candle {
	for i, minutes := range exchange.CandleMinutes {
		open := &c.open[i]
		if open.trades == 0 && t.TradeTime < c.from[i] {
			continue
		}
		start := exchange.CandleStart(t.TradeTime, minutes)
		if open.trades > 0 && start > open.start {
			complete = append(complete, open.candle(t.Symbol, minutes))
			*open = openCandle{}
		}
		if open.trades == 0 {
			open.start = start
		}
		open.add(t)
	}
	return complete
}
