package sim

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

const (
	stateVersion = 2
	stateFile    = "state.jsonl"

	// minRewrite is the smallest size of the log, in bytes, at which it is replaced by a
	// snapshot.
	minRewrite = 64 << 20
)

// stateLog is the file with the state: a snapshot and the changes since, one record per line.
// The data directory is locked while it is open.
type stateLog struct {
	path      string
	lock      *os.File
	file      *appendFile
	rewriteAt int64 // size in bytes at which to write the next snapshot
}

// openStateLog creates dir if necessary, locks it and applies the records in the log to s. It
// also returns the journal lines of the last change.
func openStateLog(dir string, s *state) (l *stateLog, lastLines []byte, err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, nil, fmt.Errorf("data directory: %w", err)
	}
	lock, err := lockDirectory(dir)
	if err != nil {
		return nil, nil, err
	}
	l = &stateLog{path: filepath.Join(dir, stateFile), lock: lock}
	if l.file, err = openAppendFile(l.path); err != nil {
		return nil, nil, errors.Join(fmt.Errorf("state: %w", err), l.close())
	}
	former := false
	if lastLines, former, err = l.load(s); err == nil && former {
		err = l.rewrite(s)
	}
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("state %s: %w", l.path, err), l.close())
	}
	return l, lastLines, nil
}

func lockDirectory(dir string) (*os.File, error) {
	path := filepath.Join(dir, "lock")
	lock, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return nil, errors.Join(fmt.Errorf("data directory %s is in use by another simulated exchange: %w", dir, err), lock.Close())
	}
	return lock, nil
}

// load applies the records in the file and returns the journal lines of the last one. Since these
// must be computed before the record is applied, load applies each record only after it has read
// the next. former reports whether the file is of release b596399.
func (l *stateLog) load(s *state) (lastLines []byte, former bool, err error) {
	var pending *record
	lines := bufio.NewReader(l.file.file)
	for n := 1; ; n++ {
		line, err := lines.ReadBytes('\n')
		if err != nil && err != io.EOF {
			return nil, false, err
		}
		if pending != nil {
			if former = former || pending.Version == versionB596399; former {
				if err := s.convertB596399(pending); err != nil {
					return nil, false, fmt.Errorf("line %d: %w", n-1, err)
				}
			}
			if err == io.EOF {
				lastLines = encodeEntries(s.journalEntries(pending))
			}
			if err := s.apply(pending); err != nil {
				return nil, false, fmt.Errorf("line %d: %w", n-1, err)
			}
		}
		if err == io.EOF {
			return lastLines, former, nil
		}
		pending = new(record)
		if err := json.Unmarshal(line, pending); err != nil {
			return nil, false, fmt.Errorf("line %d: %w", n, err)
		}
	}
}

// append appends a record. It returns the size of the file before, for truncate.
func (l *stateLog) append(r *record) (before int64, err error) {
	before = l.file.size
	line, err := json.Marshal(r)
	if err != nil {
		return before, fmt.Errorf("state: %w", err)
	}
	return before, l.file.append(append(line, '\n'))
}

// rewriteIfGrown replaces the log by a snapshot when it has reached rewriteAt.
func (l *stateLog) rewriteIfGrown(s *state) error {
	if l.file.size < l.rewriteAt {
		return nil
	}
	l.rewriteAt += minRewrite // the next attempt if this one fails
	return l.rewrite(s)
}

// rewrite atomically replaces the log by a snapshot of s.
func (l *stateLog) rewrite(s *state) error {
	next := l.path + ".next"
	if err := writeSnapshot(next, s); err != nil {
		return fmt.Errorf("write snapshot of the state: %w", err)
	}
	// Open the file before the rename, so that nothing can fail after it.
	file, err := openAppendFile(next)
	if err != nil {
		return fmt.Errorf("write snapshot of the state: %w", err)
	}
	if err := os.Rename(next, l.path); err != nil {
		return errors.Join(fmt.Errorf("write snapshot of the state: %w", err), file.close())
	}
	old := l.file
	l.file = file
	l.rewriteAt = max(minRewrite, 4*file.size)
	return old.close()
}

func (l *stateLog) close() error {
	var err error
	if l.file != nil {
		err = l.file.close()
	}
	return errors.Join(err, l.lock.Close())
}

func writeSnapshot(path string, s *state) (err error) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	out := bufio.NewWriter(file)
	encoder := json.NewEncoder(out)
	err = s.snapshot(func(r record) error { return encoder.Encode(r) })
	if err != nil {
		return err
	}
	if err := out.Flush(); err != nil {
		return err
	}
	return file.Sync()
}

// snapshot calls write with the records that restore s, in the order in which they must be
// applied.
func (s *state) snapshot(write func(record) error) error {
	records := []record{{Kind: kindIDs, Version: stateVersion, LastOrderID: s.lastOrderID, LastExecutionID: s.lastExecutionID,
		OrderLists: s.orderLists}}
	for _, name := range slices.Sorted(maps.Keys(s.markets)) {
		m := s.markets[name]
		records = append(records, record{Kind: kindSymbol, Symbol: name, Base: m.rules.BaseAsset, Quote: m.rules.QuoteAsset, Minutes: m.history.minutes})
	}
	for _, name := range slices.Sorted(maps.Keys(s.accounts)) {
		a := s.accounts[name]
		records = append(records, record{Kind: kindAccount, Account: name, Balances: a.allBalances(), Counts: &a.counts})
	}
	var orders []*order
	for _, m := range s.markets {
		orders = slices.AppendSeq(orders, maps.Values(m.orders))
	}
	slices.SortFunc(orders, func(a, b *order) int { return compareIDs(&a.Order, &b.Order) })
	for _, o := range orders {
		records = append(records, record{Kind: kindOrder, Account: o.account.name, Order: &o.Order, UserAgent: o.userAgent})
	}
	for _, name := range slices.Sorted(maps.Keys(s.accounts)) {
		ledgers := s.accounts[name].ledgers
		for _, symbol := range slices.Sorted(maps.Keys(ledgers)) {
			for fills := range slices.Chunk(ledgers[symbol].fills, 100) {
				records = append(records, record{Kind: kindFill, Account: name, Fills: fills})
			}
			if l := ledgers[symbol]; len(l.position.History) > 0 {
				records = append(records, record{Kind: kindPosition, Account: name, Symbol: symbol, Position: &l.position, Bills: l.bills})
			}
		}
	}
	for _, r := range records {
		if err := write(r); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.markets)) {
		for _, t := range events(name, s.markets[name].history.kept()) {
			if err := write(record{Kind: kindTrade, Trade: &t}); err != nil {
				return err
			}
		}
	}
	return nil
}
