package storagetest

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// Apply applies the command as the next entry and returns its result.
func Apply(tb testing.TB, db *storage.DB, c replicated.Command) replicated.Result {
	tb.Helper()
	index, _, err := db.Replicated.Applied(tb.Context())
	if err != nil {
		tb.Fatal(err)
	}
	results, err := db.Replicated.ApplyEntries(tb.Context(), []replicated.Entry{Entry(tb, index+1, c)})
	if err != nil {
		tb.Fatal(err)
	}
	return results[0]
}

// Entry returns the command at index, in term 1.
func Entry(tb testing.TB, index uint64, c replicated.Command) replicated.Entry {
	tb.Helper()
	data, err := c.Encode()
	if err != nil {
		tb.Fatal(err)
	}
	return replicated.Entry{Index: index, Term: 1, Data: data}
}

func State(tb testing.TB, db *storage.DB) replicated.ClusterState {
	tb.Helper()
	s, err := db.Replicated.ClusterState(tb.Context())
	if err != nil {
		tb.Fatal(err)
	}
	return s
}

// Assign returns a command that assigns symbol A.
func Assign(node string, run, epoch int64, next string) replicated.Command {
	return replicated.Command{Assign: []replicated.Assignment{{Symbol: "A", Node: node, Incarnation: run, Epoch: epoch, Since: exchange.Micros(epoch * 10), Next: next}}}
}

// Hash returns the index of the last applied entry, a colon and a hash of all
// replicated rows. It is the same for databases with the same replicated state.
func Hash(tb testing.TB, db *storage.DB) string {
	tb.Helper()
	header, rows, _ := bytes.Cut(Snapshot(tb, db), []byte("\n"))
	var applied struct{ Index uint64 }
	if err := json.Unmarshal(header, &applied); err != nil {
		tb.Fatal(err)
	}
	rows = rows[:bytes.LastIndex(rows, []byte(`{"sha256"`))] // it covers the term too
	return fmt.Sprintf("%d:%x", applied.Index, sha256.Sum256(rows))
}

func Snapshot(tb testing.TB, db *storage.DB) []byte {
	tb.Helper()
	var b bytes.Buffer
	if err := db.Replicated.SnapshotState(tb.Context(), &b); err != nil {
		tb.Fatal(err)
	}
	return b.Bytes()
}

// Positions returns all stored positions of a symbol, or of all symbols if it is empty, sorted by start time.
func Positions(tb testing.TB, db *storage.DB, symbol string) []*strategy.Position {
	tb.Helper()
	all := Select(tb, db.Replicated.SelectPositions(tb.Context(), symbol, "", 0), func(p *strategy.Position) *strategy.Position { return p })
	slices.SortFunc(all, func(a, b *strategy.Position) int {
		return cmp.Or(cmp.Compare(a.Start, b.Start), cmp.Compare(a.Symbol, b.Symbol), cmp.Compare(a.Book, b.Book), cmp.Compare(a.Number, b.Number))
	})
	return all
}
