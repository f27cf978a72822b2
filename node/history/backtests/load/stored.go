package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/strategy"
)

// errEnough ends the reading of pages.
var errEnough = errors.New("enough trades")

// chooseStored selects what a backtest reads of a symbol's history in the database.
func (r *Request) chooseStored(ctx context.Context, db *storage.DB, s *Source) error {
	if err := r.excludeGenerated(ctx, db, s); err != nil {
		return err
	}
	if r.Candles || !r.OrCandles {
		return s.chooseStored(ctx, db, r.Candles)
	}
	candles := *s
	if err := s.chooseStored(ctx, db, s.OnlyCandles); err != nil || s.Minutes > 0 {
		return err
	}
	if err := candles.chooseStored(ctx, db, true); err != nil {
		return err
	}
	if candles.Missing != nil {
		return s.explainMissing(ctx, db)
	}
	lacks, err := s.lacksTrades(ctx, db, candles.Minutes)
	if lacks {
		*s = candles
	}
	return err
}

// explainMissing makes the error of a source name the period of its candles, if it has no trades at all.
func (s *Source) explainMissing(ctx context.Context, db *storage.DB) error {
	if s.Missing == nil || s.Missing.First != 0 {
		return nil
	}
	stored, err := db.Market.Extents(ctx, s.Symbol)
	for _, r := range stored {
		s.Missing.Candles = true
		s.Missing.First = min(cmp.Or(s.Missing.First, r.FirstTime), r.FirstTime)
		s.Missing.Last = max(s.Missing.Last, r.LastTime)
	}
	return err
}

// lacksTrades reports whether the source has no trades or, if its period has a start, trades for less than half of the time that
// candles of a length cover.
func (s *Source) lacksTrades(ctx context.Context, db *storage.DB, minutes int) (bool, error) {
	if s.Missing != nil || s.From == 0 {
		return s.Missing != nil, nil
	}
	wanted := periodOf(s.From, s.To)
	candles, err := candleTime(ctx, db, s.Symbol, minutes, wanted)
	if err != nil {
		return false, err
	}
	trades, err := tradedTime(ctx, db, s.Symbol, wanted)
	// The candles of the trades themselves begin a little earlier, and end a little later.
	return 2*trades < candles-2*exchange.Minutes(minutes), err
}

// chooseStored selects the kind of the database's trades, or the length of its candles. If it has none, it sets Missing.
func (s *Source) chooseStored(ctx context.Context, db *storage.DB, candles bool) (err error) {
	var found bool
	switch {
	case s.To > 0 && s.To <= s.From: // the period begins after the imports
	case candles:
		found, err = s.chooseCandles(ctx, db, exchange.StoredMinutes[:])
	case !s.OnlyCandles:
		found, err = s.chooseTrades(ctx, db)
	}
	if err != nil || found {
		return err
	}
	s.Missing = &NoTradesError{Symbol: s.Symbol, Candles: candles}
	if !candles && !s.OnlyCandles {
		s.Missing.First, s.Missing.Last, err = db.Market.TradePeriod(ctx, s.Symbol)
	}
	return err
}

// AggregateNote says why aggregate trades are used, in lower case and without a period. It returns "" if they are not.
func (p *Part) AggregateNote() string {
	switch {
	case !p.Source.Aggregate:
		return ""
	case p.Symbol.Perpetual():
		return fmt.Sprintf("the downloaded or imported aggregate trades of %s are used, since the period has fewer other trades", p.Symbol.Name)
	default:
		return fmt.Sprintf("single trades of %s are not stored for this period, so aggregate trades are used", p.Symbol.Name)
	}
}

// chooseTrades selects single trades or, if the period has none, aggregate trades. For a perpetual it selects the kind with more
// trades, since a node at Binance's futures downloads the one and records the other. It reports whether there are any.
func (s *Source) chooseTrades(ctx context.Context, db *storage.DB) (found bool, err error) {
	more := false
	if exchange.IsPerpetual(s.Symbol) {
		chosen := market.TradeRange{From: s.From, To: s.To}
		first, last, err := db.Market.TradeIDs(ctx, s.Symbol, chosen)
		firstAgg, lastAgg, errAgg := db.Market.AggTradeIDs(ctx, s.Symbol, chosen)
		if err != nil || errAgg != nil {
			return false, errors.Join(err, errAgg)
		}
		more = lastAgg-firstAgg > last-first
	}
	for _, s.Aggregate = range []bool{more, !more} {
		if found, err := s.hasTrades(ctx, db); err != nil || found {
			return found, err
		}
	}
	s.Aggregate = false
	return false, nil
}

// hasTrades reports whether the database has anything of the source.
func (s Source) hasTrades(ctx context.Context, db *storage.DB) (found bool, err error) {
	err = s.pages(ctx, db, 1, func([]exchange.Trade) error {
		found = true
		return nil
	})
	return found, err
}

// chooseCandles selects the shortest stored candles in the period. It selects longer candles only if they cover more of it, by
// more than their length, and than the day by which the archive lags. Without a start, it passes over longer candles that are only
// a warm-up. It reports whether there are any.
func (s *Source) chooseCandles(ctx context.Context, db *storage.DB, lengths []int) (found bool, err error) {
	wanted := periodOf(s.From, s.To)
	var stored []int
	extents := make(map[int]period)
	for _, length := range lengths { // shorter candles first
		first, last, ok, err := db.Market.CandlePeriod(ctx, s.Symbol, length)
		if err != nil {
			return false, err
		}
		if ok && last >= wanted.from && first < wanted.to {
			stored = append(stored, length)
			extents[length] = wanted.within(period{first, last + exchange.Minutes(length)})
		}
	}
	if len(stored) == 1 { // looking for holes takes time
		s.Minutes = stored[0]
		return true, nil
	}
	var longest exchange.Micros
	for _, length := range stored {
		if found && s.From == 0 && isWarmUp(length, extents[length], extents[s.Minutes]) {
			continue
		}
		covered, err := candleTime(ctx, db, s.Symbol, length, wanted)
		if err != nil {
			return false, err
		}
		margin := max(exchange.Minutes(length), min(exchange.Day, longest/2))
		if !found || longest == 0 || covered > longest+margin {
			s.Minutes, longest, found = length, covered, true
		}
	}
	return found, nil
}

