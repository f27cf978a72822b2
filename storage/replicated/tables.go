package replicated

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"hedgehog/storage/sqlite"
)

// table is a table of the replicated state.
type table struct {
	name    string
	columns []string
	key     string // the columns that determine the order of rows
}

// replicatedTables are the tables of the replicated state, except for the applied index.
// Snapshots contain the columns in this order: raise snapshotVersion when the list changes.
var replicatedTables = [...]table{
	{"streaming_settings", []string{"symbol", "enabled"}, "symbol"},
	{"collecting_settings", []string{"symbol", "trade_events", "orders", "ohlc"}, "symbol"},
	{"aggregating_settings", []string{"symbol", "enabled"}, "symbol"},
	{"books", []string{"symbol", "book", "settings"}, "symbol, book"},
	{"book_states", []string{"symbol", "book", "state", "deleted_count", "deleted_profit"}, "symbol, book"},
	{"positions", []string{"symbol", "book", "number", "start_time", "end_time", "finished", "settled", "profit", "position"},
		"symbol, book, number"},
	{"members", []string{"name", "zone", "weight", "draining", "address", "joined_time"}, "name"},
	{"cluster_symbols", []string{"symbol", "assigned", "weight", "pin"}, "symbol"},
	{"assignments", []string{"symbol", "node", "run", "epoch", "since_time", "next"}, "symbol"},
	{"watermarks", []string{"symbol", "trade_id"}, "symbol"},
	{"proposals", []string{"log_index", "proposal", "applied", "revision"}, "log_index"},
	{"tokens", []string{"name", "role", "hash", "created_time", "expires_time"}, "name"},
	{"removed_members", []string{"name", "removed_time"}, "name"},
	{"commissions", []string{"symbol", "rates", "read_time"}, "symbol"},
	{"scripts", []string{"name", "version", "script"}, "name, version"},
	{"documents", []string{"name", "document"}, "name"},
	{"symbol_risks", []string{"symbol", "risk"}, "symbol"},
	{"asset_risks", []string{"asset", "risk"}, "asset"},
	{"equity", []string{"asset", "sample_time", "realized", "unrealized"}, "asset, sample_time"},
	{"audit_log", []string{"number", "request", "kind", "written", "entry_time", "entry"}, "number"}, // empty before V07
}

// eachRow calls yield with each replicated row, table by table in order of the key. A row
// is a line of JSON: an array of the table's name and the row's values. yield must not keep
// the line.
func eachRow(ctx context.Context, q sqlite.Querier, yield func(line []byte) error) error {
	for _, t := range replicatedTables {
		if err := t.eachRow(ctx, q, yield); err != nil {
			return fmt.Errorf("read %s: %w", t.name, err)
		}
	}
	return nil
}

func (t table) eachRow(ctx context.Context, q sqlite.Querier, yield func(line []byte) error) error {
	values, into := make([]any, 1+len(t.columns)), make([]any, len(t.columns))
	values[0] = t.name
	for i := range into {
		into[i] = &values[1+i]
	}
	var line bytes.Buffer
	encoder := json.NewEncoder(&line)
	return q.Each(ctx, func(row sqlite.Scanner) error {
		if err := row.Scan(into...); err != nil {
			return err
		}
		line.Reset()
		if err := encoder.Encode(values); err != nil {
			return err
		}
		return yield(line.Bytes())
	}, "SELECT "+strings.Join(t.columns, ", ")+" FROM "+t.name+" ORDER BY "+t.key)
}

// deleteState deletes the replicated state, except for the applied index.
func deleteState(ctx context.Context, tx sqlite.Tx) error {
	for _, t := range replicatedTables {
		if _, err := tx.Exec(ctx, "DELETE FROM "+t.name); err != nil {
			return err
		}
	}
	if _, err := tx.Exec(ctx, "DELETE FROM position_sums"); err != nil {
		return err
	}
	return setMark(ctx, tx, 0)
}
