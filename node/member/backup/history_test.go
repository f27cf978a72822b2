package backup_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/member/backup"
	"hedgehog/storage"
	"hedgehog/storage/market"
)

const (
	historyCluster = "abcdefghijklmnop"
	firstDay       = 20_000 * exchange.Day
)

// historyRun has a database with an order on each of three days, and their files.
type historyRun struct {
	t      testing.TB
	db     *storage.DB
	dir    string
	now    time.Time
	writer *backup.HistoryWriter
}

func newHistoryRun(t testing.TB) *historyRun {
	r := &historyRun{t: t, dir: t.TempDir(), now: (firstDay + 3*exchange.Day).Time()}
	r.db = r.open()
	config := backup.Config{Dir: r.dir, Node: "n1", Now: func() time.Time { return r.now }}
	r.writer = backup.NewHistoryWriter(config, r.db, func() (string, int64) { return historyCluster, 1 }, slog.New(slog.DiscardHandler))
	r.must(r.db.Market.PutRules(t.Context(), []exchange.Symbol{{Name: "XRPUSDT", BaseAsset: "XRP", QuoteAsset: "USDT"}}))
	for day := range 3 {
		r.fill(int64(day+1), day)
	}
	r.write()
	return r
}

func (r *historyRun) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *historyRun) open() *storage.DB {
	db, err := storage.Open(r.t.Context(), filepath.Join(r.t.TempDir(), "hedgehog.db"))
	r.must(err)
	r.t.Cleanup(func() { r.must(db.Close()) })
	return db
}

func (r *historyRun) fill(id int64, day int) {
	at, one := firstDay+exchange.Micros(day)*exchange.Day+exchange.Hour, decimal.New(1, 0)
	u := &exchange.OrderUpdate{
		Order: exchange.Order{
			Symbol: "XRPUSDT", ID: id, ClientID: fmt.Sprint("o", id), Side: exchange.Buy, Type: exchange.Market, Status: exchange.Filled,
			OriginalQuantity: one, ExecutedQuantity: one, QuoteQuantity: one, Time: at, UpdateTime: at,
		},
		Fills: []exchange.Fill{{Symbol: "XRPUSDT", OrderID: id, TradeID: id, Side: exchange.Buy, Price: one, Quantity: one, Time: at}},
	}
	_, err := r.db.Market.Write(r.t.Context(), market.Batch{Orders: []*exchange.OrderUpdate{u}})
	r.must(err)
}

// files returns the paths of the days, and then that of the index.
func (r *historyRun) files() []string {
	paths, err := filepath.Glob(filepath.Join(r.dir, backup.HistoryDir, "*", "*", "*"))
	r.must(err)
	return paths
}

// write lets a minute pass, and returns the positions in files of those that are written then.
func (r *historyRun) write() (written []int) {
	before := make(map[string]os.FileInfo)
	for _, path := range r.files() {
		before[path], _ = os.Stat(path)
	}
	r.now = r.now.Add(time.Minute)
	r.must(r.writer.Write(r.t.Context()))
	for i, path := range r.files() {
		if info, _ := os.Stat(path); !os.SameFile(info, before[path]) {
			written = append(written, i)
		}
	}
	return written
}

func (r *historyRun) read() backup.History {
	db := r.open()
	h, err := backup.ReadHistory(r.t.Context(), r.dir, historyCluster, 0, db)
	r.must(err)
	if _, ok, err := db.Market.Rules(r.t.Context(), "XRPUSDT"); !ok {
		r.t.Errorf("the symbol's rules are not restored: %v", err)
	}
	return h
}

func TestHistoryWritesOnlyTheDaysThatHaveChanged(t *testing.T) {
	r := newHistoryRun(t)
	for _, step := range []struct {
		name   string
		change func()
		want   []int
	}{
		{"nothing", func() {}, nil},
		{"a new order", func() { r.fill(4, 2) }, []int{2, 3}},
		{"an old order", func() { r.fill(5, 0) }, []int{0, 3}},
		{"a deleted file", func() { r.must(os.Remove(r.files()[1])) }, []int{1, 3}},
		{"an hour", func() { r.now = r.now.Add(time.Hour) }, []int{3}},
	} {
		step.change()
		if got := r.write(); !slices.Equal(got, step.want) {
			t.Errorf("after %s, the files %v are written, want %v", step.name, got, step.want)
		}
	}
	if h := r.read(); h.Orders != 5 || h.Fills != 5 || h.Until != exchange.MicrosOf(r.now) || len(h.LostDays)+len(h.Skipped) > 0 {
		t.Errorf("read %+v, want 5 orders until now", h)
	}
	if backups, err := backup.List(r.dir); len(backups) > 0 || err != nil {
		t.Errorf("the history counts as the backups %v, %v", backups, err)
	}
}

func TestHistoryLeavesOutWhatIsLaterThanItsEnd(t *testing.T) {
	r := newHistoryRun(t)
	h, err := backup.ReadHistory(t.Context(), r.dir, historyCluster, firstDay+exchange.Day+exchange.Hour, r.open())
	if err != nil || h.Orders != 2 || h.Fills != 2 {
		t.Errorf("read %+v, %v, want the orders of two days", h, err)
	}
}

func TestHistoryNamesTheDaysThatACopyLacks(t *testing.T) {
	for name, damage := range map[string]func(path string, old []byte) error{
		"missing":   func(path string, _ []byte) error { return os.Remove(path) },
		"truncated": func(path string, _ []byte) error { return os.Truncate(path, 200) },
		"outdated":  func(path string, old []byte) error { return os.WriteFile(path, old, 0o600) },
	} {
		t.Run(name, func(t *testing.T) {
			r := newHistoryRun(t)
			old, err := os.ReadFile(r.files()[1])
			r.must(err)
			r.fill(4, 1)
			r.write()
			r.must(damage(r.files()[1], old))
			if h := r.read(); h.Orders < 2 || !slices.Equal(h.LostDays, []exchange.Micros{firstDay + exchange.Day}) {
				t.Errorf("read %+v, want the second day lost", h)
			}
		})
	}
}

func TestHistoryWithoutItsIndexIsReadButNotComplete(t *testing.T) {
	r := newHistoryRun(t)
	r.must(os.Remove(r.files()[3]))
	if h := r.read(); h.Orders != 3 || h.Until != 0 || len(h.Skipped) != 1 {
		t.Errorf("read %+v, want 3 orders without a time", h)
	}
}

func FuzzHistoryNeverPreventsARestore(f *testing.F) {
	const header = `{"format":"hedgehog orders","version":1,"time":1,"days":{"x":{}}}` + "\n"
	for _, seed := range []string{"", "null", header, header + "null", header + `{"symbol":"A","order_id":1,"fills":[{}]}`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		r := newHistoryRun(t)
		var content bytes.Buffer
		compressed := gzip.NewWriter(&content)
		_, _ = compressed.Write([]byte(text))
		r.must(compressed.Close())
		for _, path := range r.files()[2:] {
			r.must(os.WriteFile(path, content.Bytes(), 0o600))
		}
		if h := r.read(); h.Orders < 2 {
			t.Errorf("read %+v, want the two intact days", h)
		}
	})
}
