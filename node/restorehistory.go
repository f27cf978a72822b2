package node

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/app/reports"
	"hedgehog/node/member/backup"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// readHistory reads the orders and fills beside the restored backup, and records what the cluster must fetch from the exchange.
func (r *Restoration) readHistory(ctx context.Context, db *storage.DB) (err error) {
	var end exchange.Micros
	if r.Account.Money == strategy.Paper { // its wallet goes back to the time of the backup
		end = exchange.MicrosOf(r.Time)
	}
	r.History, err = backup.ReadHistory(ctx, filepath.Dir(r.File), r.Cluster, end, db)
	if hasExchange := r.Account.Exchange != "" && r.Account.Money != strategy.Paper; err != nil || !hasExchange {
		return err
	}
	missing, err := db.Replicated.MissingOrders(ctx)
	if err != nil {
		return err
	}
	state, err := db.Replicated.ClusterState(ctx)
	if err != nil {
		return err
	}
	missing.Generation = state.Generation
	written := exchange.MicrosOf(r.Time)
	if slices.ContainsFunc(missing.Gaps, func(g replicated.OrderGap) bool { return !g.Final }) { // of an earlier restore
		written = min(written, missing.Backup)
	}
	missing.Restored, missing.Backup = max(exchange.MicrosOf(time.Now()), written), written
	gaps, err := r.orderGaps(ctx, db, missing.Restored)
	if err != nil {
		return err
	}
	for _, g := range gaps {
		g.Account, g.RealMoney = r.Account.Switch.Time, r.Account.Money == strategy.RealMoney
		missing.Gaps = append(missing.Gaps, g)
	}
	stored, err := db.Market.OrderedSymbols(ctx)
	if err != nil {
		return err
	}
	missing.Symbols = slices.Compact(slices.Sorted(slices.Values(append(missing.Symbols, stored...))))
	return db.Replicated.StartWithMissingOrders(ctx, missing)
}

// orderGaps returns the periods until now whose orders the restored database may lack.
func (r *Restoration) orderGaps(ctx context.Context, db *storage.DB, now exchange.Micros) ([]replicated.OrderGap, error) {
	written := exchange.MicrosOf(r.Time)
	if r.History.Until == 0 {
		began, err := db.Replicated.TradingSince(ctx)
		return []replicated.OrderGap{{From: min(cmp.Or(began, written), written, now), To: now}}, err
	}
	var gaps []replicated.OrderGap
	for _, day := range r.History.LostDays {
		if last := len(gaps) - 1; last >= 0 && gaps[last].To == day {
			gaps[last].To += exchange.Day
		} else {
			gaps = append(gaps, replicated.OrderGap{From: day, To: day + exchange.Day})
		}
	}
	// The node that wrote the files may have lacked orders itself, as after it had joined. The positions tell.
	books, err := db.Replicated.BookNames(ctx)
	if err != nil {
		return nil, err
	}
	for _, symbol := range slices.Sorted(maps.Keys(books)) {
		times, err := reports.UnstoredOrders(ctx, db, "orders", sqlite.Selection{Symbol: symbol, From: 1, To: r.History.Until})
		if err != nil {
			return nil, err
		}
		if len(times) > 0 {
			gaps = append(gaps, replicated.OrderGap{Symbol: symbol, From: slices.Min(times), To: slices.Max(times)})
		}
	}
	return append(gaps, replicated.OrderGap{From: min(r.History.Until, now), To: now}), nil
}

// moveArchives moves the archives of former accounts to another folder, except for those that it has.
func moveArchives(from, to string) error {
	entries, err := os.ReadDir(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := errors.Join(err, os.MkdirAll(to, 0o700)); err != nil {
		return err
	}
	for _, e := range entries {
		target := filepath.Join(to, e.Name())
		if _, err := os.Lstat(target); err == nil {
			continue
		}
		if err := os.Rename(filepath.Join(from, e.Name()), target); err != nil {
			return err
		}
	}
	return nil
}
