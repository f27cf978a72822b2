package replicated_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"hedgehog/exchange/decimal"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

// fullDB returns a database with rows in every replicated table.
func fullDB(tb testing.TB) *storage.DB {
	tb.Helper()
	db := seeded(tb, "A", "B")
	storagetest.Apply(tb, db, settings(replicated.SettingsChange{Symbols: []string{"A"}, Streaming: new(true), Book: "grid", Trading: []byte(`{"budget":"12.5"}`)}))
	storagetest.Apply(tb, db, member("n1"))
	storagetest.Apply(tb, db, replicated.Command{Pin: &replicated.PinChange{Symbol: "A", Node: "n1"}})
	storagetest.Apply(tb, db, storagetest.Assign("n1", 1, 1, "n2"))
	s := step(1, 2, position(0), ended(1, 30, "-0.00000123", strategy.Missing))
	s.Memory, s.Positions[0].Fees = json.RawMessage(`{"text":"<&>\\\"é"}`), map[string]decimal.Decimal{`"<&>"`: dec("1")}
	mustStep(tb, db, s)
	storagetest.Apply(tb, db, replicated.Command{Watermarks: &replicated.WatermarksChange{Node: "n1", Epochs: map[string]int64{"A": 1}, Watermarks: map[string]int64{"A": 1 << 60}}})
	storagetest.Apply(tb, db, token("root", "admin", 0))
	storagetest.Apply(tb, db, replicated.Command{Commission: new(commission("A", 5))})
	storagetest.Apply(tb, db, member("n3"))
	storagetest.Apply(tb, db, replicated.Command{Member: &replicated.MemberChange{Name: "n3", Remove: true, Time: 6}})
	return db
}

