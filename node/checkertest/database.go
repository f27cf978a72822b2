package checkertest

import (
	"bytes"
	"cmp"
	"context"
	"database/sql"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path/filepath"
	"strings"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"

	_ "modernc.org/sqlite" // the driver
)

// Database is the content of a node's database.
type Database struct {
	Node   string
	Trades map[string][]exchange.TradeEvent // by symbol, sorted by id
	Orders []exchange.Order
	Fills  []exchange.Fill
	// Positions and the following fields belong to the replicated state.
	Positions []*strategy.Position
	Books     []Book
	// Assets and Symbols are the sums that the risk limits are applied to.
	Assets  map[string]*risk.Asset
	Symbols map[string]*risk.Symbol
	// Watermarks are the ids, by symbol, up to which the cluster considers all trades
	// stored.
	Watermarks map[string]int64
	// Index is the last log entry that the node has applied.
	Index uint64
	// State contains all rows of the replicated tables as "table: values", sorted by
	// table and key.
	State []string
}

// Book is the state of a book. Deleted is the number of finished positions that were deleted from
// the database.
type Book struct {
	strategy.BookState
	Deleted int
}

// ReadDatabase reads the database of the named node at path. The node may be running,
// stopped or killed. The file is not changed. ReadDatabase uses its own queries instead
// of package storage, so that it does not share that package's bugs.
func ReadDatabase(ctx context.Context, node, path string) (Database, error) {
	db := Database{Node: node, Trades: make(map[string][]exchange.TradeEvent), Watermarks: make(map[string]int64)}
	if err := db.read(ctx, path); err != nil {
		return Database{}, fmt.Errorf("read database of %s in %s: %w", node, path, err)
	}
	return db, nil
}

func (db *Database) read(ctx context.Context, path string) (err error) {
	if path, err = filepath.Abs(path); err != nil {
		return err
	}
	address := url.URL{Scheme: "file", Path: path, RawQuery: "mode=ro&_pragma=busy_timeout(10000)&_pragma=query_only(1)"}
	conn, err := sql.Open("sqlite", address.String())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	tx, err := conn.BeginTx(ctx, &sql.TxOptions{ReadOnly: true}) // a consistent snapshot of all tables
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // nothing was written
	for _, read := range []func(context.Context, *sql.Tx) error{
		db.readTrades, db.readOrders, db.readFills, db.readPositions, db.readBooks, db.readSums, db.readWatermarks, db.readState,
	} {
		if err := read(ctx, tx); err != nil {
			return err
		}
	}
	return nil
}

func (db *Database) readTrades(ctx context.Context, tx *sql.Tx) error {
	return each(ctx, tx, "SELECT symbol, first_id, last_id, data FROM trades WHERE kind = 'trades' ORDER BY symbol, last_id", func(rows *sql.Rows) error {
		var symbol string
		var first, last int64
		var data []byte
		if err := rows.Scan(&symbol, &first, &last, &data); err != nil {
			return err
		}
		trades := make([]exchange.TradeEvent, last-first+1)
		for i := range trades {
			trades[i].Symbol, trades[i].ID = symbol, first+int64(i)
		}
		err := decodeTrades(bytes.NewReader(data), trades)
		db.Trades[symbol] = append(db.Trades[symbol], trades...)
		return err
	})
}

// decodeTrades decodes a block of trades. Its format is described in storage/market/block.go.
func decodeTrades(r io.ByteReader, trades []exchange.TradeEvent) error {
	var err error
	next := func() int64 {
		n, readErr := binary.ReadUvarint(r)
		err = cmp.Or(err, readErr)
		return int64(n)
	}
	timeUnit, pricePlaces, quantityPlaces := next(), int64(exchange.UnitPlaces), int64(exchange.UnitPlaces)
	if timeUnit == 0 {
		pricePlaces, quantityPlaces, timeUnit = next(), next(), next()
	}
	amount := func(n, places int64) exchange.Units {
		if places == exchange.UnitPlaces {
			return exchange.Units(n)
		}
		u, _ := exchange.NewUnits(uint64(n), int32(places)) // 0 differs from the exchange's trade
		return u
	}
	priceUnit, quantityUnit := next(), next()
	var at, price int64
	for i := range trades {
		at += next()
		trades[i].TradeTime = exchange.Micros(at * timeUnit)
	}
	for i := range trades {
		if n := uint64(next()); n%2 == 0 {
			price += int64(n / 2)
		} else {
			price -= int64(n/2) + 1
		}
		trades[i].Price = amount(price*priceUnit, pricePlaces)
	}
	for i := range trades {
		trades[i].Quantity = amount(next()*quantityUnit, quantityPlaces)
	}
	var bits byte
	for i := range trades {
		if i%8 == 0 {
			b, readErr := r.ReadByte()
			bits, err = b, cmp.Or(err, readErr)
		}
		trades[i].BuyerIsMaker = bits&1 == 1
		bits >>= 1
	}
	return err
}