// isWarmUp reports whether candles span the warm-up of a backtest that starts within the shorter candles.
// Downloads are rounded to whole days.
func isWarmUp(minutes int, candles, shorter period) bool {
	warmUp := exchange.Minutes(strategy.MaxCandles * minutes)
	rounding := exchange.Minutes(minutes) + exchange.Day
	isComplete := candles.length() >= warmUp
	beginsNoEarlier := candles.from >= shorter.from-warmUp-rounding
	endsWithin := candles.to >= shorter.from-rounding && candles.to < shorter.to-rounding
	return isComplete && beginsNoEarlier && endsWithin
}

// fitCandles chooses the stored candles again if they do not divide those that the strategy needs, as with 3m and 5m. Candles that
// are too long stay unless fitting ones are enough for a test: the result is then invalid, and says how to get them.
func (s *Source) fitCandles(ctx context.Context, db *storage.DB, needed []strategy.Series) error {
	if s.Minutes == 0 || len(s.Files) > 0 {
		return nil
	}
	lengths, shortest := slices.Clone(exchange.StoredMinutes[:]), math.MaxInt
	for _, series := range needed {
		if series.Symbol == "" {
			shortest = min(shortest, series.Minutes)
			lengths = slices.DeleteFunc(lengths, func(length int) bool { return series.Minutes%length != 0 })
		}
	}
	if slices.Contains(lengths, s.Minutes) {
		return nil
	}
	fitting := *s
	if found, err := fitting.chooseCandles(ctx, db, lengths); err != nil || !found {
		return err
	}
	covered, err := candleTime(ctx, db, s.Symbol, fitting.Minutes, periodOf(s.From, s.To))
	isEnough := s.From == 0 && covered >= exchange.Minutes(strategy.MaxCandles*shortest)
	if s.Minutes < shortest || isEnough {
		s.Minutes = fitting.Minutes
	}
	return err
}

// pages calls batch with pages of the stored trades, up to limit trades in all, or all of them for 0. batch must not keep
// the page.
func (s Source) pages(ctx context.Context, db *storage.DB, limit int, batch func([]exchange.Trade) error) error {
	chosen := market.TradeRange{From: s.From, To: s.To, Limit: limit}
	switch {
	case s.Minutes > 0:
		return s.candlePages(ctx, db, cmp.Or(limit, math.MaxInt), batch)
	case s.Aggregate:
		return db.Market.AggTradeBatches(ctx, s.Symbol, chosen, batch)
	default:
		return db.Market.TradeBatches(ctx, s.Symbol, chosen, batch)
	}
}

// candlePages is pages for trades that are estimated from candles.
func (s Source) candlePages(ctx context.Context, db *storage.DB, limit int, batch func([]exchange.Trade) error) error {
	var page []exchange.Trade
	id := int64(1)
	err := db.Market.CandleBatches(ctx, s.Symbol, s.Minutes, s.From, s.To, func(candles []exchange.UnitCandle) error {
		page = backtest.AppendCandles(page[:0], id, s.Minutes, candles)
		if page = page[:min(len(page), limit)]; len(page) == 0 { // candles without volume
			return nil
		}
		id += int64(len(page))
		limit -= len(page)
		if err := batch(page); err != nil || limit > 0 {
			return err
		}
		return errEnough
	})
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}

// storedTrades is Trades for the database. It leaves out the trades that are stored after the first was read.
func (s Source) storedTrades(ctx context.Context, db *storage.DB, progress func(done float64)) backtest.Trades {
	return func(yield func([]exchange.Trade, error) bool) {
		first, last, err := s.ids(ctx, db)
		if err != nil {
			yield(nil, err)
			return
		}
		err = s.pages(ctx, db, 0, func(page []exchange.Trade) error {
			for s.Minutes == 0 && len(page) > 0 && page[len(page)-1].ID > last {
				page = page[:len(page)-1]
			}
			if len(page) == 0 {
				return errEnough
			}
			progress(min(float64(page[len(page)-1].ID-first+1)/float64(last-first+1), 1))
			if !yield(page, nil) {
				return errEnough
			}
			return nil
		})
		if err != nil && !errors.Is(err, errEnough) {
			yield(nil, err)
		}
	}
}

// ids returns the first and the last id of the trades. For candles the last one is an estimate.
func (s Source) ids(ctx context.Context, db *storage.DB) (first, last int64, err error) {
	chosen := market.TradeRange{From: s.From, To: s.To}
	switch {
	case s.Minutes > 0:
		from, to, _, err := db.Market.CandlePeriod(ctx, s.Symbol, s.Minutes)
		if s.To > 0 {
			to = min(to, s.To-1)
		}
		return 1, 4 * int64((to-max(from, s.From))/exchange.Minutes(s.Minutes)+1), err
	case s.Aggregate:
		return db.Market.AggTradeIDs(ctx, s.Symbol, chosen)
	default:
		return db.Market.TradeIDs(ctx, s.Symbol, chosen)
	}
}
