package sim

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// wideSums are the sums of those trades whose price or quantity is not plain. They are much slower than integers. Bars
// share them, so they are never changed. Nil stands for zeros.
type wideSums struct {
	Volume     decimal.Decimal `json:"volume"`
	Taker      decimal.Decimal `json:"taker"`
	Quote      decimal.Decimal `json:"quote"`
	TakerQuote decimal.Decimal `json:"taker_quote"`
}

func isPlain(t *exchange.Trade) bool { return t.Price.Plain() && t.Quantity.Plain() }

// wideSumsOf returns the sums of a volume at a price, of which takers have bought a part.
func wideSumsOf(price, volume, taker decimal.Decimal) *wideSums {
	return &wideSums{Volume: volume, Taker: taker, Quote: volume.Mul(price), TakerQuote: taker.Mul(price)}
}

func (s *wideSums) plus(o *wideSums) *wideSums {
	switch {
	case o == nil:
		return s
	case s == nil:
		return o
	}
	return &wideSums{s.Volume.Add(o.Volume), s.Taker.Add(o.Taker), s.Quote.Add(o.Quote), s.TakerQuote.Add(o.TakerQuote)}
}
