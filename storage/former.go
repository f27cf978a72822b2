package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// archiveLayout is the name of an archive: the time of the switch at which the node wrote it.
const archiveLayout = "20060102T150405Z"

// ArchivesDir returns the folder with the records of former accounts.
func (db *DB) ArchivesDir() string {
	return filepath.Join(filepath.Dir(db.File.Path()), "former-accounts")
}

// ArchiveDir returns the data directory for the history that a switch outdates.
func (db *DB) ArchiveDir(switched exchange.Micros) string {
	return filepath.Join(db.ArchivesDir(), switched.Time().UTC().Format(archiveLayout))
}

// IsArchive reports whether the database is that of a former account.
func (db *DB) IsArchive() bool {
	_, err := time.Parse(archiveLayout, filepath.Base(filepath.Dir(db.File.Path())))
	return err == nil
}

// FormerAccount is a period before the current account, as far as this node knows it. Money is strategy.NoMoney if it is unknown.
type FormerAccount struct {
	replicated.FormerAccount
	// Archive is the path of the database with the account's history. It is empty if this node has none.
	Archive string
	// HasPositions reports whether the archive has the replicated state, as it does on the node that made the switch.
	HasPositions bool
	// BeganEmpty reports whether the node had moved all earlier history away. Up to release 0.11, a switch left it in place.
	BeganEmpty bool
	// Err is the reason why the archive cannot be read.
	Err error
}

// FormerAccounts returns periods that cover the time before the current account, oldest first. An archive has none: it stands
// for one account.
func (db *DB) FormerAccounts(ctx context.Context) ([]FormerAccount, error) {
	if db.IsArchive() {
		return nil, nil
	}
	state, err := db.Replicated.RiskState(ctx)
	if err != nil {
		return nil, err
	}
	records, err := db.Replicated.FormerAccounts(ctx)
	if err != nil {
		return nil, err
	}
	known, err := db.archives(ctx, records)
	if err != nil {
		return nil, err
	}
	for _, r := range records {
		if !slices.ContainsFunc(known, func(a FormerAccount) bool { return a.End/exchange.Second == r.End/exchange.Second }) {
			known = append(known, FormerAccount{FormerAccount: r})
		}
	}
	slices.SortStableFunc(known, func(a, b FormerAccount) int { return cmp.Compare(a.End, b.End) })
	var all []FormerAccount
	var covered exchange.Micros
	coverUntil := func(end exchange.Micros) {
		if end >= covered+exchange.Second { // the name of an archive has no fraction of a second
			all = append(all, FormerAccount{FormerAccount: replicated.FormerAccount{Start: covered, End: end}})
		}
	}
	for _, a := range known {
		coverUntil(a.Start)
		a.Start = max(a.Start, covered)
		all, covered = append(all, a), a.End
	}
	coverUntil(state.Account.Switch.Time)
	return all, nil
}

// archives describes this node's archives, oldest first.
func (db *DB) archives(ctx context.Context, records []replicated.FormerAccount) (all []FormerAccount, _ error) {
	entries, err := os.ReadDir(db.ArchivesDir())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, e := range entries {
		if switched, err := time.Parse(archiveLayout, e.Name()); err == nil {
			a := FormerAccount{Archive: filepath.Join(db.ArchivesDir(), e.Name(), filepath.Base(db.File.Path()))}
			a.End = exchange.MicrosOf(switched)
			a.Err = a.Read(ctx, func(archive *DB) error { return a.identify(ctx, archive, records) })
			a.BeganEmpty = a.Start != 0
			all = append(all, a)
		}
	}
	return all, context.Cause(ctx)
}

// Read calls read with the archive, which is open until it returns.
func (a *FormerAccount) Read(ctx context.Context, read func(archive *DB) error) error {
	archive, err := OpenReadOnly(ctx, a.Archive)
	if err != nil {
		return err
	}
	if err := errors.Join(read(archive), archive.Close()); err != nil {
		return fmt.Errorf("archive %s: %w", a.Archive, err)
	}
	return nil
}

// identify finds out which account an archive has. Its name does not tell, since a node can miss several switches.
func (a *FormerAccount) identify(ctx context.Context, archive *DB, records []replicated.FormerAccount) error {
	state, err := archive.Replicated.RiskState(ctx)
	if err != nil {
		return err
	}
	own := state.Account
	a.Exchange, a.Money = own.Exchange, own.Money
	a.Start, a.HasPositions = own.Switch.Time, own.Exchange != ""
	a.TradingSince, err = archive.Replicated.TradingSince(ctx)
	if err != nil {
		return err
	}
	if known, err := archive.Market.KnowsOrigin(ctx); err != nil || !known {
		return err
	}
	origin, err := archive.Market.Origin(ctx)
	a.Start = origin.Account
	for _, r := range records {
		if r.Start == a.Start && r.End < a.End+exchange.Second {
			a.FormerAccount = r
		}
	}
	return err
}

// AwaitsImports reports whether ReturnImports has work to do.
func (db *DB) AwaitsImports(ctx context.Context) (bool, error) {
	origin, returned, err := db.importsState(ctx)
	return err == nil && returned < origin.Prices, err
}

func (db *DB) importsState(ctx context.Context) (origin market.Origin, returned exchange.Micros, err error) {
	if origin, err = db.Market.Origin(ctx); err == nil {
		returned, err = db.Market.ImportsReturned(ctx)
	}
	return origin, returned, err
}

// ReturnImports copies imported candles and funding rates back from the archives, once for each. A switch to other prices moves
// them there, because they can be mixed with those of the former exchange.
func (db *DB) ReturnImports(ctx context.Context) error {
	origin, returned, err := db.importsState(ctx)
	if err != nil || returned >= origin.Prices {
		return err
	}
	accounts, err := db.FormerAccounts(ctx)
	if err != nil {
		return err
	}
	var errs []error
	for _, a := range accounts {
		if a.Archive == "" || a.End <= returned || a.End > origin.Account {
			continue
		}
		err := a.Read(ctx, func(archive *DB) error {
			source, err := db.priceSource(ctx, a, archive)
			if err != nil {
				return err
			}
			return db.Market.ReturnImports(ctx, archive.Market, source)
		})
		if err != nil {
			errs = append(errs, fmt.Errorf("copy imported candles back from %s: %w", filepath.Dir(a.Archive), err))
		}
	}
	if len(errs) > 0 {
		return errors.Join(errs...)
	}
	return db.Market.SetImportsReturned(ctx, origin.Account)
}

func (db *DB) priceSource(ctx context.Context, a FormerAccount, archive *DB) (market.PriceSource, error) {
	from := db // assignments outlast a switch
	if a.HasPositions {
		from = archive
	}
	state, err := from.Replicated.ClusterState(ctx)
	founded := a.End
	for _, m := range state.Members {
		founded = min(founded, m.Joined)
	}
	source := market.PriceSource{
		Real:         a.Money == strategy.RealMoney || a.Money == strategy.Paper,
		Simulated:    a.Money == strategy.Simulated,
		RecordedFrom: make(map[string]exchange.Micros),
	}
	if a.HasPositions {
		founded = max(founded, state.Account.Switch.PricesSince)
	}
	for _, s := range state.Assignments {
		source.RecordedFrom[s.Symbol] = founded
	}
	return source, err
}