func TestSnapshotRoundTrip(t *testing.T) {
	from := fullDB(t)
	snapshot := storagetest.Snapshot(t, from)
	path := filepath.Join(t.TempDir(), "hedgehog.db")
	to, err := storage.Open(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	// RestoreState replaces the replicated state and keeps the node's own data.
	storagetest.Apply(t, to, replicated.Command{Seed: []string{"X"}})
	storagetest.Apply(t, to, member("x"))
	storagetest.Write(t, to, market.Batch{Trades: storagetest.Events(1, 2)})
	if err := to.Replicated.RestoreState(t.Context(), iotest.OneByteReader(bytes.NewReader(snapshot))); err != nil {
		t.Fatal(err)
	}
	if err := to.Close(); err != nil {
		t.Fatal(err)
	}
	to = storagetest.Open(t, path)
	if a, b := storagetest.Hash(t, from), storagetest.Hash(t, to); a != b {
		t.Errorf("restored %s from %s", b, a)
	}
	if again := storagetest.Snapshot(t, to); !bytes.Equal(again, snapshot) {
		t.Errorf("a snapshot of the restored state is\n%s\nnot\n%s", again, snapshot)
	}
	if storagetest.JSON(t, mustAllSettings(t, from)) != storagetest.JSON(t, mustAllSettings(t, to)) || storagetest.JSON(t, storagetest.Positions(t, from, "")) != storagetest.JSON(t, storagetest.Positions(t, to, "")) {
		t.Error("settings or positions differ")
	}
	if stats, err := to.Market.TradeStats(t.Context(), "A"); err != nil || stats.Count != 2 {
		t.Errorf("the node's own trades: %+v, %v; want 2", stats, err)
	}
	if r := storagetest.Apply(t, to, storagetest.Assign("n2", 1, 2, "")); r.Applied != 1 {
		t.Errorf("applying goes on with %+v, want 1 applied", r)
	}
}

// signed returns a snapshot that consists of the lines and a valid checksum.
func signed(lines ...string) string {
	all := strings.Join(lines, "")
	return all + fmt.Sprintf("{\"sha256\":\"%x\"}\n", sha256.Sum256([]byte(all)))
}

func TestCorruptSnapshotChangesNothing(t *testing.T) {
	const head = `{"format":"hedgehog state","version":1,"index":9,"term":1,"generation":1}` + "\n"
	good := string(storagetest.Snapshot(t, fullDB(t)))
	tests := map[string]struct {
		snapshot string
		want     error
	}{
		"empty":                   {"", replicated.ErrCorruptSnapshot},
		"cut within a line":       {good[:len(good)/2], replicated.ErrCorruptSnapshot},
		"cut before its end":      {good[:strings.LastIndex(good, `{"sha256"`)], replicated.ErrCorruptSnapshot},
		"without the last byte":   {good[:len(good)-1], replicated.ErrCorruptSnapshot},
		"data after the end":      {good + "x", replicated.ErrCorruptSnapshot},
		"an amount changed":       {strings.Replace(good, "12.5", "12.6", 1), replicated.ErrCorruptSnapshot},
		"a row missing":           {strings.Replace(good, `["streaming_settings","B",0]`+"\n", "", 1), replicated.ErrCorruptSnapshot},
		"something else":          {strings.Repeat("hello\n", 100), replicated.ErrCorruptSnapshot},
		"one endless line":        {strings.Repeat("x", 5<<20), replicated.ErrCorruptSnapshot},
		"another format":          {signed(strings.Replace(head, "state", "stare", 1)), replicated.ErrCorruptSnapshot},
		"no version":              {signed(strings.Replace(head, `"version":1,`, "", 1)), replicated.ErrCorruptSnapshot},
		"a newer version":         {signed(strings.Replace(head, `"version":1`, `"version":7`, 1)), replicated.ErrNewerPeer},
		"no generation":           {signed(strings.Replace(head, `,"generation":1`, "", 1)), replicated.ErrCorruptSnapshot},
		"an index out of range":   {signed(strings.Replace(head, `9`, "18446744073709551615", 1)), replicated.ErrCorruptSnapshot},
		"an unknown table":        {signed(head, `["trade_events","A",1]`+"\n"), replicated.ErrCorruptSnapshot},
		"only a table's name":     {signed(head, `["watermarks"]`+"\n"), replicated.ErrCorruptSnapshot},
		"an empty row":            {signed(head, "[]\n"), replicated.ErrCorruptSnapshot},
		"a row too short":         {signed(head, `["watermarks","A"]`+"\n"), replicated.ErrCorruptSnapshot},
		"a row twice":             {signed(head, `["watermarks","A",1]`+"\n", `["watermarks","A",2]`+"\n"), replicated.ErrCorruptSnapshot},
		"a value out of range":    {signed(head, `["watermarks","A",-1]`+"\n"), replicated.ErrCorruptSnapshot},
		"a value of another type": {signed(head, `["watermarks","A","x"]`+"\n"), replicated.ErrCorruptSnapshot},
		"a fraction":              {signed(head, `["watermarks","A",1.5]`+"\n"), replicated.ErrCorruptSnapshot},
		"null":                    {signed(head, `["watermarks","A",null]`+"\n"), replicated.ErrCorruptSnapshot},
	}
	db := fullDB(t)
	before := storagetest.Hash(t, db)
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			if err := db.Replicated.RestoreState(t.Context(), strings.NewReader(tt.snapshot)); !errors.Is(err, tt.want) {
				t.Errorf("got %v, want %v", err, tt.want)
			}
			if after := storagetest.Hash(t, db); after != before {
				t.Errorf("the state is %s and was %s", after, before)
			}
		})
	}
	if err := db.Replicated.RestoreState(t.Context(), strings.NewReader(signed(head))); err != nil {
		t.Errorf("a snapshot of an empty state: %v", err)
	}
}

