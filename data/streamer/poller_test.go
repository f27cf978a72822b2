package streamer_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/data/streamer"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

// polledMarket is an exchange with a Poller. It counts requests by Binance's weights.
type polledMarket struct {
	t                     *testing.T
	engine                *sim.Engine
	watched               []streamer.Watched
	trades                int64
	weight                atomic.Int64
	candlesErr, pricesErr error
}

func exchangeNow() exchange.Micros { return exchange.MicrosOf(time.Now()) }

func inPolledMarket(t *testing.T, symbols int, test func(m *polledMarket, first *streamer.Price)) {
	synctest.Test(t, func(t *testing.T) {
		m := &polledMarket{t: t}
		var names []string
		for i := range symbols {
			names = append(names, fmt.Sprint("S", i))
			m.watched = append(m.watched, streamer.Watched{Symbol: names[i], Price: new(streamer.Price), Traded: true})
		}
		m.engine = newEngine(t, names...)
		test(m, m.watched[0].Price)
	})
}

func (m *polledMarket) Prices(ctx context.Context) (map[string]decimal.Decimal, error) {
	m.weight.Add(4)
	if m.pricesErr != nil {
		return nil, m.pricesErr
	}
	return local(m.engine).Prices(ctx)
}

func (m *polledMarket) Candles(ctx context.Context, symbol string, minutes, limit int) ([]exchange.Candle, error) {
	m.weight.Add(2)
	if m.candlesErr != nil {
		return nil, m.candlesErr
	}
	return local(m.engine).Candles(ctx, symbol, minutes, limit)
}

// trade makes a trade in each symbol, and then polls for a while.
func (m *polledMarket) trade(price exchange.Units, streamed bool, then time.Duration) {
	m.trades++
	for _, w := range m.watched {
		e := exchange.TradeEvent{Symbol: w.Symbol, ID: m.trades, Price: price, Quantity: 1e8, TradeTime: exchangeNow()}
		if err := m.engine.Trade(e); err != nil {
			m.t.Fatal(err)
		}
		if streamed {
			w.Price.Streamed(exchangeNow(), &e)
		}
	}
	m.poll(then)
}

func (m *polledMarket) poll(d time.Duration) {
	ctx, cancel := context.WithTimeout(m.t.Context(), d)
	defer cancel()
	_ = streamer.NewPoller(m, func() []streamer.Watched { return slices.Clone(m.watched) }, exchangeNow, slog.New(slog.DiscardHandler)).Run(ctx)
}

func TestBusyStreamIsNotPolled(t *testing.T) {
	inPolledMarket(t, 1, func(m *polledMarket, _ *streamer.Price) {
		for range 10 {
			m.trade(1e8, true, 3*time.Second)
		}
		if m.weight.Load() != 0 {
			m.t.Errorf("weight %d, want no requests", m.weight.Load())
		}
	})
}

func TestQuietSymbolHasACurrentPriceAndAnOldTrade(t *testing.T) {
	for _, streamed := range []bool{true, false} {
		for _, pause := range []time.Duration{0, 10 * time.Minute, 30 * time.Hour} {
			inPolledMarket(t, 1, func(m *polledMarket, p *streamer.Price) {
				traded := exchangeNow()
				m.trade(1e8, streamed, 0)
				time.Sleep(pause)
				m.poll(2 * time.Minute)
				if q := p.Quote(); !q.Current(exchangeNow()) || q.Traded != traded || q.Missed || p.SilentSince(exchangeNow()) != 0 {
					m.t.Errorf("streamed %t, after %v: %+v, want a current price of the trade at %d", streamed, pause, q, traded)
				}
			})
		}
	}
}

func TestStreamIsSilentWhileItMissesTrades(t *testing.T) {
	inPolledMarket(t, 1, func(m *polledMarket, p *streamer.Price) {
		m.trade(1e8, true, 5*time.Second)
		m.trade(1e8, false, 6*time.Minute)
		m.trade(1e8, false, 5*time.Second)
		if !p.Quote().Missed || p.SilentSince(exchangeNow()) != 0 {
			m.t.Errorf("%+v: single missed trades must be noticed, without an alarm", p.Quote())
		}
		for range 5 {
			m.trade(1e8, false, 5*time.Second)
		}
		p.Streamed(exchangeNow(), &exchange.TradeEvent{Price: 5e8, TradeTime: exchangeNow() - exchange.Minute})
		if p.SilentSince(exchangeNow()) == 0 || p.Quote().Price != 1e8 {
			m.t.Errorf("%+v: want a silent stream, whose late trade changes nothing", p.Quote())
		}
		if m.trade(2e8, true, 0); p.SilentSince(exchangeNow()) != 0 || p.Quote().Missed {
			m.t.Errorf("%+v: the stream is back", p.Quote())
		}
	})
}

func TestPriceAgesOnlyIfBothRequestsFail(t *testing.T) {
	inPolledMarket(t, 1, func(m *polledMarket, p *streamer.Price) {
		m.candlesErr = exchange.ErrUnavailable
		if m.trade(1e8, false, time.Minute); !p.Quote().Current(exchangeNow()) {
			m.t.Errorf("%+v is not current", p.Quote())
		}
		m.pricesErr = exchange.ErrUnavailable
		if m.poll(40 * time.Second); p.Quote().Current(exchangeNow()) || p.SilentSince(exchangeNow()) == 0 {
			m.t.Errorf("%+v: want an old price of a silent symbol", p.Quote())
		}
	})
}

func TestManySymbolsArePolledWithinAFixedWeight(t *testing.T) {
	inPolledMarket(t, 200, func(m *polledMarket, _ *streamer.Price) {
		m.trade(1e8, true, time.Minute)
		m.weight.Store(0)
		m.trade(2e8, false, 7*time.Second)
		for _, w := range m.watched {
			if q := w.Price.Quote(); q.Price != 2e8 || !q.Missed {
				m.t.Fatalf("%s has %+v, want the missed price 2", w.Symbol, q)
			}
		}
		m.poll(53 * time.Second)
		if m.weight.Load() > 300 {
			m.t.Errorf("weight %d in a minute, want at most 300", m.weight.Load())
		}
	})
}
