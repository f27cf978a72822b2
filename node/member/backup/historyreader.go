package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/strategy/trader"
)

// ordersPerWrite is the number of restored orders in a transaction.
const ordersPerWrite = 1000

// History describes the orders and fills that were read from beside a backup.
type History struct {
	// Orders and Fills are the numbers of those of the backup's account.
	Orders, Fills int64
	// Until is the time up to which the backup's cluster has written them; 0: unknown.
	Until exchange.Micros
	// LostDays are the starts of earlier days whose files are missing, outdated or damaged.
	LostDays []exchange.Micros
	// FormerAccounts is the number of restored archives.
	FormerAccounts int
	// Skipped has an error for each file that could not be read.
	Skipped []string

	end exchange.Micros // see ReadHistory
}

// ReadHistory reads the orders and fills that a HistoryWriter has written to a directory of backups. db has the restored state of a
// backup of the cluster. Former accounts become its archives, if they are complete.
//
// It reads the folders of all nodes, also those from before an earlier restore. Files that cannot be read cause no error. Unless end
// is 0, it leaves out the orders that have changed after it.
func ReadHistory(ctx context.Context, dir, cluster string, end exchange.Micros, db *storage.DB) (History, error) {
	h := History{end: end}
	state, err := db.Replicated.RiskState(ctx)
	if err != nil {
		return h, err
	}
	switched := state.Account.Switch
	var current []string
	former := make(map[exchange.Micros][]string) // by the end of the account
	for _, node := range subfolders(filepath.Join(dir, HistoryDir), strings.TrimSuffix(trader.ClusterPrefix(cluster), "-")) {
		current = append(current, subfolders(node, accountFolder(currentPrefix, switched.Time))...)
		for _, folder := range subfolders(node, formerPrefix) {
			at, err := time.Parse(timeLayout, strings.TrimPrefix(filepath.Base(folder), formerPrefix))
			if end := exchange.MicrosOf(at); err == nil && end <= switched.Time {
				former[end] = append(former[end], folder)
			}
		}
	}
	h.readCurrent(ctx, current, cluster, db.Market)
	// Otherwise the node would take the orders for those of its first account, and move them away.
	if err := db.Market.SetOrigin(ctx, market.Origin{Account: switched.Time, Prices: switched.PricesSince}); err != nil {
		return h, err
	}
	for _, end := range slices.Sorted(maps.Keys(former)) {
		if err := h.readFormer(ctx, former[end], filepath.Join(db.ArchiveDir(end), filepath.Base(db.File.Path()))); err != nil {
			return h, err
		}
	}
	return h, context.Cause(ctx)
}

// subfolders returns the paths of the entries of a directory whose names begin with a prefix.
func subfolders(dir, prefix string) (paths []string) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), prefix) {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return paths
}

// readCurrent reads all folders of the backup's account. The cluster's latest index says what they should have.
func (h *History) readCurrent(ctx context.Context, folders []string, cluster string, db *market.DB) {
	var latest index
	read := make(dayVersions)
	for _, folder := range folders {
		x, err := readIndex(folder)
		if err != nil {
			h.skip(filepath.Join(folder, indexName), err)
		}
		ofCluster := strings.HasPrefix(filepath.Base(filepath.Dir(folder)), cluster+"-")
		if ofCluster && x.Time > latest.Time {
			latest = x
		}
		h.readDays(ctx, folder, x, read, db)
	}
	h.Until, h.LostDays = latest.Time, read.lacking(latest)
}

// dayVersions has the versions of days that have been read.
type dayVersions map[dayVersion]bool

type dayVersion struct {
	name string
	hash uint64
}

// lacking returns the starts of the days of an index that have not been read, sorted.
func (v dayVersions) lacking(x index) (starts []exchange.Micros) {
	for _, name := range slices.Sorted(maps.Keys(x.Days)) {
		start, err := time.Parse(dayLayout+daySuffix, name)
		if err == nil && !v[dayVersion{name, x.Days[name].Hash}] {
			starts = append(starts, max(0, exchange.MicrosOf(start)))
		}
	}
	return starts
}

