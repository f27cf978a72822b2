package e2e_test

import (
	"bytes"
	"database/sql"
	"encoding/csv"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	_ "modernc.org/sqlite"

	"hedgehog/exchange/decimal"
	"hedgehog/node/checkertest"
)

// This file reads the dumps, the journal and the database without the packages that write them. It relies
// only on their documented formats.

// trade is a trade in the dump and in the database.
type trade struct {
	id, timeUS      int64
	price, quantity string
	buyerIsMaker    bool
}

// candle is a candle, computed from the dump or stored.
type candle struct {
	minutes, startUS               int64
	open, high, low, close, volume string
	trades                         int64
}

// order is the last state of an order in the journal and in the database.
type order struct {
	clientID, side, status    string
	price, quantity, executed string
}

// plain returns a decimal number in its canonical form, so that texts can be compared.
func plain(t testing.TB, number string) string {
	t.Helper()
	d, err := decimal.NewFromString(number)
	if err != nil {
		t.Fatal(err)
	}
	return d.String()
}

func readDump(t testing.TB, path string) []trade {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	rows, err := csv.NewReader(f).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	trades := make([]trade, 0, len(rows))
	for _, row := range rows {
		id, err := strconv.ParseInt(row[0], 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		ms, err := strconv.ParseInt(row[4], 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		trades = append(trades, trade{id, ms * 1000, plain(t, row[1]), plain(t, row[2]), row[5] == "True"})
	}
	return trades
}

// candlesOf computes the finished candles of all lengths with the simplest algorithm. It leaves out the last
// candle of each length, which is not finished.
func candlesOf(trades []trade) []candle {
	var candles []candle
	for _, minutes := range []int64{1, 5, 15, 60, 240, 1440} {
		var all []candle
		for _, t := range trades {
			start := t.timeUS / 1_000_000 / (60 * minutes) * (60 * minutes) * 1_000_000
			if len(all) == 0 || all[len(all)-1].startUS != start {
				all = append(all, candle{minutes, start, t.price, t.price, t.price, t.price, "0", 0})
			}
			c := &all[len(all)-1]
			price := decimal.RequireFromString(t.price)
			c.high = decimal.Max(decimal.RequireFromString(c.high), price).String()
			c.low = decimal.Min(decimal.RequireFromString(c.low), price).String()
			c.close = t.price
			c.volume = decimal.RequireFromString(c.volume).Add(decimal.RequireFromString(t.quantity)).String()
			c.trades++
		}
		candles = append(candles, all[:max(0, len(all)-1)]...)
	}
	return candles
}

// orderName is the information in a client order id.
type orderName struct{ position, side string }

// nameOf parses CLUSTER-GENERATION-BOOK-POSITION-LOT-LEG-ATTEMPT. The strategy has one leg on each
// side.
func nameOf(clientID string) (orderName, bool) {
	parts := strings.Split(clientID, "-")
	if len(parts) != 7 {
		return orderName{}, false
	}
	side, ok := map[string]string{"b0": "BUY", "s0": "SELL"}[parts[5]]
	return orderName{parts[3], side}, ok
}

// journal is the content of the exchange's journal.
type journal struct {
	orders map[int64]order
	faults []string        // entries that a correct node never causes
	open   map[string]bool // positions with an accepted order and no filled sell order
	cycles int             // number of filled sell orders
}

// readJournal reads and checks the journal written so far. It ignores an incomplete last line.
func (r *recording) readJournal() journal {
	t := r.t
	t.Helper()
	content, err := os.ReadFile(r.journal)
	if err != nil {
		t.Fatal(err)
	}
	j := journal{orders: make(map[int64]order), open: make(map[string]bool)}
	sent := make(map[orderName]bool)
	lines := bytes.Split(content, []byte("\n"))
	for _, line := range lines[:len(lines)-1] {
		var e struct {
			Event         string          `json:"event"`
			OrderID       int64           `json:"order_id"`
			ClientOrderID string          `json:"client_order_id"`
			Side          string          `json:"side"`
			Price         decimal.Decimal `json:"price"`
			Quantity      decimal.Decimal `json:"quantity"`
			Status        string          `json:"status"`
			UserAgent     string          `json:"user_agent"`
		}
		if err := json.Unmarshal(line, &e); err != nil {
			t.Fatalf("journal line %s: %v", line, err)
		}
		fault := func(what string) { j.faults = append(j.faults, what+": "+string(line)) }
		name, ours := nameOf(e.ClientOrderID)
		if !ours || name.side != e.Side {
			fault("not an order that a node would send")
		}
		if e.UserAgent != r.agent {
			fault("not from " + r.agent)
		}
		switch e.Event {
		case "order":
			if sent[name] {
				fault("sent twice")
			}
			sent[name] = true
			j.orders[e.OrderID] = order{e.ClientOrderID, e.Side, e.Status, e.Price.String(), e.Quantity.String(), "0"}
			j.open[name.position] = true
			if len(j.open) > chunks {
				fault("one position too many")
			}
		case "fill":
			o := j.orders[e.OrderID]
			o.executed = decimal.RequireFromString(o.executed).Add(e.Quantity).String()
			o.status = e.Status
			j.orders[e.OrderID] = o
			if e.Side == "SELL" && e.Status == "FILLED" {
				delete(j.open, name.position)
				j.cycles++
			}
		default:
			fault("neither order nor fill")
		}
	}
	return j
}

// version returns the output of "hedgehog version".
func version(t testing.TB) string {
	t.Helper()
	var v struct{ Version string }
	if err := json.Unmarshal([]byte(must(t, "version", "--json")), &v); err != nil {
		t.Fatal(err)
	}
	return v.Version
}

// openDatabase opens a node's database without the storage package.
func openDatabase(t testing.TB, path string) *sql.DB {
	t.Helper()
	db, err := sql.Open("sqlite", "file:"+path+"?_pragma=busy_timeout(10000)")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() }) // no transaction is open
	return db
}

