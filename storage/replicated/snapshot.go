package replicated

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"math"
	"strings"
	"time"

	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

const (
	snapshotFormat = "hedgehog state"
	// snapshotVersion is the newest version of snapshots that this release knows. A snapshot has the version that is
	// in force in the cluster: nodes of earlier releases can read it until an UpgradeChange.
	snapshotVersion = CommandVersion
	// maxLine is the maximum length of a snapshot's line in bytes. The longest line is that of a
	// position of maxPosition bytes, in which half of the characters are escaped.
	maxLine = 4 << 20
)

// snapshotHeader is the first line of a snapshot. After it come the rows, as written by
// eachRow, and a snapshotTrailer.
type snapshotHeader struct {
	Format  string                  `json:"format"`
	Version strategy.ClusterVersion `json:"version"`
	Index   uint64                  `json:"index"` // last entry that is included
	Term    uint64                  `json:"term"`
	// Generation is ClusterState.Generation.
	Generation int64 `json:"generation"`
}

type snapshotTrailer struct {
	SHA256 string `json:"sha256"` // of all lines before the trailer, including line ends
}

// Snapshot is the replicated state at one moment. It uses one of the connections for reading.
type Snapshot struct {
	tx   *sqlite.ReadTx
	head snapshotHeader
}

// Snapshot returns the present replicated state. The caller must release it.
func (db *DB) Snapshot(ctx context.Context) (*Snapshot, error) {
	if err := db.file.Commit(ctx); err != nil {
		return nil, fmt.Errorf("begin a snapshot: %w", err)
	}
	tx, err := db.file.BeginRead(ctx)
	if err != nil {
		return nil, fmt.Errorf("begin a snapshot: %w", err)
	}
	s := &Snapshot{tx: tx, head: snapshotHeader{Format: snapshotFormat}}
	// The state is that of the first query.
	s.head.Index, s.head.Term, err = scanApplied(tx.Row(ctx, selectApplied))
	if err == nil {
		err = tx.Row(ctx, selectGeneration).Scan(&s.head.Generation)
	}
	if err == nil {
		s.head.Version, err = clusterVersion(ctx, tx)
	}
	if err != nil {
		s.Release()
		return nil, fmt.Errorf("begin a snapshot: %w", sqlite.Classify(err))
	}
	return s, nil
}

// Release ends the use of the snapshot.
func (s *Snapshot) Release() { s.tx.End() }

// Write writes the state and its index to w.
func (s *Snapshot) Write(ctx context.Context, w io.Writer) error {
	buffered, sum := bufio.NewWriter(w), sha256.New()
	both := io.MultiWriter(buffered, sum)
	err := json.NewEncoder(both).Encode(s.head)
	if err == nil {
		err = sqlite.Classify(eachRow(ctx, s.tx, func(line []byte) error {
			_, err := both.Write(line)
			return err
		}))
	}
	if err == nil {
		err = json.NewEncoder(buffered).Encode(snapshotTrailer{SHA256: hex.EncodeToString(sum.Sum(nil))})
	}
	if err == nil {
		err = buffered.Flush()
	}
	if err != nil {
		return fmt.Errorf("write snapshot: %w", err)
	}
	return nil
}

// SnapshotState writes the present replicated state and its index to w.
func (db *DB) SnapshotState(ctx context.Context, w io.Writer) error {
	s, err := db.Snapshot(ctx)
	if err != nil {
		return err
	}
	defer s.Release()
	return s.Write(ctx, w)
}

// RestoreState replaces the replicated state, including its index, with a snapshot that
// SnapshotState has written, and flushes it to disk. If it returns an error, nothing has
// changed. It returns ErrCorruptSnapshot if the snapshot is incomplete or damaged and
// ErrNewerPeer if it comes from a newer release.
func (db *DB) RestoreState(ctx context.Context, r io.Reader) error {
	err := db.file.Update(ctx, sqlite.SyncFull, func(tx sqlite.Tx) error {
		last := time.Now()
		return restore(ctx, tx, r, func() {
			now := time.Now()
			db.computeTime.Add(int64(now.Sub(last)))
			last = now
		})
	})
	if err != nil {
		return fmt.Errorf("restore snapshot: %w", err)
	}
	return nil
}