// readDays reads the days of a folder, also those that its index lacks. It leaves out versions that another folder has supplied.
func (h *History) readDays(ctx context.Context, folder string, x index, read dayVersions, db *market.DB) {
	for _, path := range subfolders(folder, "") {
		name := filepath.Base(path)
		day, isIndexed := x.Days[name]
		version := dayVersion{name, day.Hash}
		if !strings.HasSuffix(name, daySuffix) || isIndexed && read[version] || ctx.Err() != nil {
			continue
		}
		written, err := h.readDay(ctx, path, db)
		if err != nil {
			h.skip(path, err)
		} else if isIndexed && written >= day.Time {
			read[version] = true
		}
	}
}

// readDay stores the orders of a file, and returns the time in its header.
func (h *History) readDay(ctx context.Context, path string, db *market.DB) (exchange.Micros, error) {
	var header *dayHeader
	var batch market.Batch
	flush := func() error {
		written, err := db.Write(ctx, batch)
		h.Orders += written.Orders
		h.Fills += written.Fills
		batch.Orders = nil
		return err
	}
	err := readLines(path, func(line []byte) error {
		if header == nil {
			header = new(dayHeader)
			if err := cmp.Or(json.Unmarshal(line, header), header.validate()); err != nil {
				return err
			}
			return db.PutRules(ctx, header.Rules)
		}
		u := new(exchange.OrderUpdate)
		if err := json.Unmarshal(line, u); err != nil {
			return err
		}
		if err := market.ValidateOrders(u.Symbol, []*exchange.OrderUpdate{u}); err != nil {
			return err
		}
		if h.end != 0 && u.UpdateTime > h.end {
			return nil
		}
		batch.Orders = append(batch.Orders, u)
		if len(batch.Orders) < ordersPerWrite {
			return nil
		}
		return flush()
	})
	if err != nil {
		return 0, err
	}
	return header.Time, flush()
}

func (d *dayHeader) validate() error {
	for _, rules := range d.Rules {
		if !exchange.ValidSymbolName(rules.Name) || rules.BaseAsset == "" || rules.QuoteAsset == "" {
			return fmt.Errorf("the rules of %.60q are invalid", rules.Name)
		}
	}
	return d.historyHeader.validate()
}

// readFormer creates an archive from the first of the folders that is complete. With a part of it, exports could not name the rest.
func (h *History) readFormer(ctx context.Context, folders []string, path string) error {
	hasState := func(folder string) bool { return len(subfolders(folder, stateName)) > 0 }
	withState := slices.DeleteFunc(slices.Clone(folders), func(folder string) bool { return !hasState(folder) })
	for _, folder := range append(withState, slices.DeleteFunc(folders, hasState)...) {
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		archive, err := storage.Open(ctx, path)
		if err != nil {
			return err
		}
		damage := readArchive(ctx, folder, hasState(folder), archive)
		if err := archive.Close(); err != nil {
			return err
		}
		if damage == nil {
			h.FormerAccounts++
			return nil
		}
		h.skip(folder, damage)
		if err := os.RemoveAll(filepath.Dir(path)); err != nil {
			return err
		}
	}
	return nil
}

func readArchive(ctx context.Context, folder string, hasState bool, archive *storage.DB) error {
	x, err := readIndex(folder)
	if err != nil {
		return fmt.Errorf("%s: %w", indexName, err)
	}
	if hasState {
		if _, err := read(ctx, filepath.Join(folder, stateName), archive.Replicated); err != nil {
			return fmt.Errorf("%s: %w", stateName, err)
		}
	}
	days := make(dayVersions)
	new(History).readDays(ctx, folder, x, days, archive.Market)
	if lost := days.lacking(x); len(lost) > 0 {
		return fmt.Errorf("%s is missing or damaged", dayName(lost[0]))
	}
	if !x.KnowsOrigin {
		return nil
	}
	return errors.Join(archive.Market.SetOrigin(ctx, x.Origin), archive.Market.SetKnowsOrigin(ctx))
}

func (h *History) skip(path string, err error) {
	h.Skipped = append(h.Skipped, fmt.Sprintf("orders in %s: %v", path, err))
}
