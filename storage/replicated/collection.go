package replicated

import (
	"context"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// collectionDocument is the prefix of a symbol's document. Clusters have these from version V06 on.
const collectionDocument = "collection "

// MaxSkipped is the maximum number of skipped runs of a symbol, in a WatermarksChange and in a Collection.
const MaxSkipped = 100

// Collection records which trades of a symbol the cluster has collected, so that a loss can be told from a time in which
// collecting was off. It does not say which nodes have them.
type Collection struct {
	// End is the id after the watermark; 0 if there is no watermark.
	End int64 `json:"-"`
	// Since is the id at which the record begins. Earlier trades may or may not have been collected.
	Since int64 `json:"since,omitempty"`
	// Skipped are the ids that were not collected.
	Skipped exchange.IDSet `json:"skipped,omitempty"`
	// Restarts counts how often the exchange has restarted its trade ids.
	Restarts int64 `json:"restarts,omitempty"`
}

// IDs returns the trades that are known to have been collected.
func (c Collection) IDs() exchange.IDSet { return exchange.IDs(c.Since, c.End).Without(c.Skipped) }

// Collection returns the record of a symbol's collected trades.
func (db *DB) Collection(ctx context.Context, symbol string) (c Collection, err error) {
	err = db.file.View(ctx, func(q sqlite.Querier) (err error) {
		c, err = storedCollection(ctx, q, symbol)
		return err
	})
	if err != nil {
		return c, fmt.Errorf("read the collected ranges of %s: %w", symbol, err)
	}
	return c, nil
}

// CollectedSymbols returns the symbols that have a watermark, sorted.
func (db *DB) CollectedSymbols(ctx context.Context) ([]string, error) {
	symbols, err := sqlite.Collect(ctx, db.file, sqlite.ScanText, "SELECT symbol FROM watermarks ORDER BY symbol")
	if err != nil {
		return nil, fmt.Errorf("read the collected symbols: %w", err)
	}
	return symbols, nil
}

func storedCollection(ctx context.Context, q sqlite.Querier, symbol string) (Collection, error) {
	c, exists, err := document[Collection](ctx, q, collectionDocument+symbol)
	if err != nil {
		return c, err
	}
	watermark := int64(-1)
	if err := q.Row(ctx, "SELECT trade_id FROM watermarks WHERE symbol = ?", symbol).Scan(&watermark); err != nil && !sqlite.IsNoRows(err) {
		return c, err
	}
	if c.End = watermark + 1; !exists {
		c.Since = c.End
	}
	return c, nil
}

// updateCollection changes the record of a symbol, if the cluster's version has records.
func updateCollection(ctx context.Context, tx sqlite.Tx, symbol string, change func(*Collection)) error {
	if version, err := clusterVersion(ctx, tx); err != nil || !version.Has(strategy.CollectionRecords) {
		return err
	}
	c, err := storedCollection(ctx, tx, symbol)
	if err != nil {
		return err
	}
	change(&c)
	if extra := len(c.Skipped) - MaxSkipped; extra > 0 {
		c.Since, c.Skipped = c.Skipped[extra-1].End, c.Skipped[extra:]
	}
	return putDocument(ctx, tx, collectionDocument+symbol, c)
}

// beginCollections starts the records of the symbols that were collected before version V06.
func beginCollections(ctx context.Context, tx sqlite.Tx) error {
	_, err := tx.Exec(ctx, "INSERT OR REPLACE INTO documents (name, document) SELECT ? || symbol, json_object('since', trade_id + 1) FROM watermarks", collectionDocument)
	return err
}
