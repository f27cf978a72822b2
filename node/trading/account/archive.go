package account

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"hedgehog/node/member/backup"
	"hedgehog/storage"
	"hedgehog/storage/atomicfile"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
)

// Archive keeps the records of former accounts, in the folder former-accounts beside the database. Each switch adds a backup
// of the replicated state on the node that proposes it, and a data directory on each node that has outdated history.
type Archive struct {
	DB            *storage.DB
	Node, Release string
	Log           *slog.Logger
}

func (a Archive) dir() string { return a.DB.ArchivesDir() }

// backUp writes a backup that does not expire.
func (a Archive) backUp(ctx context.Context, cluster string, now time.Time) error {
	err := os.MkdirAll(a.dir(), 0o700)
	if err == nil {
		err = backup.Write(ctx, a.dir(), backup.Header{Time: now, Cluster: cluster, Node: a.Node, Release: a.Release}, a.DB.Replicated)
	}
	if err != nil {
		return fmt.Errorf("back up the former account: %w", err)
	}
	return atomicfile.Sync(filepath.Dir(a.dir()))
}

// Update moves the history that does not belong to the cluster's account into the archive. The node must have caught up with the
// log. Update can be repeated after an interruption.
func (a Archive) Update(ctx context.Context) error {
	state, err := a.DB.Replicated.ClusterState(ctx)
	if err != nil {
		return err
	}
	latest := state.Account.Switch
	origin, err := a.DB.Market.Origin(ctx)
	if err != nil || origin.Account == latest.Time {
		return err
	}
	if latest.Time == 0 { // the node was reset, and keeps its history in the new cluster
		return a.DB.Market.SetOrigin(ctx, market.Origin{})
	}
	d := market.Departure{To: market.Origin{Account: latest.Time, Prices: latest.PricesSince}, Prices: latest.PricesSince != origin.Prices}
	dir := a.DB.ArchiveDir(latest.Time)
	if _, err = os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		err = a.write(ctx, dir, origin, d)
	}
	if err == nil {
		err = a.DB.Market.Depart(ctx, d)
	}
	if err != nil {
		return fmt.Errorf("move the former account's history to %s: %w", dir, err)
	}
	return nil
}

// write creates the data directory dir, completely or not at all, unless there is nothing to archive.
func (a Archive) write(ctx context.Context, dir string, from market.Origin, d market.Departure) error {
	partial := filepath.Join(a.dir(), "partial")
	if err := errors.Join(os.RemoveAll(partial), os.MkdirAll(partial, 0o700)); err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(partial) }()
	path := filepath.Join(partial, filepath.Base(a.DB.File.Path()))
	db, err := storage.Open(ctx, path)
	if err != nil {
		return err
	}
	var rows int64
	if err = a.readBackup(ctx, from, db.Replicated); err == nil {
		rows, err = a.DB.Market.Archive(ctx, d, db.Market)
	}
	if err := errors.Join(err, db.Close()); err != nil || rows == 0 {
		return err
	}
	if err := errors.Join(atomicfile.Sync(path), atomicfile.Sync(partial)); err != nil {
		return err
	}
	if err := os.Rename(partial, dir); err != nil {
		return err
	}
	a.Log.Info("history of the former account archived", "dir", dir)
	return errors.Join(atomicfile.Sync(a.dir()), atomicfile.Sync(filepath.Dir(a.dir())))
}

// readBackup gives an archive the positions of its account, if this node has a backup of them.
func (a Archive) readBackup(ctx context.Context, origin market.Origin, db *replicated.DB) error {
	files, err := backup.List(a.dir())
	if err != nil {
		return err
	}
	for _, f := range files {
		if _, err := backup.Read(ctx, f.Path, db); errors.Is(err, backup.ErrDamaged) {
			continue
		} else if err != nil {
			return err
		}
		if state, err := db.RiskState(ctx); err != nil || state.Account.Switch.Time == origin.Account {
			return err
		}
	}
	return db.Clear(ctx)
}
