package streamer

import (
	"cmp"
	"sync"

	"hedgehog/exchange"
)

const (
	// quietAfter is the age at which a price is polled. The exchange's answers lag behind its stream by less than that.
	quietAfter = 4 * exchange.Second
	// currentFor is the age up to which a price is current.
	currentFor = 15 * exchange.Second

	// A stream is silent once it has missed trades for silentAfter. That ends with its next trade, or when it has missed
	// none for silentFor.
	silentAfter = 20 * exchange.Second
	silentFor   = 5 * exchange.Minute
	// unpricedAfter is how long polls may fail before a symbol counts as silent.
	unpricedAfter = 30 * exchange.Second
)

// Quote is a symbol's price with its age. All times are by the exchange's clock. The zero value is no price.
type Quote struct {
	Price exchange.Units
	// Time is when Price was last known to be the latest one.
	Time exchange.Micros
	// Traded is the time of the latest trade. Polls only give a lower bound, which is 0 at worst.
	Traded exchange.Micros
	// Polled is set if the price was requested, and Missed if the stream has failed to deliver the latest trade.
	Polled, Missed bool
	// StreamOff is set by the symbol's owner if streaming is switched off. Missed is then false.
	StreamOff bool
}

// Current reports whether the quote is recent enough to act on.
func (q Quote) Current(now exchange.Micros) bool { return q.Price > 0 && now-q.Time <= currentFor }

// Price is the latest price of a symbol, from its stream or from a Poller. It is safe for concurrent use, and its zero
// value is ready.
type Price struct {
	mu    sync.Mutex
	state priceState
}

type priceState struct {
	quote      Quote
	candle     exchange.Candle // the latest polled one with trades; zero after a streamed trade
	candleRead exchange.Micros
	tried      exchange.Micros // when candles were last requested
	dueSince   exchange.Micros // since when polls have failed; 0: they have not

	firstMissed, lastMissed exchange.Micros // when polls found trades after the latest streamed one
}

// Quote returns the latest price.
func (p *Price) Quote() Quote { return p.load().quote }

// SilentSince returns since when the stream has been missing trades, or neither it nor polls have delivered a price. It
// returns 0 otherwise, also for a symbol without trades.
func (p *Price) SilentSince(now exchange.Micros) exchange.Micros {
	switch s := p.load(); {
	case s.lastMissed-s.firstMissed >= silentAfter && now-s.lastMissed < silentFor:
		return s.firstMissed
	case s.dueSince != 0 && now-s.dueSince >= unpricedAfter:
		return s.dueSince
	default:
		return 0
	}
}

// Reset forgets the price. Call it when the stream starts or stops.
func (p *Price) Reset() { p.update(func(s *priceState) { *s = priceState{} }) }

// Streamed takes a trade from the stream. One that arrives late does not replace a newer polled price.
func (p *Price) Streamed(now exchange.Micros, t *exchange.TradeEvent) {
	at := t.TradeTime
	if at > now || now-at > exchange.MaxStreamDelay {
		at = now
	}
	p.update(func(s *priceState) {
		if !s.quote.Polled || at >= s.quote.Time || now-at < quietAfter {
			*s = priceState{quote: Quote{Price: t.Price, Time: at, Traded: at}, tried: s.tried}
		}
	})
}

func (p *Price) load() priceState {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state
}

func (p *Price) update(change func(*priceState)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change(&p.state)
}

// polled takes a requested price, and the latest candle with trades if that is known. The stream's price wins if it may be newer.
func (s *priceState) polled(now, asked exchange.Micros, price exchange.Units, candle exchange.Candle) {
	old := s.quote
	recent := asked-quietAfter < old.Time && old.Time < now+quietAfter
	if s.dueSince = 0; price <= 0 || recent && !old.Polled {
		return
	}
	traded := max(old.Traded, min(candle.StartTime, now))
	if old.Price > 0 && price != old.Price {
		traded = max(traded, old.Time+1)
	}
	if candle.StartTime != 0 {
		if candle.StartTime == s.candle.StartTime && candle.Volume.GreaterThan(s.candle.Volume) {
			traded = max(traded, s.candleRead)
		}
		s.candle, s.candleRead = candle, asked
	}
	missed := old.Traded != 0 && traded > old.Traded
	if missed {
		if now-s.lastMissed >= silentFor {
			s.firstMissed = 0
		}
		s.firstMissed, s.lastMissed = cmp.Or(s.firstMissed, now), now
	}
	s.quote = Quote{Price: price, Time: now, Traded: traded, Polled: true, Missed: old.Missed || missed}
}
