package trading

import (
	"context"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/audit"
)

// Prompt has the Trader answer, and passes it a price that was requested from the exchange; zero: none. It is safe for
// concurrent use and does not block.
func (t *Trader) Prompt(price audit.Price) {
	t.prompt.Store(&price)
	t.signal()
}

// CoinsFreed is trader.Book.CoinsFreed. It is safe for concurrent use and does not block.
func (t *Trader) CoinsFreed() {
	t.freed.Store(true)
	t.signal()
}

// Answered returns when the Trader has last answered Prompt while it had a price, or 0. It is safe for concurrent use.
func (t *Trader) Answered() exchange.Micros { return exchange.Micros(t.answered.Load()) }

// answer passes on what the check has found, and answers the latest Prompt.
func (t *Trader) answer() {
	if t.freed.Swap(false) {
		t.book.CoinsFreed(t.options.Now())
		t.perform()
	}
	price := t.prompt.Swap(nil)
	if price == nil {
		return
	}
	now := t.options.Now()
	t.book.Quote(now, price.Time, price.Value)
	t.perform()
	if t.book.HasPrice() {
		t.answered.Store(int64(now))
	}
}

// firstTradeTimeout is how long positions wait for a trade before the latest price is read. Some symbols have none for
// hours.
const firstTradeTimeout = 1900 * time.Millisecond

// loadPrice gets the latest price if the book needs it.
func (t *Trader) loadPrice() {
	if t.ending || !t.book.NeedsPrice() {
		return
	}
	symbol := t.book.Market().Symbol.Name
	t.call(func(ctx context.Context) func() {
		candles, err := t.exchange.Candles(ctx, symbol, 1, 1)
		if err != nil {
			return t.retryLater(ctx, err, "price not read, trying again", t.loadPrice)
		}
		return func() {
			for _, c := range candles {
				if price, ok := exchange.UnitsOf(c.Close); ok {
					t.book.SetPrice(t.options.Now(), c.StartTime, price)
				}
			}
		}
	})
}

// awaitRules reads the symbol's rules again if the book needs that before new settings replace its exits. If they cannot
// be read, the known ones apply: the user's new stop matters more than a halt that is unlikely.
func (t *Trader) awaitRules(now exchange.Micros, next *strategy.Settings) {
	if !t.book.AwaitRules(now, next) {
		return
	}
	t.call(func(ctx context.Context) func() {
		rules, err := t.host.Rules(ctx)
		return func() {
			if err != nil {
				rules = t.book.Market().Symbol
			}
			t.book.SetRules(t.options.Now(), rules)
		}
	})
}