// query returns the rows of a query.
func query[T any](t testing.TB, db *sql.DB, statement string, scan func(row *sql.Rows, into *T) error) []T {
	t.Helper()
	rows, err := db.QueryContext(t.Context(), statement)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	var all []T
	for rows.Next() {
		var one T
		if err := scan(rows, &one); err != nil {
			t.Fatal(err)
		}
		all = append(all, one)
	}
	if err := rows.Err(); err != nil {
		t.Fatal(err)
	}
	return all
}

func storedTrades(t testing.TB, path string) []trade {
	t.Helper()
	stored, err := checkertest.ReadDatabase(t.Context(), "", path)
	if err != nil {
		t.Fatal(err)
	}
	return storedOf("XRPETH", []checkertest.Database{stored})
}

// storedCandles returns the candles as the command exports them, since SQL cannot read their blocks.
func storedCandles(t testing.TB, path string) (candles []candle) {
	t.Helper()
	o := run(t, "data", "export", "candles", "XRPETH", "--data-dir", filepath.Dir(path), "--output", "-")
	rows, err := csv.NewReader(strings.NewReader(o.stdout)).ReadAll()
	if o.code != 0 || err != nil {
		t.Fatalf("export candles: %s, %v", o.stderr, err)
	}
	for _, row := range rows[1:] {
		minutes, err1 := strconv.ParseInt(row[1], 10, 64)
		start, err2 := time.Parse(time.RFC3339, row[2])
		trades, err3 := strconv.ParseInt(row[8], 10, 64)
		if err := errors.Join(err1, err2, err3); err != nil {
			t.Fatal(err)
		}
		candles = append(candles, candle{minutes, start.UnixMicro(), row[3], row[4], row[5], row[6], row[7], trades})
	}
	return candles
}

func storedOrders(t testing.TB, db *sql.DB) map[int64]order {
	t.Helper()
	type numbered struct {
		id int64
		order
	}
	orders := make(map[int64]order)
	for _, o := range query(t, db, "SELECT order_id, client_order_id, side, status, price, original_quantity, executed_quantity FROM orders WHERE symbol = 'XRPETH'",
		func(row *sql.Rows, o *numbered) error {
			return row.Scan(&o.id, &o.clientID, &o.side, &o.status, &o.price, &o.quantity, &o.executed)
		}) {
		orders[o.id] = o.order
	}
	return orders
}

// checkDatabase compares the node's database with the dumps and the journal.
func (r *recording) checkDatabase() {
	t := r.t
	t.Helper()
	db := openDatabase(t, r.database())
	checkSame(t, "trade", storedTrades(t, r.database()), r.trades)
	checkSame(t, "candle", storedCandles(t, r.database()), candlesOf(r.trades))

	j := r.readJournal()
	for _, fault := range j.faults {
		t.Error(fault)
	}
	stored := storedOrders(t, db)
	ids := maps.Clone(stored)
	maps.Copy(ids, j.orders)
	for _, id := range slices.Sorted(maps.Keys(ids)) {
		if stored[id] != j.orders[id] {
			t.Errorf("order %d is stored as %+v, the exchange has %+v", id, stored[id], j.orders[id])
		}
	}
	r.checkPositions(db, j)
	if j.cycles < 3 {
		t.Errorf("%d full cycles, want at least 3", j.cycles)
	}
	t.Logf("%d trades, %d orders, %d cycles, %d positions open", len(r.trades), len(j.orders), j.cycles, len(j.open))
}

// checkPositions checks that every order in the journal is stored in the position that its client order id
// names.
func (r *recording) checkPositions(db *sql.DB, j journal) {
	t := r.t
	t.Helper()
	type position struct{ number, orders string }
	positions := make(map[string]string)
	for _, p := range query(t, db, "SELECT number, position ->> 'orders' FROM positions WHERE symbol = 'XRPETH'",
		func(row *sql.Rows, p *position) error { return row.Scan(&p.number, &p.orders) }) {
		number, err := strconv.ParseInt(p.number, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		positions[strconv.FormatInt(number, 36)] = p.orders
	}
	for id, o := range j.orders {
		name, _ := nameOf(o.clientID)
		if orders := positions[name.position]; !strings.Contains(orders, `"`+o.clientID+`"`) {
			t.Errorf("order %d, %s, is not in its position, which has %s", id, o.clientID, orders)
		}
	}
}

// checkSame checks that two lists are equal, and reports the first difference.
func checkSame[T comparable](t testing.TB, what string, got, want []T) {
	t.Helper()
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			t.Errorf("%s %d of %d is %+v, want %+v", what, i+1, len(want), got[i], want[i])
			return
		}
	}
	if len(got) != len(want) {
		t.Errorf("%d of %s, want %d", len(got), what, len(want))
	}
}
