package trader

import (
	"hedgehog/exchange"
	"hedgehog/strategy"
)

// While a stream is silent or late, exits follow prices that were requested from the exchange. Whichever is newer counts:
// a trade or such a quote. The strategy sees only trades, since a quote is no reason to buy.

const (
	// quoteLag is how far a price that the exchange reports can be behind its trades.
	quoteLag = 4 * exchange.Second
	// maxDelay is the longest delay of a stream. Older trades are those of a replay, and count from their arrival.
	maxDelay = exchange.Hour
)

// Quote takes a price that the exchange has reported at a time, unless the book's price can be newer.
func (b *Book) Quote(now, at exchange.Micros, price exchange.Units) {
	known := b.traded
	if b.priced-b.traded > maxDelay {
		known = b.priced
	}
	if price <= 0 || b.price == 0 || price == b.price || at-quoteLag <= known || at <= b.quoted {
		return
	}
	b.in.Time, b.price, b.quoted = now, price, at
	b.checkExits()
	b.finish(now)
}

// HasPrice reports whether the book knows a price, without which no exit works.
func (b *Book) HasPrice() bool { return b.price != 0 }

// isLate reports whether a trade is older than the latest quote.
func (b *Book) isLate(t *exchange.Trade) bool {
	return t.Time < b.quoted && b.quoted-t.Time <= maxDelay
}

// handleLateTrade has only the strategy see a trade. To a trailing stop that the quote has raised, it would look like a fall.
func (b *Book) handleLateTrade(now exchange.Micros, t exchange.Trade) {
	quote := b.price
	b.in.Time, b.in.TradeID, b.price, b.priced = now, t.ID, t.Price, now
	b.showPrice()
	if b.wakesStrategy() {
		b.decide(strategy.Event{Kind: strategy.Trade})
	}
	b.price = quote
	b.finish(now)
}
