package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"hedgehog/storage/atomicfile"
	"hedgehog/storage/replicated"
)

const (
	// maxBytes is the size of all regular backups of a node together.
	maxBytes = 1 << 30
	// writeDivisor limits the time for writing backups to 1/writeDivisor of all time.
	writeDivisor = 20
)

// Config configures a Writer.
type Config struct {
	// Dir has the backups. It is created with mode 0700. Several nodes can have the same. Empty: backups are off.
	Dir string
	// Node is the name of the node, and Release its version of the program.
	Node, Release string
	// Every is the time between two backups. It is longer if writing one takes long.
	Every time.Duration
	Now   func() time.Time
	// Paused, if not nil, reports whether the node's state is known to be wrong, so that it must not be backed up.
	Paused func() bool
	// Changed, if not nil, returns a channel that is closed when the settings may have changed. A start with the user's own coins is
	// then backed up at once, since no order at the exchange would let a restore find it.
	Changed func() <-chan struct{}
	// WriteFile writes a backup's file; nil: atomicfile.WriteDurably.
	WriteFile func(path string, write func(io.Writer) error) error
}

// Writer writes backups of a node's copy of the replicated state.
type Writer struct {
	config  Config
	db      *replicated.DB
	cluster func() (id string, generation int64)
	log     *slog.Logger

	last    uint64 // index of the latest change in the last backup
	stalled bool   // the present backup has stalled
	problem atomic.Pointer[string]

	upgrade atomic.Pointer[chan struct{}] // set while WriteBeforeUpgrade waits for Run to close it
	wake    chan struct{}                 // ends a pause of Run
}

// New returns a Writer. cluster returns the id of the cluster, "" before the node has joined one.
func New(c Config, db *replicated.DB, cluster func() (id string, generation int64), log *slog.Logger) *Writer {
	if c.WriteFile == nil {
		c.WriteFile = atomicfile.WriteDurably
	}
	return &Writer{config: c, db: db, cluster: cluster, log: log, wake: make(chan struct{}, 1)}
}

// Run writes a backup whenever the state has changed, at most one in Config.Every, until ctx ends. See also Config.Changed.
func (w *Writer) Run(ctx context.Context) error {
	for {
		began, adopted := time.Now(), w.latestAdoption(ctx)
		err := w.backUp(ctx)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		pause := max(w.config.Every, writeDivisor*time.Since(began))
		if w.stalled { // the time was spent waiting, perhaps for hours
			pause, w.stalled = w.config.Every, false
		}
		w.report(err)
		if err := w.wait(ctx, pause, adopted); err != nil {
			return err
		}
	}
}

// wait blocks for a pause, or until an upgrade waits or an adoption follows the one with an id.
func (w *Writer) wait(ctx context.Context, pause time.Duration, adopted string) error {
	for due := time.After(pause); ; {
		var changed <-chan struct{}
		if w.config.Changed != nil {
			changed = w.config.Changed()
		}
		if w.latestAdoption(ctx) != adopted {
			return nil
		}
		select {
		case <-changed:
		case <-due:
			return nil
		case <-w.wake:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// latestAdoption returns the request id of the latest start with own coins, or "".
func (w *Writer) latestAdoption(ctx context.Context) string {
	all, _ := w.db.Adoptions(ctx) // the next backup reports a database that cannot be read
	if len(all.Receipts) == 0 {
		return ""
	}
	return all.Receipts[len(all.Receipts)-1].RequestID
}

// WriteBeforeUpgrade has Run write the backup from before an upgrade, in place of its next regular one. It blocks until that has
// succeeded, or ctx ends. If backups are off, it returns at once. Calls must not overlap.
func (w *Writer) WriteBeforeUpgrade(ctx context.Context) error {
	if w.config.Dir == "" {
		w.log.Info("no backup before the upgrade, since backups are off")
		return nil
	}
	written := make(chan struct{})
	w.upgrade.Store(&written)
	defer w.upgrade.Store(nil)
	select {
	case w.wake <- struct{}{}:
	default:
	}
	select {
	case <-written:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// WriteAtStart writes the backup from before an upgrade for a node that does not run yet. If backups are off, it does nothing.
func WriteAtStart(ctx context.Context, c Config, db *replicated.DB, cluster string, log *slog.Logger) error {
	if c.Dir == "" {
		return nil
	}
	// The leader can write the next version's backup within the same second, and that needs another name.
	h := Header{Time: c.Now().Add(-time.Second), Cluster: cluster, Node: c.Node, Release: c.Release, beforeUpgrade: true}
	return New(c, db, nil, log).store(ctx, h)
}

// Problem returns the issue while backups cannot be written, or "".
func (w *Writer) Problem() string {
	switch p := w.problem.Load(); {
	case p == nil:
		return ""
	case w.upgrade.Load() != nil:
		return *p + " The upgrade waits for one. Trading continues, but some features of the new release are not available yet."
	default:
		return *p
	}
}

// report logs the first of several failures.
func (w *Writer) report(err error) {
	failed := w.problem.Load() != nil
	switch {
	case err != nil:
		text := fmt.Sprintf("No backups are written to %s: %v.", w.config.Dir, err)
		if w.problem.Swap(&text) == nil {
			w.log.Error("backup not written, trying again", "dir", w.config.Dir, "error", err)
		}
	case failed:
		w.problem.Store(nil)
		w.log.Info("backups are written again", "dir", w.config.Dir)
	}
}

// backUp writes a backup if the state has changed since the last one or an upgrade waits, and deletes old ones.
func (w *Writer) backUp(ctx context.Context) error {
	index, _, err := w.db.Applied(ctx)
	if err != nil {
		return err
	}
	cluster, _ := w.cluster()
	upgrade := w.upgrade.Load()
	isDue := index != w.last || upgrade != nil
	isPaused := w.config.Paused != nil && w.config.Paused()
	if !isDue || isPaused || cluster == "" {
		return nil
	}
	h := Header{Time: w.config.Now(), Cluster: cluster, Node: w.config.Node, Release: w.config.Release, beforeUpgrade: upgrade != nil}
	if err := w.store(ctx, h); err != nil {
		return err
	}
	w.last = index
	if upgrade != nil {
		w.upgrade.CompareAndSwap(upgrade, nil) // a later call needs its own backup
		close(*upgrade)
	}
	return nil
}

// deleteOld deletes this node's backups that are not kept after the one written, and what a write has left that was interrupted.
func (w *Writer) deleteOld(written Header) error {
	files, partial, err := list(w.config.Dir, func(name string) string { return name }) // copies are the user's
	if err != nil {
		return err
	}
	foreign := func(f File) bool { return f.Node != w.config.Node }
	path := written.path(w.config.Dir)
	var regular, replaced []File
	for _, f := range slices.DeleteFunc(files, foreign) {
		switch {
		case !f.beforeUpgrade:
			regular = append(regular, f)
		case written.beforeUpgrade && f.Path != path && readState(f.Path).Version == readState(path).Version:
			replaced = append(replaced, f)
		}
	}
	var errs []error
	for _, f := range slices.Concat(usual.expired(regular, maxBytes), replaced, slices.DeleteFunc(partial, foreign)) {
		errs = append(errs, os.Remove(f.Path))
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("delete old backups: %w", err)
	}
	return nil
}
