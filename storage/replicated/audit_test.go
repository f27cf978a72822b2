package replicated_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"hedgehog/storage"
	"hedgehog/storage/auditlog"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

func auditedDB(t *testing.T, version strategy.ClusterVersion, commands ...replicated.Command) *storage.DB {
	t.Helper()
	db := storagetest.New(t)
	for _, c := range append([]replicated.Command{{Upgrade: &replicated.UpgradeChange{Version: version}}, {Seed: []string{"A"}}}, commands...) {
		if r := storagetest.Apply(t, db, c); r.Err != nil {
			t.Fatal(r.Err)
		}
	}
	return db
}

func auditLines(t *testing.T, db *storage.DB, kind auditlog.Kind) []string {
	t.Helper()
	return storagetest.Select(t, db.Replicated.AuditLog(t.Context(), []auditlog.Kind{kind}, 0, 0),
		func(row replicated.AuditRow) string { return strings.Join(row.Lines(), "; ") })
}

func auditedStopLoss(value string) replicated.Command {
	return replicated.Command{ProposalID: value, Audit: &replicated.Audit{Request: value},
		Settings: &replicated.SettingsChange{Symbols: []string{"A"}, Book: "naive", Trading: fmt.Appendf(nil, `{"stop_loss":%q}`, value)}}
}

func auditedAction(kind auditlog.Kind, request, name string, outcome auditlog.Outcome) replicated.Command {
	return replicated.Command{Audit: &replicated.Audit{Request: request, Entry: auditlog.Entry{Kind: kind, Outcome: outcome, Changes: []auditlog.Change{{Name: name}}}}}
}

func TestSignalsDisplaceOnlySignalsFromTheAuditLog(t *testing.T) {
	commands := []replicated.Command{auditedStopLoss("0.05"), auditedStopLoss("0"), auditedStopLoss("0.05")} // the last one is a retry
	for i := range 80 {
		commands = append(commands, auditedAction(auditlog.Signals, fmt.Sprint("signal ", i), fmt.Sprint(i, strings.Repeat("x", 64<<10)), ""))
	}
	db, restored := auditedDB(t, strategy.V07, commands...), storagetest.New(t)
	if err := restored.Replicated.RestoreState(t.Context(), bytes.NewReader(storagetest.Snapshot(t, db))); err != nil {
		t.Fatal(err)
	}
	for _, db := range []*storage.DB{db, restored} {
		if got := auditLines(t, db, auditlog.Settings); len(got) != 2 || got[0] != "A naive: stop_loss 5% → 0%" {
			t.Errorf("settings: %q", got)
		}
		if got := auditLines(t, db, auditlog.Signals); len(got) != 8 || !strings.HasPrefix(got[0], "79x") {
			t.Errorf("signals: %.5q, want the latest 512 KiB", got)
		}
		storagetest.Apply(t, db, auditedAction(auditlog.Signals, "next", "", ""))
	}
	if storagetest.Hash(t, db) != storagetest.Hash(t, restored) {
		t.Error("the restored replica continues differently")
	}
}

func TestRepeatedOrderCompletesItsAuditEntry(t *testing.T) {
	unknown, placed := auditedAction(auditlog.Orders, "id", "?", auditlog.Unknown), auditedAction(auditlog.Orders, "id", "#1", "")
	db := auditedDB(t, strategy.V07, unknown, unknown, auditedAction(auditlog.Orders, "other", "?", auditlog.Unknown), placed, unknown, placed,
		auditedAction(auditlog.Orders, "id", "#60", ""))
	if got, want := auditLines(t, db, auditlog.Orders), []string{"#60", "?; outcome: unknown", "#1"}; !slices.Equal(got, want) {
		t.Errorf("entries %q, want %q", got, want)
	}
}

func TestSnapshotsForRelease06HaveNoAuditLog(t *testing.T) {
	c := auditedStopLoss("0.05")
	if bytes.Contains(storagetest.Snapshot(t, auditedDB(t, strategy.V06, c)), []byte("audit")) {
		t.Error("nodes of release 0.6 would get an audit entry")
	}
}

func TestManualOrderAndItsAuditEntryAreOneCommit(t *testing.T) {
	db := auditedDB(t, strategy.V10, storagetest.Assign("n1", 1, 1, ""))
	order := func(revision int64, request string) error {
		s := step(revision, 1, position(0))
		s.Audits = []*replicated.Audit{auditedAction(auditlog.Orders, request, request, auditlog.Unknown).Audit}
		return storagetest.Apply(t, db, replicated.Command{Step: &s}).Err
	}
	if first, second, stale := order(1, "first"), order(2, "second"), order(1, "stale"); first != nil || second != nil || stale == nil {
		t.Fatalf("errors %v, %v and %v, want only the last step refused", first, second, stale)
	}
	for _, request := range []string{"second", "stale"} {
		refused := auditedAction(auditlog.Orders, request, request, auditlog.Refused)
		refused.Audit.Settles = true
		storagetest.Apply(t, db, refused)
	}
	if got, want := auditLines(t, db, auditlog.Orders), []string{"second; outcome: refused", "first; outcome: unknown"}; !slices.Equal(got, want) {
		t.Errorf("entries %q, want %q", got, want)
	}
}
