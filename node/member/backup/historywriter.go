package backup

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/atomicfile"
	"hedgehog/storage/market"
)

// indexEvery is how often the index is written while no order changes. Its time says up to when the files are complete.
const indexEvery = exchange.Hour

// HistoryWriter writes a node's orders and fills beside its backups, for the current account and for archived ones.
type HistoryWriter struct {
	config  Config
	db      *storage.DB
	cluster func() (id string, generation int64)
	log     *slog.Logger

	archived map[string]bool // the folders of archives that this process has compared; an archive never changes
	problem  atomic.Pointer[string]
}

// NewHistoryWriter is New for a HistoryWriter. It ignores Config.Paused and Config.WriteFile.
func NewHistoryWriter(c Config, db *storage.DB, cluster func() (id string, generation int64), log *slog.Logger) *HistoryWriter {
	return &HistoryWriter{config: c, db: db, cluster: cluster, log: log, archived: make(map[string]bool)}
}

// Run calls Write at most once in Config.Every, until ctx ends.
func (w *HistoryWriter) Run(ctx context.Context) error {
	for {
		began := time.Now()
		err := w.Write(ctx)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		w.report(err)
		// The time can have been spent waiting for a volume.
		pause := max(w.config.Every, min(writeDivisor*time.Since(began), 10*w.config.Every))
		if err := exchange.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// Problem returns the issue while the files cannot be written, or "".
func (w *HistoryWriter) Problem() string {
	if p := w.problem.Load(); p != nil {
		return *p
	}
	return ""
}

// report logs the first of several failures.
func (w *HistoryWriter) report(err error) {
	if err == nil {
		w.problem.Store(nil)
		return
	}
	text := fmt.Sprintf("No backups of orders and fills are written to %s: %v.", w.config.Dir, err)
	former := w.problem.Swap(&text)
	if former == nil {
		w.log.Warn("orders not backed up, trying again", "dir", w.config.Dir, "error", err)
	}
}

// Write writes the files of the days whose orders have changed, or that the directory lacks. Calls must not overlap.
func (w *HistoryWriter) Write(ctx context.Context) error {
	cluster, _ := w.cluster()
	if cluster == "" {
		return nil
	}
	root := filepath.Join(w.config.Dir, HistoryDir, cluster+"-"+w.config.Node)
	origin, err := w.db.Market.Origin(ctx)
	if err != nil {
		return err
	}
	err = w.writeAccount(ctx, filepath.Join(root, accountFolder(currentPrefix, origin.Account)), w.db.Market, origin)
	return errors.Join(err, w.writeArchives(ctx, root, cluster))
}

func (w *HistoryWriter) writeArchives(ctx context.Context, root, cluster string) error {
	entries, _ := os.ReadDir(w.db.ArchivesDir()) // most nodes have none
	var errs []error
	for _, e := range entries {
		if _, err := time.Parse(timeLayout, e.Name()); err != nil {
			continue
		}
		dir := filepath.Join(root, formerPrefix+e.Name())
		missing := onVolume(ctx, func() error { _, err := os.Stat(filepath.Join(dir, indexName)); return err })
		if missing == nil && w.archived[dir] {
			continue
		}
		account := storage.FormerAccount{Archive: filepath.Join(w.db.ArchivesDir(), e.Name(), filepath.Base(w.db.File.Path()))}
		opened := false
		err := account.Read(ctx, func(archive *storage.DB) error {
			opened = true
			return w.writeArchive(ctx, dir, cluster, archive)
		})
		w.archived[dir] = err == nil
		if opened { // exports report an archive that cannot be read
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// writeArchive also writes the positions of an archive, which have the fees and the funding of perpetuals.
func (w *HistoryWriter) writeArchive(ctx context.Context, dir, cluster string, archive *storage.DB) error {
	origin, err := archive.Market.Origin(ctx)
	if err != nil {
		return err
	}
	state, err := archive.Replicated.RiskState(ctx)
	if err != nil {
		return err
	}
	if state.Account.Exchange != "" {
		var content bytes.Buffer
		h := Header{Time: w.config.Now(), Cluster: cluster, Node: w.config.Node, Release: w.config.Release}
		if err := encode(ctx, &content, h, archive.Replicated); err != nil {
			return err
		}
		if err := putFile(ctx, filepath.Join(dir, stateName), content.Bytes()); err != nil {
			return err
		}
	}
	return w.writeAccount(ctx, dir, archive.Market, origin)
}

// writeAccount brings the folder of an account up to date.
func (w *HistoryWriter) writeAccount(ctx context.Context, dir string, db *market.DB, origin market.Origin) (err error) {
	next := index{historyHeader: newHistoryHeader(w.config.Now()), Origin: origin, Days: make(map[string]indexedDay)}
	next.KnowsOrigin, err = db.KnowsOrigin(ctx)
	if err != nil {
		return err
	}
	days, err := storedDays(ctx, db)
	if err != nil {
		return err
	}
	var last index
	if err := onVolume(ctx, func() error { last = intactIndex(dir); return nil }); err != nil {
		return err
	}
	if len(days) == 0 && !next.KnowsOrigin { // the node has nothing to keep, or has not copied it yet
		return nil
	}
	for _, start := range slices.Sorted(maps.Keys(days)) {
		name, day := dayName(start), days[start]
		if written, ok := last.Days[name]; ok && written.Hash == day.hash {
			next.Days[name] = written
			continue
		}
		content, err := encodeDay(ctx, db, next.historyHeader, start, day.symbols)
		if err != nil {
			return err
		}
		// A switch of the account deletes the orders.
		if now, err := db.Origin(ctx); err != nil || now != origin {
			return err
		}
		if err := putFile(ctx, filepath.Join(dir, name), content); err != nil {
			return err
		}
		next.Days[name] = indexedDay{Hash: day.hash, Time: next.Time, Size: int64(len(content))}
	}
	age := next.Time - last.Time
	if maps.Equal(next.Days, last.Days) && age >= 0 && age < indexEvery {
		return nil
	}
	content, err := compressLines(func(e *json.Encoder) error { return e.Encode(next) })
	if err != nil {
		return err
	}
	return putFile(ctx, filepath.Join(dir, indexName), content)
}

// intactIndex returns the index of a folder without the days whose files are gone or have another size. It deletes what
// an interrupted write has left.
func intactIndex(dir string) index {
	x, _ := readIndex(dir) // without it, all files are written again
	entries, _ := os.ReadDir(dir)
	sizes := make(map[string]int64)
	for _, e := range entries {
		if _, rest, found := strings.Cut(e.Name(), ".gz"); found && rest != "" {
			_ = os.Remove(filepath.Join(dir, e.Name()))
		} else if info, err := e.Info(); err == nil {
			sizes[e.Name()] = info.Size()
		}
	}
	maps.DeleteFunc(x.Days, func(name string, day indexedDay) bool { return sizes[name] != day.Size })
	return x
}

// storedDay summarizes the orders that were accepted on a day.
type storedDay struct {
	hash    uint64
	symbols []string
}

// storedDays returns the days with orders, by their start. The database reads only those that have changed since the last call.
func storedDays(ctx context.Context, db *market.DB) (map[exchange.Micros]storedDay, error) {
	symbols, err := db.OrderedSymbols(ctx)
	if err != nil {
		return nil, err
	}
	days := make(map[exchange.Micros]storedDay)
	for _, symbol := range symbols {
		digests, err := db.Digests(ctx, market.RowSet{Symbol: symbol}, 0, market.Forever, exchange.Day)
		if err != nil {
			return nil, err
		}
		for _, d := range digests {
			start := d.First - d.First%exchange.Day
			days[start] = storedDay{days[start].hash + d.Hash, append(days[start].symbols, symbol)}
		}
	}
	return days, nil
}

func encodeDay(ctx context.Context, db *market.DB, h historyHeader, start exchange.Micros, symbols []string) ([]byte, error) {
	header := dayHeader{historyHeader: h}
	for _, symbol := range symbols {
		rules, ok, err := db.Rules(ctx, symbol)
		if err != nil {
			return nil, err
		}
		if ok {
			header.Rules = append(header.Rules, rules)
		}
	}
	return compressLines(func(e *json.Encoder) error {
		if err := e.Encode(header); err != nil {
			return err
		}
		for _, symbol := range symbols {
			orders, err := db.OrdersIn(ctx, symbol, start, start+exchange.Day)
			if err != nil {
				return err
			}
			for _, o := range orders {
				if err := e.Encode(o); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

func putFile(ctx context.Context, path string, content []byte) error {
	return onVolume(ctx, func() error {
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		return atomicfile.WriteDurably(path, func(file io.Writer) error {
			_, err := file.Write(content)
			return err
		})
	})
}

// onVolume makes a call to the directory. A call to a volume that hangs cannot be interrupted, so the end of ctx leaves it behind, as
// in Writer.store. The Writer reports such a volume.
func onVolume(ctx context.Context, call func() error) error {
	done := make(chan error, 1)
	go func() { done <- call() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	select {
	case err := <-done:
		return errors.Join(context.Cause(ctx), err)
	case <-time.After(stopGrace):
		return context.Cause(ctx)
	}
}
