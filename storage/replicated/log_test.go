package replicated_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

var (
	someSymbol = rapid.SampledFrom([]string{"A", "B", "C"}) // C is often unknown
	someNode   = rapid.SampledFrom([]string{"n1", "n2", "n3"})
	nodeOrNone = rapid.SampledFrom([]string{"", "n1", "n2", "n3"})
	someEpoch  = rapid.Int64Range(1, 4)
	someAmount = rapid.Custom(func(rt *rapid.T) decimal.Decimal {
		return decimal.New(rapid.Int64Range(0, 12).Draw(rt, "digits"), rapid.Int32Range(-3, 1).Draw(rt, "exponent"))
	})
	someBook   = rapid.SampledFrom([]string{"dca", "grid"})
	someStatus = rapid.SampledFrom([]strategy.Status{"", strategy.Off, strategy.On})
	someEpochs = rapid.MapOfN(someSymbol, someEpoch, 3, 3)
)

// someCommand returns a valid command, which may fail.
func someCommand(rt *rapid.T) replicated.Command {
	flag := rapid.Ptr(rapid.Bool(), true)
	switch rapid.IntRange(0, 14).Draw(rt, "kind") {
	case 0:
		return replicated.Command{Seed: rapid.SliceOfN(someSymbol, 1, 3).Draw(rt, "seed")}
	case 1:
		return settings(replicated.SettingsChange{Symbols: rapid.SliceOfN(someSymbol, 1, 3).Draw(rt, "symbols"), Streaming: flag.Draw(rt, "streaming"),
			CollectOHLC: flag.Draw(rt, "ohlc")})
	case 10:
		return settings(replicated.SettingsChange{Symbols: rapid.SliceOfN(someSymbol, 1, 3).Draw(rt, "symbols"), Book: someBook.Draw(rt, "book"),
			RemoveBook: true, ExpectStatus: someStatus.Draw(rt, "expected")})
	case 11, 12:
		change := map[string]any{"budget": someAmount.Draw(rt, "budget"), "strategy": someBook.Draw(rt, "strategy"),
			"status": rapid.SampledFrom([]string{"off", "on", "shutdown"}).Draw(rt, "status")}
		delete(change, rapid.SampledFrom(slices.Sorted(maps.Keys(change))).Draw(rt, "unchanged"))
		text, err := json.Marshal(change)
		if err != nil {
			rt.Fatal(err)
		}
		return settings(replicated.SettingsChange{Symbols: rapid.SliceOfN(someSymbol, 1, 3).Draw(rt, "symbols"), Book: someBook.Draw(rt, "book"),
			Trading: text, ExpectStatus: someStatus.Draw(rt, "expected")})
	case 2:
		return replicated.Command{Enabled: &replicated.EnabledChange{Symbols: rapid.SliceOfN(someSymbol, 1, 3).Draw(rt, "symbols"),
			Enabled: rapid.Bool().Draw(rt, "assigned"), Weight: rapid.IntRange(0, 3).Draw(rt, "weight")}}
	case 3:
		return replicated.Command{Pin: &replicated.PinChange{Symbol: someSymbol.Draw(rt, "symbol"), Node: nodeOrNone.Draw(rt, "node")}}
	case 4:
		return replicated.Command{Member: &replicated.MemberChange{Name: someNode.Draw(rt, "name"),
			Address: rapid.SampledFrom([]string{"", "a:1", "b:2"}).Draw(rt, "address"), Weight: rapid.IntRange(0, 3).Draw(rt, "weight"),
			Draining: flag.Draw(rt, "draining"), Time: exchange.Micros(rapid.Int64Range(0, 9).Draw(rt, "time"))}}
	case 5:
		name := someNode.Draw(rt, "name")
		if rapid.Bool().Draw(rt, "readmit") {
			return replicated.Command{Member: &replicated.MemberChange{Name: name, Readmit: true}}
		}
		return replicated.Command{Member: &replicated.MemberChange{Name: name, Remove: true, Time: 1}}
	case 6, 7:
		return replicated.Command{Assign: rapid.SliceOfN(rapid.Custom(someAssignment), 1, 4).Draw(rt, "assign")}
	case 8, 13, 14:
		return replicated.Command{Step: new(someStep(rt))}
	default:
		return replicated.Command{Watermarks: &replicated.WatermarksChange{Node: someNode.Draw(rt, "node"), Epochs: someEpochs.Draw(rt, "epochs"),
			Watermarks: rapid.MapOfN(someSymbol, rapid.Int64Range(0, 99), 1, 3).Draw(rt, "watermarks")}}
	}
}

func someAssignment(rt *rapid.T) replicated.Assignment {
	return replicated.Assignment{Symbol: someSymbol.Draw(rt, "symbol"), Node: nodeOrNone.Draw(rt, "node"), Incarnation: rapid.Int64Range(0, 1).Draw(rt, "run"),
		Epoch: someEpoch.Draw(rt, "epoch"), Since: exchange.Micros(rapid.Int64Range(0, 9).Draw(rt, "since")), Next: nodeOrNone.Draw(rt, "next")}
}

