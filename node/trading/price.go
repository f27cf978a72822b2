package trading

import (
	"context"
	"errors"
	"sync/atomic"

	"hedgehog/data/streamer"
	"hedgehog/exchange"
	"hedgehog/strategy"
)

// priceFeed tracks the trades and quotes that a Trader receives.
type priceFeed struct {
	tradeID  int64                          // of the latest trade
	missed   exchange.Micros                // time of the latest trade that the stream has missed; 0: none
	prompt   atomic.Pointer[streamer.Quote] // not answered yet
	answered atomic.Int64                   // see Trader.Answered
}

// Prompt asks the Trader to answer, and passes it the symbol's latest price. It is safe for concurrent use and does not block.
func (t *Trader) Prompt(q streamer.Quote) {
	t.prices.prompt.Store(&q)
	t.signal()
}

// CoinsFreed reports that the account covers the book again. It is safe for concurrent use and does not block.
func (t *Trader) CoinsFreed() {
	t.coins.freed.Store(true)
	t.signal()
}

// Answered returns when the Trader has last answered Prompt while it had a price, or 0. It is safe for concurrent use.
func (t *Trader) Answered() exchange.Micros { return exchange.Micros(t.prices.answered.Load()) }

// answer passes on what the check has found, and answers the latest Prompt.
func (t *Trader) answer() {
	if lacking := t.coins.lacking.Load(); t.coins.freed.Swap(false) || lacking != t.coins.lacked {
		t.coins.lacked = lacking
		t.book.SetCoins(t.options.Now(), lacking)
		t.perform()
	}
	q := t.prices.prompt.Swap(nil)
	if q == nil {
		return
	}
	now := t.options.Now()
	if q.Current(now) {
		t.notePrice(q.Time, q.Missed)
		if t.holdBack() {
			t.prices.prompt.CompareAndSwap(nil, q)
			t.prices.answered.Store(int64(now)) // the exits get the price within maxHold
			return
		}
		t.takeQuote(now, q)
	}
	t.perform()
	if t.book.HasPrice() {
		t.prices.answered.Store(int64(now))
	}
}

// followsGap reports whether the stream was interrupted before a trade.
func (t *Trader) followsGap(e *exchange.TradeEvent) bool {
	if t.prices.tradeID == 0 {
		return t.prices.missed != 0
	}
	return e.ID > t.prices.tradeID+1
}

// takeTrade passes the book a trade from the stream.
func (t *Trader) takeTrade(now exchange.Micros, e *exchange.TradeEvent) {
	if t.followsGap(e) {
		t.highs.wanted = true
		t.book.Candles().Drop()
		t.loadCandles()
	}
	t.prices.tradeID = e.ID
	t.book.Trade(now, e.Trade())
}

// takeQuote passes the book a price that it has not received from the stream.
func (t *Trader) takeQuote(now exchange.Micros, q *streamer.Quote) {
	// Some symbols have no trade for hours. A purchase has to wait until the time of the last one is known.
	if q.Missed || t.book.NeedsPrice() && (q.Traded != 0 || len(t.book.Positions()) > 0) {
		t.book.SetPrice(now, q.Traded, q.Price)
	}
	if q.Polled {
		t.book.Quote(now, q.Time, q.Price)
	}
	var missed exchange.Micros
	if q.Missed {
		if missed = q.Traded; missed != t.prices.missed {
			t.prices.missed, t.highs.wanted = missed, true
		}
	}
	var unstreamed error
	if q.StreamOff && t.book.Candles().Shortest() > 0 {
		unstreamed = errStreamOff
	} else if t.candles.unstreamed.Since != 0 { // the candles lack the trades since then, so Silence must not close them
		t.book.Candles().Drop()
		t.loadCandles()
	}
	t.noteRead(&t.candles.unstreamed, unstreamed)
	if q.Polled && !q.StreamOff && t.book.Silence(now, missed) {
		t.loadCandles()
	}
}

var errStreamOff = errors.New("streaming is off: start it with 'hedgehog stream start'")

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
