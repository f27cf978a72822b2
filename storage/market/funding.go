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
	return db.putFundingRates(ctx, symbol, rates, true)
}

// AddFundingRates is like PutFundingRates, but replaces no rate.
func (db *DB) AddFundingRates(ctx context.Context, symbol string, rates []exchange.FundingRate) error {
	if len(rates) == 0 {
		return nil
	}
	_, err := db.putFundingRates(ctx, symbol, rates, false)
	return err
}

func (db *DB) putFundingRates(ctx context.Context, symbol string, rates []exchange.FundingRate, replace bool) (written int64, err error) {
	err = db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		for _, r := range rates {
			n, err := tx.Exec(ctx, `INSERT INTO funding_rates (symbol, funding_time, rate) VALUES (?1, ?2, ?3)
				ON CONFLICT DO UPDATE SET rate = ?3 WHERE rate <> ?3 AND ?4`, symbol, int64(r.Time), r.Rate.String(), replace)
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

// FundingDigest summarizes the times of the funding rates of symbol in [from, to).
func (db *DB) FundingDigest(ctx context.Context, symbol string, from, to exchange.Micros) (d Digest, err error) {
	err = db.file.Row(ctx, `SELECT coalesce(min(funding_time), 0), coalesce(max(funding_time), 0), count(*), coalesce(sum(funding_time / 1000000), 0)
		FROM funding_rates WHERE symbol = ? AND funding_time >= ? AND funding_time < ?`, symbol, int64(from), int64(to)).Scan(&d.First, &d.Last, &d.Rows, &d.Hash)
	if err != nil {
		return d, fmt.Errorf("summarize the funding rates of %s: %w", symbol, err)
	}
	return d, nil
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
	p := Pruned{Symbol: symbol, Kind: KindFunding}
	d, err := db.FundingDigest(ctx, symbol, 0, o.Before)
	if p.Rows, p.From = d.Rows, d.First; err != nil || p.Rows == 0 || o.DryRun {
		return p, err
	}
	if err := db.MarkPruned(ctx, symbol, KindFunding, 0, int64(d.Last)+1); err != nil {
		return p, err
	}
	return p, db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		_, err := tx.Exec(ctx, "DELETE FROM funding_rates WHERE symbol = ? AND funding_time < ?", symbol, int64(o.Before))
		return err
	})
}