// someStep returns a step of a book's first or second revision in most cases.
func someStep(rt *rapid.T) replicated.StepChange {
	s := step(rapid.Int64Range(1, 3).Draw(rt, "revision"), rapid.Int64Range(1, 2).Draw(rt, "next number")*10_000)
	s.Node, s.Symbol, s.Book, s.Epoch = someNode.Draw(rt, "node"), someSymbol.Draw(rt, "symbol"), someBook.Draw(rt, "book"), someEpoch.Draw(rt, "epoch")
	if s.Open = rapid.Bool().Draw(rt, "open"); s.Open {
		s.Revision, s.NextNumber = 0, 0
		return s
	}
	for _, number := range rapid.SliceOfNDistinct(rapid.Int64Range(0, 3), 0, 3, rapid.ID).Draw(rt, "positions") {
		p := ended(number, exchange.Micros(rapid.Int64Range(0, 1).Draw(rt, "end")), someAmount.Draw(rt, "profit").String(), strategy.Closed)
		p.Symbol, p.Book, p.Orders[0].Symbol = s.Symbol, s.Book, s.Symbol
		s.Positions = append(s.Positions, p)
	}
	slices.SortFunc(s.Positions, func(a, b *strategy.Position) int { return cmp.Compare(a.Number, b.Number) })
	return s
}

// someLog returns entries with ascending indices. Some of them cannot be decoded.
func someLog(rt *rapid.T) []replicated.Entry {
	var log []replicated.Entry
	var index uint64
	for range rapid.IntRange(1, 10).Draw(rt, "length") {
		index += rapid.Uint64Range(1, 3).Draw(rt, "step")
		data, err := someCommand(rt).Encode()
		if err != nil {
			data = []byte(err.Error())
		}
		log = append(log, replicated.Entry{Index: index, Term: 1 + index/10, Data: data})
	}
	return log
}

// replica is a node's database. It can be closed, reopened and replaced.
type replica struct {
	t    *testing.T
	path string
	db   *storage.DB
}

func newReplica(t *testing.T) *replica {
	r := &replica{t: t, path: filepath.Join(t.TempDir(), "hedgehog.db")}
	r.open()
	return r
}

func (r *replica) open() {
	var err error
	if r.db, err = storage.Open(r.t.Context(), r.path); err != nil {
		r.t.Fatal(err)
	}
}

func (r *replica) close() {
	if err := r.db.Close(); err != nil {
		r.t.Fatal(err)
	}
}

// restore replaces the replica's state with the snapshot.
func (r *replica) restore(snapshot []byte) {
	if err := r.db.Replicated.RestoreState(r.t.Context(), bytes.NewReader(snapshot)); err != nil {
		r.t.Fatal(err)
	}
}

// neverBack fails the test if an epoch or a watermark is lower than before, and returns the
// current ones.
func neverBack(rt *rapid.T, s replicated.ClusterState, before map[string]int64) map[string]int64 {
	now := make(map[string]int64)
	for _, a := range s.Assignments {
		now["epoch of "+a.Symbol] = a.Epoch
	}
	for symbol, id := range s.Watermarks {
		now["watermark of "+symbol] = id
	}
	for what, value := range before {
		if now[what] < value {
			rt.Fatalf("%s went from %d to %d", what, value, now[what])
		}
	}
	return now
}

// A node may receive the log in batches of any size, partly repeated, and with restarts and
// snapshots in between. It must reach the same state and results as a node that applies the
// whole log at once.
func TestSameLogGivesSameState(t *testing.T) {
	one, other := newReplica(t), newReplica(t)
	defer func() { one.close(); other.close() }()
	empty := storagetest.Snapshot(t, one.db)
	rapid.Check(t, func(rt *rapid.T) {
		one.restore(empty)
		other.restore(empty)
		log := someLog(rt)

		var want []string
		for _, r := range mustApplyAll(t, one.db, log...) {
			want = append(want, resultText(t, r))
		}

		var marks map[string]int64
		done, snapshot, inSnapshot := 0, empty, 0 // how many of the log are in the state, and in the snapshot
		for done < len(log) {
			switch rapid.IntRange(0, 14).Draw(rt, "event") {
			case 0:
				other.close()
				other.open()
			case 1:
				snapshot, inSnapshot = storagetest.Snapshot(t, other.db), done
			case 2:
				other.restore(snapshot)
				done, marks = inSnapshot, nil
			default:
				from := rapid.IntRange(0, done).Draw(rt, "from")
				to := rapid.IntRange(from, len(log)).Draw(rt, "to")
				for i, r := range mustApplyAll(t, other.db, log[from:to]...) {
					if from+i < done && !reflect.DeepEqual(r, replicated.Result{}) {
						rt.Fatalf("entry %d was applied again: %+v", from+i, r)
					}
					if from+i >= done && resultText(t, r) != want[from+i] {
						rt.Fatalf("entry %d gives %s, want %s", from+i, resultText(t, r), want[from+i])
					}
				}
				done = max(done, to)
				marks = neverBack(rt, storagetest.State(t, other.db), marks)
			}
		}
		if a, b := storagetest.Hash(t, one.db), storagetest.Hash(t, other.db); a != b {
			rt.Fatalf("the states differ: %s and %s", a, b)
		}
	})
}
