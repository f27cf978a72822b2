package replicated

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"math"
	"reflect"
	"slices"

	"hedgehog/exchange"
	"hedgehog/storage/auditlog"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// auditShare returns how many bytes of a kind's latest entries are kept. A typical entry has 250.
func auditShare(kind auditlog.Kind) int64 {
	if kind == auditlog.Settings {
		return 4 << 20
	}
	return 512 << 10
}

// Audit is the part of a command that goes into the audit log.
//
// Beside a change, it has the time, author and node, and the rest of the entry follows from the change's effect. Alone, it is
// the whole entry for an action outside of the replicated state.
type Audit struct {
	// Request identifies the user's request, which has one entry even if it takes several commands or is repeated.
	Request string `json:"request"`
	// Settles limits the effect to an entry of the same request whose outcome is unknown. A refused request has one only if a
	// step has recorded it.
	Settles bool `json:"settles,omitempty"`
	auditlog.Entry
}

func (a *Audit) validate() error {
	if !slices.Contains(auditlog.Kinds(), a.Kind) {
		return invalid("kind", fmt.Sprintf("%.40q", a.Kind), fmt.Sprint("one of ", auditlog.Kinds()))
	}
	return cmp.Or(validText("request", a.Request), validText("action", a.Action))
}

func (a *Audit) scope() Scope { return Scope{} }

func (a *Audit) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	row, err := auditRowOf(ctx, tx, a.Request)
	switch {
	case err != nil:
		return Result{}, err
	case a.Settles && (row.Outcome != auditlog.Unknown || !reflect.DeepEqual(row.Changes, a.Changes)):
		return Result{}, nil
	case row.Number == 0:
		row.Entry = a.Entry
	case row.Outcome == auditlog.Unknown, a.Outcome == auditlog.Refused:
		row.Outcome, row.Changes = a.Outcome, a.Changes
	case a.Outcome == auditlog.Unknown, reflect.DeepEqual(row.Changes, a.Changes):
		return Result{}, nil // a repetition
	default: // the sender has reused an id that the book has forgotten
		row = AuditRow{Entry: a.Entry}
	}
	return Result{Applied: 1}, row.put(ctx, tx, a.Request)
}

// auditable is a change that users can request.
type auditable interface {
	// action names the change in the audit log.
	action() (auditlog.Kind, string)
	// observe returns the part of the state that the change is about, without secrets.
	observe(ctx context.Context, tx sqlite.Tx) (auditlog.State, error)
}

// Auditable reports whether the command's change is recorded if it has an Audit.
func (c Command) Auditable() bool {
	return slices.ContainsFunc(c.changes(), func(c change) bool { _, ok := c.(auditable); return ok })
}

// applyAudited makes the change, and adds its effect to the request's entry. a may be nil.
func applyAudited(ctx context.Context, tx sqlite.Tx, change change, a *Audit) (Result, error) {
	audited, ok := change.(auditable)
	if !ok || a == nil {
		return change.apply(ctx, tx)
	}
	before, err := audited.observe(ctx, tx)
	if err != nil {
		return Result{}, err
	}
	result, err := change.apply(ctx, tx)
	if err != nil {
		return Result{}, err
	}
	after, err := audited.observe(ctx, tx)
	if err != nil {
		return Result{}, err
	}
	changes, err := auditlog.Compare(before, after)
	if err != nil {
		return Result{}, err
	}
	switch change := change.(type) {
	case *Halt: // acts even if the level stays: it sells again, or restarts a loss limit
	case *SecretChange:
		changes = []auditlog.Change{{Name: change.Basket}}
	default:
		if len(changes) == 0 {
			return result, nil
		}
	}
	row, err := auditRowOf(ctx, tx, a.Request)
	if err != nil {
		return Result{}, err
	}
	if row.Number == 0 {
		row.Entry = a.Entry
		row.Kind, row.Action = audited.action()
	}
	row.Add(changes)
	return result, row.put(ctx, tx, a.Request)
}

// AuditRow is a stored entry of the audit log.
type AuditRow struct {
	Number int64 // rises from entry to entry; 0: not stored
	auditlog.Entry
}

func scanAuditRow(s sqlite.Scanner) (row AuditRow, err error) {
	var text []byte
	if err = s.Scan(&row.Number, &text); err == nil {
		err = decode(text, &row.Entry)
	}
	return row, err
}

// auditRowOf returns the latest entry of a request, or a zero row.
func auditRowOf(ctx context.Context, tx sqlite.Tx, request string) (AuditRow, error) {
	row, err := scanAuditRow(tx.Row(ctx, "SELECT number, entry FROM audit_log WHERE request = ? ORDER BY number DESC LIMIT 1", request))
	if sqlite.IsNoRows(err) {
		return AuditRow{}, nil
	}
	return row, err
}

// put stores the row, and deletes the oldest ones that exceed its kind's share. It stores nothing while older nodes may
// have to read snapshots.
func (row AuditRow) put(ctx context.Context, tx sqlite.Tx, request string) error {
	if version, err := clusterVersion(ctx, tx); err != nil || !version.Has(strategy.AuditLog) {
		return err
	}
	text, err := json.Marshal(row.Entry)
	if err != nil {
		return err
	}
	// A row that is replaced keeps its place, and moves the later ones by its growth.
	kind, growth := string(row.Kind), int64(len(text))
	if row.Number != 0 {
		var size, written int64
		if err := tx.Row(ctx, "SELECT octet_length(entry), written FROM audit_log WHERE number = ?", row.Number).Scan(&size, &written); err != nil {
			return err
		}
		_, err = tx.Exec(ctx, "UPDATE audit_log SET written = written + ?, entry = iif(number = ?, ?, entry) WHERE kind = ? AND written >= ?",
			growth-size, row.Number, string(text), kind, written)
	} else {
		_, err = tx.Exec(ctx, `INSERT INTO audit_log (request, kind, written, entry_time, entry)
			VALUES (?1, ?2, coalesce((SELECT max(written) FROM audit_log WHERE kind = ?2), 0) + ?3, ?4, ?5)`, request, kind, growth, int64(row.Time), string(text))
	}
	if err != nil {
		return fmt.Errorf("audit log: %w", err)
	}
	_, err = tx.Exec(ctx, "DELETE FROM audit_log WHERE kind = ?1 AND written <= (SELECT max(written) FROM audit_log WHERE kind = ?1) - ?2", kind, auditShare(row.Kind))
	return err
}

// AuditLog returns an iterator over the entries of some kinds in a period, newest first. Both times are inclusive, and 0 is
// no limit. It holds a connection until the loop ends.
func (db *DB) AuditLog(ctx context.Context, kinds []auditlog.Kind, since, until exchange.Micros) iter.Seq2[AuditRow, error] {
	return sqlite.Stream(ctx, db.file, "the audit log", scanAuditRow,
		"SELECT number, entry FROM audit_log WHERE entry_time BETWEEN ? AND ? AND instr(?, kind) ORDER BY entry_time DESC, number DESC",
		int64(since), cmp.Or(int64(until), math.MaxInt64), fmt.Sprint(kinds))
}