func (db *Database) readOrders(ctx context.Context, tx *sql.Tx) error {
	return each(ctx, tx, `SELECT symbol, order_id, client_order_id, side, status, price, original_quantity,
		executed_quantity, quote_quantity, order_time, update_time FROM orders`, func(rows *sql.Rows) error {
		var o exchange.Order
		err := rows.Scan(&o.Symbol, &o.ID, &o.ClientID, &o.Side, &o.Status, &o.Price, &o.OriginalQuantity,
			&o.ExecutedQuantity, &o.QuoteQuantity, &o.Time, &o.UpdateTime)
		db.Orders = append(db.Orders, o)
		return err
	})
}

func (db *Database) readFills(ctx context.Context, tx *sql.Tx) error {
	return each(ctx, tx, `SELECT symbol, order_id, trade_id, side, price, quantity, commission, commission_asset
		FROM fills ORDER BY symbol, order_id, trade_id`, func(rows *sql.Rows) error {
		var f exchange.Fill
		err := rows.Scan(&f.Symbol, &f.OrderID, &f.TradeID, &f.Side, &f.Price, &f.Quantity, &f.Commission, &f.CommissionAsset)
		db.Fills = append(db.Fills, f)
		return err
	})
}

func (db *Database) readPositions(ctx context.Context, tx *sql.Tx) error {
	return each(ctx, tx, "SELECT position FROM positions", func(rows *sql.Rows) error {
		var text []byte
		if err := rows.Scan(&text); err != nil {
			return err
		}
		p := new(strategy.Position)
		db.Positions = append(db.Positions, p)
		return json.Unmarshal(text, p)
	})
}

func (db *Database) readBooks(ctx context.Context, tx *sql.Tx) error {
	return each(ctx, tx, "SELECT state, deleted_count FROM book_states", func(rows *sql.Rows) error {
		var b Book
		var text []byte
		if err := rows.Scan(&text, &b.Deleted); err != nil {
			return err
		}
		err := json.Unmarshal(text, &b.BookState)
		db.Books = append(db.Books, b)
		return err
	})
}

func (db *Database) readSums(ctx context.Context, tx *sql.Tx) (err error) {
	if db.Assets, err = readDocuments[risk.Asset](ctx, tx, "SELECT asset, risk FROM asset_risks"); err == nil {
		db.Symbols, err = readDocuments[risk.Symbol](ctx, tx, "SELECT symbol, risk FROM symbol_risks")
	}
	return err
}

// readDocuments returns the JSON documents in the second column by the names in the first.
func readDocuments[T any](ctx context.Context, tx *sql.Tx, query string) (map[string]*T, error) {
	documents := make(map[string]*T)
	return documents, each(ctx, tx, query, func(rows *sql.Rows) error {
		var name string
		var text []byte
		if err := rows.Scan(&name, &text); err != nil {
			return err
		}
		documents[name] = new(T)
		return json.Unmarshal(text, documents[name])
	})
}

func (db *Database) readWatermarks(ctx context.Context, tx *sql.Tx) error {
	return each(ctx, tx, "SELECT symbol, trade_id FROM watermarks", func(rows *sql.Rows) error {
		var symbol string
		var id int64
		err := rows.Scan(&symbol, &id)
		db.Watermarks[symbol] = id
		return err
	})
}

// replicated are the tables of the replicated state, with their keys.
var replicated = [...]struct{ table, key string }{
	{"streaming_settings", "symbol"}, {"collecting_settings", "symbol"}, {"aggregating_settings", "symbol"},
	{"books", "symbol, book"}, {"book_states", "symbol, book"}, {"positions", "symbol, book, number"},
	{"members", "name"}, {"removed_members", "name"}, {"cluster_symbols", "symbol"}, {"assignments", "symbol"},
	{"watermarks", "symbol"}, {"proposals", "log_index"}, {"tokens", "name"}, {"commissions", "symbol"},
	{"scripts", "name, version"}, {"documents", "name"}, {"symbol_risks", "symbol"}, {"asset_risks", "asset"}, {"equity", "asset, sample_time"},
	{"audit_log", "number"},
}

func (db *Database) readState(ctx context.Context, tx *sql.Tx) error {
	err := tx.QueryRowContext(ctx, "SELECT applied_index FROM replicated").Scan(&db.Index)
	if err != nil {
		return err
	}
	for _, r := range replicated {
		err := each(ctx, tx, "SELECT * FROM "+r.table+" ORDER BY "+r.key, func(rows *sql.Rows) error {
			row, err := rowText(rows)
			db.State = append(db.State, r.table+": "+row)
			return err
		})
		if err != nil && !strings.Contains(err.Error(), "no such table: audit_log") { // releases up to 0.6 lack it
			return err
		}
	}
	return nil
}

// rowText returns the row's values as text, whatever their types.
func rowText(rows *sql.Rows) (string, error) {
	columns, err := rows.Columns()
	if err != nil {
		return "", err
	}
	values, into := make([]sql.NullString, len(columns)), make([]any, len(columns))
	for i := range values {
		into[i] = &values[i]
	}
	if err := rows.Scan(into...); err != nil {
		return "", err
	}
	text := make([]string, len(columns))
	for i, v := range values {
		text[i] = v.String
	}
	return strings.Join(text, " | "), nil
}

// each runs the query and calls visit for each row.
func each(ctx context.Context, tx *sql.Tx, query string, visit func(*sql.Rows) error) error {
	rows, err := tx.QueryContext(ctx, query)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		if err := visit(rows); err != nil {
			return err
		}
	}
	return rows.Err()
}
