package replicated

import (
	"context"
	"encoding/json"
	"fmt"

	"hedgehog/storage/sqlite"
)

const (
	alertsDocument = "alerts"
	maxAlertState  = 64 << 10 // bytes
)

// alertStateChange replaces what alerts have to remember. Its field revision must be one more than the
// stored one, or the command fails with ErrConflict: another leader has changed the state meanwhile.
type alertStateChange json.RawMessage

func (a alertStateChange) validate() error {
	if len(a) > maxAlertState || !json.Valid(a) {
		return invalid("alerts", fmt.Sprintf("%.40q", string(a)), fmt.Sprint("JSON of at most ", maxAlertState, " bytes"))
	}
	return nil
}

func (a alertStateChange) scope() Scope { return Scope{} }

func (a alertStateChange) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	type revision struct {
		Revision int64 `json:"revision"`
	}
	stored, _, err := document[revision](ctx, tx, alertsDocument)
	if err != nil {
		return Result{}, err
	}
	var r revision
	if err := decode(a, &r); err != nil {
		return Result{}, asInvalid(err)
	}
	if r.Revision != stored.Revision+1 {
		return Result{}, fmt.Errorf("%w: alerts are at revision %d, so revision %d cannot follow", ErrConflict, stored.Revision, r.Revision)
	}
	return Result{Applied: 1}, putDocument(ctx, tx, alertsDocument, json.RawMessage(a))
}

// AlertState returns what alerts have to remember, or nil.
func (db *DB) AlertState(ctx context.Context) (json.RawMessage, error) {
	d, _, err := document[json.RawMessage](ctx, db.file, alertsDocument)
	return d, err
}
