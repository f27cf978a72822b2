package trader

import (
	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/candle"
)

// TimerFired is called when the time of SkipRange has come without a trade.
func (b Live) TimerFired(now exchange.Micros) {
	b.now = now
	b.planner.checkExits()
	if now >= b.nextTimer() {
		b.feed.woken = now
		b.decide(strategy.Timer)
	}
	b.executor.backoff.expire(now)
	b.finish(now)
}

// HasPrice reports whether the book knows a price, without which no exit works.
func (b Live) HasPrice() bool { return b.tick != 0 }

// NeedsPrice reports whether the book has something to watch, but no price.
func (b Live) NeedsPrice() bool {
	if b.HasPrice() {
		return false
	}
	return len(b.ledger.positions.open) > 0 || b.planner.watchesRemainder() || b.followTasks
}

// SetPrice takes the price and the time of the last trade before the book's start, unless it has seen a later one.
func (b Live) SetPrice(now, at exchange.Micros, price exchange.Units) {
	if b.tick != 0 {
		return
	}
	b.now, b.tick, b.feed.arrived, b.feed.traded, b.feed.inherited = now, price, at, now, true
	b.planner.checkExits()
	if b.followTasks || len(b.ledger.positions.open) > 0 { // a quiet symbol must hold up neither its basket nor a sale
		b.decide(strategy.Timer)
	}
	b.finish(now)
}

// Quote takes a price that the exchange has reported at a time, unless the book's price may be newer.
func (b Live) Quote(now, at exchange.Micros, price exchange.Units) {
	if price <= 0 || b.tick == 0 || at <= max(b.feed.streamed()+quoteLag, b.feed.confirmed) {
		return
	}
	b.feed.confirmed = at
	b.setQuote(now, at, price)
	b.watchQuote(now, at)
}

// Silence follows Quote while the stream has no trades. missed is the time of the latest trade that the stream has failed to
// deliver, or 0 if the market is quiet. Silence reports whether candles have to be loaded.
//
// In a quiet market, candles close by the clock. After missed trades, the strategy decides on the quoted price, and the series of
// a candle that has closed becomes missing.
func (b Live) Silence(now, missed exchange.Micros) (expired bool) {
	f := &b.feed
	unseen := missed
	if missed == 0 && f.quoted > f.streamed() { // the trade was before the stream's start
		unseen = f.quoted
	}
	if unseen == 0 || unseen == f.reloaded && missed <= f.missed {
		if b.candles.Close(f.confirmed - quoteLag) {
			b.now = now
			b.decide(strategy.CandleClosed)
			b.finish(now)
		}
		return b.candles.Outdated()
	}
	if now-f.expired >= expireEvery && b.candles.Expire(now-quoteLag) {
		f.expired, f.reloaded, expired = now, unseen, true
		b.now = now
		b.awaitDecision()
	}
	if missed > f.missed && f.confirmed > f.streamed() {
		b.now, f.missed = now, missed
		b.wakeStrategy()
		b.executor.backoff.expire(now)
		b.finish(now)
	}
	return expired
}

// LoadCandles takes the exchange's latest candles for a missing series: MaxCandles and the current one.
// It reports false if they are out of date.
func (b Live) LoadCandles(now exchange.Micros, of strategy.Series, candles []exchange.Candle) bool {
	b.now = now
	if !b.candles.Load(max(now, b.feed.latest.Time), of, candles) {
		return false
	}
	b.decide(strategy.CandleClosed)
	b.finish(now)
	return true
}

// CandleWait returns the series that is complete last, if the strategy runs and waits for one.
func (b Live) CandleWait() candle.Wait {
	if !b.runs() {
		return candle.Wait{}
	}
	return b.candles.Wait(b.now)
}
