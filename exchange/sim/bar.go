package sim

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// bar summarizes consecutive trades. Its sums are exact. They are integers as far as possible, since there are thousands
// of bars for each symbol.
type bar struct {
	Start      exchange.Micros `json:"start"`
	Open       exchange.Units  `json:"open"`
	High       exchange.Units  `json:"high"`
	Low        exchange.Units  `json:"low"`
	Close      exchange.Units  `json:"close"`
	Volume     uint128         `json:"volume"` // in exchange.Units
	Taker      uint128         `json:"taker"`  // likewise, bought by takers
	Quote      uint128         `json:"quote"`  // sum of price × quantity, in exchange.Units squared
	TakerQuote uint128         `json:"taker_quote"`
	Wide       *wideSums       `json:"wide,omitempty"` // what these four lack
	FirstID    int64           `json:"first_id"`
	LastID     int64           `json:"last_id"`
	Trades     int64           `json:"trades"`
}

// barOf returns the bar of one trade, which starts with it.
func barOf(t exchange.Trade) bar {
	b := bar{Start: t.Time, Open: t.Price, High: t.Price, Low: t.Price, Close: t.Price, FirstID: t.ID, LastID: t.ID, Trades: 1}
	if !isPlain(&t) {
		taker := t.Quantity
		if t.BuyerIsMaker {
			taker = 0
		}
		b.Wide = wideSumsOf(t.Price.Decimal(), t.Quantity.Decimal(), taker.Decimal())
		return b
	}
	b.Volume, b.Quote = uint128{low: uint64(t.Quantity)}, quoteAmount(&t)
	if !t.BuyerIsMaker {
		b.Taker, b.TakerQuote = b.Volume, b.Quote
	}
	return b
}

// add adds the next trades. The start of b remains.
func (b *bar) add(next bar) {
	if b.Trades == 0 {
		b.Open, b.High, b.Low, b.FirstID = next.Open, next.High, next.Low, next.FirstID
	}
	b.High, b.Low, b.Close = b.High.Max(next.High), b.Low.Min(next.Low), next.Close
	b.Volume.add(next.Volume)
	b.Taker.add(next.Taker)
	b.Quote.add(next.Quote)
	b.TakerQuote.add(next.TakerQuote)
	b.Wide = b.Wide.plus(next.Wide)
	b.LastID = next.LastID
	b.Trades += next.Trades
}

// kline returns the bar as a kline that ends at a time.
func (b *bar) kline(symbol string, end exchange.Micros) Kline {
	const places = exchange.UnitPlaces
	sums := b.Wide.plus(&wideSums{
		Volume: decimal.NewFromBigInt(b.Volume.big(), -places), Taker: decimal.NewFromBigInt(b.Taker.big(), -places),
		Quote: decimal.NewFromBigInt(b.Quote.big(), -2*places), TakerQuote: decimal.NewFromBigInt(b.TakerQuote.big(), -2*places),
	})
	return Kline{
		Candle: exchange.Candle{
			Symbol: symbol, Minutes: int((end - b.Start) / exchange.Micros(Minute)), StartTime: b.Start,
			Open: b.Open.Decimal(), High: b.High.Decimal(), Low: b.Low.Decimal(), Close: b.Close.Decimal(),
			Volume: sums.Volume, Trades: b.Trades,
		},
		End: end, Quote: sums.Quote, TakerVolume: sums.Taker, TakerQuote: sums.TakerQuote,
		FirstID: b.FirstID, LastID: b.LastID,
	}
}
