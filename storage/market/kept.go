package market

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

// maxKeptRuns is the number of runs of ids that are recorded for a series. Beyond it, the closest ones are joined.
const maxKeptRuns = 1000

// KeepTrades makes the trades of symbol with these ids count as imported for PruneOptions.KeepImported, also those that
// are stored later.
func (db *DB) KeepTrades(ctx context.Context, symbol string, ids exchange.IDRun) error {
	err := db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		return tradeSeries(symbol).keep(ctx, tx, []exchange.IDRun{ids})
	})
	if err != nil {
		return fmt.Errorf("record the kept trades of %s: %w", symbol, err)
	}
	return nil
}

// ImportedTrades returns the ids of the imported and downloaded trades of symbol.
func (db *DB) ImportedTrades(ctx context.Context, symbol string) (exchange.IDSet, error) {
	return tradeSeries(symbol).kept(ctx, db.file)
}

// kept returns the ids of imported and downloaded trades, in order.
func (s series) kept(ctx context.Context, q sqlite.Querier) ([]exchange.IDRun, error) {
	return sqlite.Collect(ctx, q, func(row sqlite.Scanner) (r exchange.IDRun, err error) {
		err = row.Scan(&r.First, &r.End)
		return r, err
	}, "SELECT first_id, end_id FROM kept_ids WHERE symbol = ? AND kind = ? ORDER BY first_id", s.symbol, s.kind)
}

// keep adds ids to the kept ones.
func (s series) keep(ctx context.Context, tx sqlite.Tx, ids []exchange.IDRun) error {
	runs, err := s.kept(ctx, tx)
	if err != nil {
		return err
	}
	runs = append(runs, ids...)
	slices.SortFunc(runs, func(a, b exchange.IDRun) int { return cmp.Compare(a.First, b.First) })
	if runs = joinRuns(runs, 0); len(runs) > maxKeptRuns {
		gaps := make([]int64, len(runs)-1)
		for i := range gaps {
			gaps[i] = runs[i+1].First - runs[i].End
		}
		slices.Sort(gaps)
		runs = joinRuns(runs, gaps[len(gaps)-maxKeptRuns])
	}
	if _, err := tx.Exec(ctx, "DELETE FROM kept_ids WHERE symbol = ? AND kind = ?", s.symbol, s.kind); err != nil {
		return err
	}
	for _, r := range runs {
		if _, err := tx.Exec(ctx, "INSERT INTO kept_ids VALUES (?, ?, ?, ?)", s.symbol, s.kind, r.First, r.End); err != nil {
			return err
		}
	}
	return nil
}

// joinRuns joins sorted runs that have at most gap ids between them.
func joinRuns(runs []exchange.IDRun, gap int64) (joined []exchange.IDRun) {
	for _, r := range runs {
		if last := len(joined) - 1; last >= 0 && r.First-joined[last].End <= gap {
			joined[last].End = max(joined[last].End, r.End)
		} else {
			joined = append(joined, r)
		}
	}
	return joined
}

// forgetKept deletes the runs of kept ids that are below end.
func (s series) forgetKept(ctx context.Context, tx sqlite.Tx, end int64) error {
	_, err := tx.Exec(ctx, "DELETE FROM kept_ids WHERE symbol = ? AND kind = ? AND end_id <= ?", s.symbol, s.kind, end)
	return err
}

// keys are the keys in [from, end).
type keys struct{ from, end int64 }

// notKept returns the parts of k that are not kept ids, in order.
func (s series) notKept(ctx context.Context, q sqlite.Querier, k keys) (parts []keys, err error) {
	runs, err := s.kept(ctx, q)
	for _, r := range runs {
		if end := min(r.First, k.end); k.from < end {
			parts = append(parts, keys{k.from, end})
		}
		k.from = max(k.from, r.End)
	}
	if k.from < k.end {
		parts = append(parts, k)
	}
	return parts, err
}