// restore calls progress after each row.
func restore(ctx context.Context, tx sqlite.Tx, r io.Reader, progress func()) error {
	lines := snapshotReader{from: bufio.NewReaderSize(r, maxLine), sum: sha256.New()}
	head, err := lines.header()
	if err != nil {
		return err
	}
	if err := deleteState(ctx, tx); err != nil {
		return err
	}
	for {
		line, err := lines.row()
		if err == io.EOF {
			break
		}
		if err != nil {
			return err
		}
		if err := restoreRow(ctx, tx, line); err != nil {
			return err
		}
		progress()
	}
	if err := completeSums(ctx, tx, progress); errors.Is(err, ErrInvalid) {
		return fmt.Errorf("%w: %w", ErrCorruptSnapshot, err)
	} else if err != nil {
		return err
	}
	_, err = tx.Exec(ctx, "UPDATE replicated SET applied_index = ?, applied_term = ?, generation = ?", head.Index, head.Term, head.Generation)
	return err
}

// restoreRow inserts the row of a line. A row that violates the schema means that the
// snapshot is corrupt.
func restoreRow(ctx context.Context, tx sqlite.Tx, line []byte) error {
	values, err := parseRow(line)
	if err != nil {
		return fmt.Errorf("%w: row %.100q: %w", ErrCorruptSnapshot, line, err)
	}
	for _, t := range replicatedTables {
		if t.name != values[0] || len(values) != 1+len(t.columns) {
			continue
		}
		_, err := tx.Exec(ctx, "INSERT INTO "+t.name+" ("+strings.Join(t.columns, ", ")+") VALUES (?"+
			strings.Repeat(", ?", len(t.columns)-1)+")", values[1:]...)
		if errors.Is(sqlite.Classify(err), ErrInvalid) {
			return fmt.Errorf("%w: row %.100q: %w", ErrCorruptSnapshot, line, err)
		}
		return err
	}
	return fmt.Errorf("%w: row %.100q: no table has this name and number of columns", ErrCorruptSnapshot, line)
}

// parseRow returns the values of a line, of type string and int64.
func parseRow(line []byte) ([]any, error) {
	d := json.NewDecoder(bytes.NewReader(line))
	d.UseNumber()
	var values []any
	if err := d.Decode(&values); err != nil {
		return nil, err
	}
	if len(values) == 0 {
		return nil, errors.New("row is empty")
	}
	for i, v := range values {
		switch v := v.(type) {
		case string:
		case json.Number:
			n, err := v.Int64()
			if err != nil {
				return nil, err
			}
			values[i] = n
		default:
			return nil, fmt.Errorf("value %d is a %T", i, v)
		}
	}
	return values, nil
}

// snapshotReader reads a snapshot line by line and verifies its checksum.
type snapshotReader struct {
	from *bufio.Reader
	sum  hash.Hash
}

func (l *snapshotReader) header() (snapshotHeader, error) {
	var h snapshotHeader
	line, err := l.read()
	switch {
	case err != nil:
		return h, err
	case decode(line, &h) != nil || h.Format != snapshotFormat || h.Version < 1 ||
		h.Generation < 1 || h.Index > math.MaxInt64 || h.Term > math.MaxInt64: // the maximum in SQLite
		return h, fmt.Errorf("%w: it begins with %.100q", ErrCorruptSnapshot, line)
	case h.Version > snapshotVersion:
		return h, fmt.Errorf("%w: the snapshot has version %d and this release knows versions up to %d: install the newer release",
			ErrNewerPeer, h.Version, snapshotVersion)
	}
	l.sum.Write(line)
	return h, nil
}

// row returns the next row's line. After the last row it verifies the checksum and returns
// io.EOF. The line is valid until the next call.
func (l *snapshotReader) row() ([]byte, error) {
	line, err := l.read()
	if err != nil {
		return nil, err
	}
	if line[0] == '[' {
		l.sum.Write(line)
		return line, nil
	}
	var tail snapshotTrailer
	if err := decodeStrictly(line, &tail); err != nil {
		return nil, fmt.Errorf("%w: neither a row nor the trailer: %.100q", ErrCorruptSnapshot, line)
	}
	if got := hex.EncodeToString(l.sum.Sum(nil)); got != tail.SHA256 {
		return nil, fmt.Errorf("%w: its checksum is %s, not %.64q", ErrCorruptSnapshot, got, tail.SHA256)
	}
	if _, err := l.from.ReadByte(); !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%w: data after the trailer", ErrCorruptSnapshot)
	}
	return nil, io.EOF
}

// read returns the next line, including its line end.
func (l *snapshotReader) read() ([]byte, error) {
	line, err := l.from.ReadSlice('\n')
	switch {
	case errors.Is(err, io.EOF):
		return nil, fmt.Errorf("%w: it ends early", ErrCorruptSnapshot)
	case errors.Is(err, bufio.ErrBufferFull):
		return nil, fmt.Errorf("%w: a line is longer than %d bytes", ErrCorruptSnapshot, maxLine)
	case err != nil:
		return nil, fmt.Errorf("read: %w", err)
	}
	return line, nil
}
