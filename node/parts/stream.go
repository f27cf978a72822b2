package parts

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"hedgehog/data/aggregator"
	"hedgehog/data/bus"
	"hedgehog/data/collector"
	"hedgehog/data/streamer"
	"hedgehog/exchange"
	"hedgehog/node/history/copies"
)

// aggregatorQueue is the number of trades that may wait for an aggregator. It is small to save
// memory when there are many: further trades wait in the streamer, where they take memory only as
// long as they wait.
const aggregatorQueue = 128

func (r *Runner) streamPart(symbol string) *part {
	v, arrivals := r.view(symbol), r.metrics.Arrivals()
	s := streamer.New(streamer.Config{
		Symbol: symbol,
		OnTrade: func(t *exchange.TradeEvent) {
			arrivals.Add(t, r.client.Clock())
			v.price.Streamed(r.config.ExchangeTime(), t)
			r.symbols.Traded(symbol, t.TradeTime)
			if r.config.Generated && t.TradeTime > r.GeneratedUntil() {
				r.generatedUntil.Store(int64(t.TradeTime))
			}
		},
		OnConnected: func() { r.takeovers.resumed(symbol, r.config.Now()) },
		Resume:      func(ctx context.Context) (int64, bool, error) { return r.lastStored(ctx, symbol) },
		OnIDReset:   func(ctx context.Context, newest int64) error { return r.idsRestarted(ctx, symbol, newest) },
		MaxBackfill: r.config.MaxBackfill,
	}, r.client, r.bus, r.log)
	v.price.Reset()
	v.streamer.Store(s)
	v.arrivals.Store(arrivals)
	run := func(ctx context.Context) error {
		if r.config.AwaitTurn != nil { // the last stream of a connection can end at the same instant
			r.config.AwaitTurn(symbol, 0)
		}
		return s.Run(ctx)
	}
	return &part{name: partStream, run: run, release: func() {
		v.streamer.Store(nil)
		v.arrivals.Store(nil)
		v.price.Reset()
	}}
}

// GeneratedUntil returns the time of the latest trade that the node has generated, or 0. It is in the future if the clock was set back.
func (r *Runner) GeneratedUntil() exchange.Micros { return exchange.Micros(r.generatedUntil.Load()) }

// historyPart is a part of its own, so that the stream goes on while trades that it has missed
// can't be fetched.
func (r *Runner) historyPart(symbol string) *part {
	s := r.view(symbol).streamer.Load()
	return &part{name: partHistory, release: func() {}, run: func(ctx context.Context) error {
		return s.RunHistory(exchange.WithHistory(ctx)) // a long backfill, or one of many symbols, would use the limit that traders need
	}}
}

// lastStored returns the highest trade id of the symbol that is stored on any node, -1 if
// there is none. It reports whether the stream has to continue right after it, which it has
// to while trades are collected.
func (r *Runner) lastStored(ctx context.Context, symbol string) (int64, bool, error) {
	s, err := r.db.Replicated.Settings(ctx, symbol)
	if err != nil {
		return 0, false, err
	}
	if _, err := r.db.Collection(ctx, symbol); err != nil { // deletes trades with outdated ids
		return 0, false, err
	}
	if r.config.Traits.TradeIDs == exchange.AggregateTrades {
		if single, err := r.db.Market.HasImportedTrades(ctx, symbol); err != nil || single {
			return 0, false, cmp.Or(err, fmt.Errorf("the data directory has imported single trades of %s, and the aggregate trades of %s have other ids: give the node another one with --data-dir", symbol, r.config.Exchange))
		}
	}
	id, known, err := r.db.Market.LastTradeID(ctx, symbol)
	if err != nil {
		return 0, false, err
	}
	watermark, shared, err := r.db.Replicated.Watermark(ctx, symbol)
	if err != nil {
		return 0, false, err
	}
	if !known && !shared {
		return -1, false, nil
	}
	if !s.Collecting.TradeEvents || r.paused.Load() {
		return max(id, watermark), false, nil
	}
	return max(id, watermark), known || shared, nil
}

func (r *Runner) collectPart(symbol string, topics []bus.Topic) *part {
	sub := r.bus.Subscribe(bus.Options{Name: partCollect + " " + symbol}, topics...)
	config := r.collectorConfig()
	config.BeforeFirstTrade = func(ctx context.Context, first int64) error { return r.beginCollecting(ctx, symbol, first) }
	c := collector.New(config, sub, r.config.Store(bufferedStore{store{r.db}, symbol, r.config.Paper}), r.log)
	r.view(symbol).collector.Store(c)
	return &part{name: partCollect, run: c.Run, release: func() {
		sub.Close()
		ctx, cancel := context.WithTimeout(context.Background(), config.Grace)
		defer cancel()
		if err := r.db.Market.Flush(ctx, symbol); err != nil {
			r.log.Error("latest trades not stored", "symbol", symbol, "error", err)
		}
	}}
}

func (r *Runner) collectorConfig() collector.Config {
	config := collector.DefaultConfig()
	config.Jitter = r.config.Jitter
	return config
}

func (r *Runner) aggregatePart(symbol string) *part {
	sub := r.bus.Subscribe(bus.Options{Name: partAggregate + " " + symbol, Capacity: aggregatorQueue}, bus.TradeHistory(symbol))
	var stored aggregator.Store = store{r.db}
	if len(r.member.State().Members) > 1 { // a single node also builds the candles of imported trades
		stored = collectedStore{store{r.db}}
	}
	a := aggregator.New(symbol, stored, r.client, r.bus, sub, r.log)
	a.Fetch = func(ctx context.Context) bool { return r.fetchOpenCandles(ctx, symbol) }
	if r.config.Traits.SlowHistory {
		a.MaxGap = exchange.TradePageSize
	}
	return &part{name: partAggregate, run: a.Run, release: sub.Close}
}

// copyWait is how long a symbol's new owner copies a kind of history from other nodes before it asks the exchange for the rest.
const copyWait = 10 * time.Second

// fetchOpenCandles copies what an aggregator continues from: the latest candles, and the trades of the longest open one. It
// reports whether some may be missing.
func (r *Runner) fetchOpenCandles(ctx context.Context, symbol string) (missing bool) {
	if r.member.State().Assignments[symbol].Epoch == 1 { // no other node has owned the symbol
		return false
	}
	day := exchange.CandleStart(r.config.ExchangeTime()-10*exchange.Minute, 1440) // the former owner may have failed before midnight
	for _, w := range []copies.Want{{Kind: copies.Candles, From: day - exchange.Day}, {Kind: copies.Trades, From: day}} {
		w.Symbol, w.PeersOnly, w.SkipPruned, w.Wait = symbol, true, true, copyWait
		gaps, err := r.copies.Fetch(ctx, w)
		missing = missing || err != nil || len(gaps) > 0
		if err != nil && ctx.Err() == nil {
			r.log.Warn("history not copied, open candles can lack trades", "symbol", symbol, "error", err)
		}
	}
	return missing
}
