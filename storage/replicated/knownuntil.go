package replicated

import (
	"context"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

// knownUntilDocument is the prefix of the document of a generation that has ended.
const knownUntilDocument = "known until:"

// KnownUntil returns a time up to which the state has all steps of a generation that a restore or a recovery has ended, or 0.
func (db *DB) KnownUntil(ctx context.Context, generation int64) (exchange.Micros, error) {
	known, _, err := document[knownUntil](ctx, db.file, fmt.Sprint(knownUntilDocument, generation))
	return known.Time, err
}

type knownUntil struct {
	Time exchange.Micros `json:"time"`
}

// noteKnownUntil records the time of the state for the present generation. Steps and marks advance the minutes of assets.
func noteKnownUntil(ctx context.Context, tx sqlite.Tx) error {
	generation, _, err := generations(ctx, tx)
	if err != nil {
		return err
	}
	assets, err := assetRisks(ctx, tx)
	if err != nil || len(assets) == 0 {
		return err
	}
	var known knownUntil
	for _, a := range assets {
		known.Time = max(known.Time, exchange.Micros(a.Minute)*exchange.Minute)
	}
	return putDocument(ctx, tx, fmt.Sprint(knownUntilDocument, generation), known)
}