func TestSnapshotReturnsErrorsOfReaderAndWriter(t *testing.T) {
	db, broken := fullDB(t), errors.New("broken pipe")
	before := storagetest.Hash(t, db)
	snapshot := storagetest.Snapshot(t, db)
	r := io.MultiReader(bytes.NewReader(snapshot[:len(snapshot)/2]), iotest.ErrReader(broken))
	if err := db.Replicated.RestoreState(t.Context(), r); !errors.Is(err, broken) || errors.Is(err, replicated.ErrCorruptSnapshot) {
		t.Errorf("restore: %v, want only the reader's error", err)
	}
	if after := storagetest.Hash(t, db); after != before {
		t.Errorf("the state is %s and was %s", after, before)
	}
	if err := db.Replicated.SnapshotState(t.Context(), failingWriter{broken}); !errors.Is(err, broken) {
		t.Errorf("snapshot: %v, want the writer's error", err)
	}
}

type failingWriter struct{ err error }

func (w failingWriter) Write([]byte) (int, error) { return 0, w.err }

// applyingWriter applies a command before each write, as Raft does while a snapshot is
// written.
type applyingWriter struct {
	bytes.Buffer
	apply func()
}

func (w *applyingWriter) Write(b []byte) (int, error) {
	w.apply()
	return w.Buffer.Write(b)
}

func TestSnapshotIsConsistentWhileEntriesAreApplied(t *testing.T) {
	db := storagetest.New(t)
	var symbols []string
	for i := range 500 { // more than one buffer of rows
		symbols = append(symbols, fmt.Sprint("S", i))
	}
	storagetest.Apply(t, db, replicated.Command{Seed: symbols})
	before, writes := storagetest.Hash(t, db), 0
	w := applyingWriter{apply: func() {
		writes++
		// Change a table that is read late: an inconsistent snapshot would include the
		// change.
		storagetest.Apply(t, db, replicated.Command{Assign: []replicated.Assignment{{Symbol: fmt.Sprint("T", writes), Node: "n1", Epoch: 1}}})
	}}
	snapshot, err := db.Replicated.Snapshot(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer snapshot.Release()
	w.apply()
	if err := snapshot.Write(t.Context(), &w); err != nil {
		t.Fatal(err)
	}
	if writes < 3 {
		t.Fatalf("%d writes, want several", writes)
	}
	to := storagetest.New(t)
	if err := to.Replicated.RestoreState(t.Context(), &w.Buffer); err != nil {
		t.Fatal(err)
	}
	if got := storagetest.Hash(t, to); got != before {
		t.Errorf("restored %s, want %s, the state when the snapshot began", got, before)
	}
}

func TestConnectionIsUsableAfterAFailedTransaction(t *testing.T) {
	db := seeded(t, "A", "B")
	snapshot, before := storagetest.Snapshot(t, db), storagetest.Hash(t, db)
	storagetest.Apply(t, db, member("n1"))
	after := storagetest.Hash(t, db)

	ctx, cancel := context.WithCancel(t.Context())
	half := &atEOF{from: bytes.NewReader(snapshot[:len(snapshot)/2]), do: cancel}
	if err := db.Replicated.RestoreState(ctx, io.MultiReader(half, bytes.NewReader(snapshot[len(snapshot)/2:]))); !errors.Is(err, context.Canceled) {
		t.Errorf("restore with its context ended half-way: %v, want %v", err, context.Canceled)
	}
	if got := storagetest.Hash(t, db); got != after || got == before {
		t.Errorf("state %s, want %s", got, after)
	}
	full := errors.New("full")
	if err := db.Replicated.SnapshotState(t.Context(), failingWriter{full}); !errors.Is(err, full) {
		t.Errorf("snapshot to a writer that fails: %v, want %v", err, full)
	}
	storagetest.Apply(t, db, member("n2"))
	if got := storagetest.State(t, db).Members; len(got) != 2 {
		t.Errorf("members %+v, want two", got)
	}
}

// atEOF calls do when everything has been read.
type atEOF struct {
	from io.Reader
	do   func()
}

func (r *atEOF) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	if err == io.EOF {
		r.do()
	}
	return n, err
}
