package market

import (
	"context"
	"fmt"
	"iter"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/sqlite"
)

// maxFundingInterval is the longest time between two funding payments at the exchanges.
const maxFundingInterval = 8 * exchange.Hour

// FundingRate is a funding rate with its symbol.
type FundingRate struct {
	Symbol string
	exchange.FundingRate
}

// PutFundingRates stores the funding rates of a perpetual, and returns how many are new or replace a different one.
func (db *DB) PutFundingRates(ctx context.Context, symbol string, rates []exchange.FundingRate) (written int64, err error) {
	err = db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		for _, r := range rates {
			n, err := tx.Exec(ctx, `INSERT INTO funding_rates (symbol, funding_time, rate) VALUES (?1, ?2, ?3)
				ON CONFLICT DO UPDATE SET rate = ?3 WHERE rate <> ?3`, symbol, int64(r.Time), r.Rate.String())
			if err != nil {
				return err
			}
			written += n
		}
		return nil
	})
	if err != nil {
		return 0, fmt.Errorf("store funding rates of %s: %w", symbol, err)
	}
	return written, nil
}

// SelectFundingRates returns the selected funding rates, sorted by symbol and time.
func (db *DB) SelectFundingRates(ctx context.Context, s sqlite.Selection) iter.Seq2[FundingRate, error] {
	where, args := s.Where("funding_time")
	return sqlite.Stream(ctx, db.file, "funding rates", func(row sqlite.Scanner) (r FundingRate, err error) {
		var rate string
		if err = row.Scan(&r.Symbol, &r.Time, &rate); err == nil {
			r.Rate, err = decimal.NewFromString(rate)
		}
		return r, err
	}, "SELECT symbol, funding_time, rate FROM funding_rates"+where+" ORDER BY symbol, funding_time", args...)
}

// FundingRates returns the funding rates of symbol in [from, to), oldest first. If to is 0, there is no end.
func (db *DB) FundingRates(ctx context.Context, symbol string, from, to exchange.Micros) (rates []exchange.FundingRate, _ error) {
	for r, err := range db.SelectFundingRates(ctx, sqlite.Selection{Symbol: symbol, From: from, To: to}) {
		if err != nil {
			return nil, err
		}
		rates = append(rates, r.FundingRate)
	}
	return rates, nil
}

// fundingRange describes the stored funding rates. The interval varies, so only a pause above the longest one is a hole.
func (db *DB) fundingRange(ctx context.Context, symbol string) (Range, error) {
	rates, err := db.FundingRates(ctx, symbol, 0, 0)
	r := Range{Symbol: symbol, Kind: KindFunding, Count: int64(len(rates)), Holes: []Hole{}}
	for i, rate := range rates {
		if i == 0 {
			r.FirstTime = rate.Time
		} else if missing := (rate.Time - r.LastTime - 1) / maxFundingInterval; missing > 0 {
			r.addHole(Hole{Missing: int64(missing), After: r.LastTime, Before: rate.Time})
		}
		r.LastTime = rate.Time
	}
	return r, err
}

// pruneFunding deletes the funding rates before o.Before. They are few enough for one transaction.
func (db *DB) pruneFunding(ctx context.Context, symbol string, o PruneOptions) (Pruned, error) {
	const old = "FROM funding_rates WHERE symbol = ? AND funding_time < ?"
	p := Pruned{Symbol: symbol, Kind: KindFunding}
	err := db.file.Row(ctx, "SELECT count(*), coalesce(min(funding_time), 0) "+old, symbol, int64(o.Before)).Scan(&p.Rows, &p.From)
	if err != nil || p.Rows == 0 || o.DryRun {
		return p, err
	}
	return p, db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		_, err := tx.Exec(ctx, "DELETE "+old, symbol, int64(o.Before))
		return err
	})
}
