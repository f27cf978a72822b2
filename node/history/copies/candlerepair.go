package copies

import (
	"context"
	"errors"
	"maps"
	"slices"

	"hedgehog/data/aggregator"
	"hedgehog/exchange"
	"hedgehog/storage/market"
	"hedgehog/storage/sqlite"
)

type symbolDay struct {
	symbol string
	day    exchange.Micros
}

// dayState is what the check of a day's candles depends on.
type dayState struct {
	candles  uint64          // their hash
	from, to exchange.Micros // the part of the day that lies within the stored trades
	missing  int64           // the number of the symbol's missing trades; anyMissing if the candles had all trades
}

const anyMissing = -1

// repair rebuilds the stored candles of the days in p that disagree with this node's trades, where those are complete. It
// also fills holes between them, and with latest also after them. A day is checked again only after a change.
func (k candles) repair(ctx context.Context, p period, latest bool) error {
	db := k.c.db.Market
	extents, err := db.Extents(ctx, p.Symbol)
	if err != nil || len(extents) == 0 || extents[0].Kind != market.KindTrades || k.c.config.Importing() || k.c.config.Room() <= 0 {
		return err
	}
	trades := extents[0]
	lengths := slices.DeleteFunc(extents, func(r market.Range) bool { return r.Kind != market.KindCandles })
	from, to := exchange.CandleStart(max(p.From, trades.FirstTime), 1440), exchange.CandleStart(min(p.To-1, trades.LastTime), 1440)+exchange.Day
	hashes := make(map[exchange.Micros]uint64)
	for i, r := range lengths {
		if latest {
			lengths[i].LastTime = max(r.LastTime, trades.LastTime)
		}
		days, err := db.Digests(ctx, market.RowSet{Symbol: p.Symbol, Minutes: r.Minutes}, from, to, exchange.Day)
		if err != nil {
			return err
		}
		for _, d := range days {
			hashes[exchange.CandleStart(d.First, 1440)] += d.Hash
		}
	}
	if latest {
		hashes[to-exchange.Day]++ // an earlier check has ended at the last candle
	}
	for _, day := range slices.Sorted(maps.Keys(hashes)) {
		key := symbolDay{p.Symbol, day}
		state := dayState{hashes[day], max(day, trades.FirstTime+1), min(day+exchange.Day, exchange.CandleStart(trades.LastTime, 1)), trades.Missing}
		agreed := dayState{state.candles, state.from, state.to, anyMissing}
		k.mu.Lock()
		last := k.checked[key]
		k.mu.Unlock()
		if last == state || last == agreed {
			continue
		}
		agree, err := k.countsAgree(ctx, lengths, state.from, state.to)
		if agree {
			state = agreed
		} else if err == nil {
			err = k.rebuild(ctx, key, lengths)
		}
		if err != nil && !errors.Is(err, sqlite.ErrCorrupt) { // damaged trades prove nothing
			return err
		}
		k.mu.Lock()
		k.checked[key] = state
		k.mu.Unlock()
	}
	return nil
}

// countsAgree reports whether the candles within [from, to) count as many trades as the trade ids say. That takes a few
// blocks, while a day can have millions of trades.
func (k candles) countsAgree(ctx context.Context, lengths []market.Range, from, to exchange.Micros) (bool, error) {
	var counted market.TradeRange // mostly the same for all lengths
	var want int64
	for _, r := range lengths {
		length := exchange.Minutes(r.Minutes)
		whole := market.TradeRange{From: max(exchange.CandleStart(from+length-1, r.Minutes), r.FirstTime), To: min(exchange.CandleStart(to, r.Minutes), r.LastTime+length)}
		if whole.From >= whole.To {
			continue
		}
		if whole != counted {
			first, last, err := k.c.db.Market.TradeIDs(ctx, r.Symbol, whole)
			if err != nil {
				return false, err
			}
			if counted, want = whole, last-first+1; last == 0 {
				want = 0
			}
		}
		stored, err := k.c.db.Market.IntactCandles(ctx, market.RowSet{Symbol: r.Symbol, Minutes: r.Minutes}, whole.From, whole.To)
		var got int64
		for _, c := range stored {
			got += c.Trades
		}
		if err != nil || got != want {
			return false, err
		}
	}
	return true, nil
}

// rebuild builds a day's candles from its trades. It adds none outside of lengths, so it does not undo pruning.
func (k candles) rebuild(ctx context.Context, d symbolDay, lengths []market.Range) error {
	built, err := k.build(ctx, d.symbol, d.day, d.day+exchange.Day)
	if err != nil {
		return err
	}
	for _, r := range lengths {
		right := slices.DeleteFunc(built[r.Minutes], func(c exchange.UnitCandle) bool { return c.StartTime < r.FirstTime || c.StartTime > r.LastTime })
		if len(right) == 0 {
			continue
		}
		n, err := k.c.db.Market.ReplaceCandles(ctx, market.RowSet{Symbol: d.symbol, Minutes: r.Minutes}, right)
		if err != nil {
			return err
		}
		if n > 0 {
			k.c.log.Info("candles rebuilt from trades", "symbol", d.symbol, "minutes", r.Minutes, "day", d.day.Time(), "candles", n)
		}
	}
	return nil
}

// build returns the candles within [from, to), by length, of which this node has collected or copied all trades. Imported
// trades can be from another exchange.
func (k candles) build(ctx context.Context, symbol string, from, to exchange.Micros) (map[int][]exchange.UnitCandle, error) {
	first, last, err := k.c.db.Market.TradeIDs(ctx, symbol, market.TradeRange{From: from, To: to})
	if err != nil {
		return nil, err
	}
	return aggregator.Rebuild(k.c.db.Market.CollectedTrades(ctx, symbol, exchange.IDRun{First: first - 1, End: last + 2})) // with both neighbors
}
