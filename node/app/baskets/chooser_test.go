package baskets_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/app/baskets"
	"hedgehog/node/app/problems"
	"hedgehog/node/member"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

const day = 24 * time.Hour

// world is a log with the basket grid of the top 2, and an exchange with the symbols A to D, in the order of their volumes.
// Its time is that of a synctest bubble, and begins at noon.
type world struct {
	t       *testing.T
	db      *storage.DB
	changed member.Broadcast

	mu       sync.Mutex // guards what follows
	index    uint64
	volumes  map[string]int64  // of the listed symbols
	statuses map[string]string // of those that are halted
	failing  string            // the symbol whose candles cannot be read
	hanging  bool              // requests get no answer
	requests int
}

func run(t *testing.T, test func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		db, err := storage.Open(t.Context(), filepath.Join(t.TempDir(), "hedgehog.db"))
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		time.Sleep(day / 2)
		w := &world{t: t, db: db, volumes: map[string]int64{"A": 40, "B": 30, "C": 20, "D": 10}, statuses: make(map[string]string)}
		w.must(replicated.Command{Seed: []string{"A", "B", "C", "D"}})
		w.start(replicated.BasketChange{Top: new(2), Hold: new(1)})
		test(w)
	})
}

func now() exchange.Micros { return exchange.MicrosOf(time.Now()) }

func (w *world) Changed() <-chan struct{} { return w.changed.Wait() }

func (w *world) Propose(ctx context.Context, c replicated.Command) (replicated.Result, error) {
	data, err := c.Encode()
	if err != nil {
		return replicated.Result{}, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.changed.Notify()
	w.index++
	results, err := w.db.Replicated.ApplyEntries(ctx, []replicated.Entry{{Index: w.index, Term: 1, Data: data}})
	if err != nil {
		return replicated.Result{}, err
	}
	return results[0], results[0].Err
}

func (w *world) must(c replicated.Command) {
	w.t.Helper()
	if _, err := w.Propose(w.t.Context(), c); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) start(c replicated.BasketChange) {
	w.t.Helper()
	c.Name, c.Time = "grid", now()
	w.must(replicated.Command{Basket: &c})
}

// open gives a symbol a position that uses 100.
func (w *world) open(symbol string) {
	w.must(replicated.Command{Assign: []replicated.Assignment{{Symbol: symbol, Node: "n1", Epoch: 1}}})
	cost := decimal.New(100, 0)
	w.must(replicated.Command{Step: &replicated.StepChange{Node: "n1", Step: strategy.Step{
		BookState: strategy.BookState{Symbol: symbol, Book: "grid", Epoch: 1, Revision: 1, NextNumber: 1,
			Totals: strategy.Totals{Asset: "USDT", Positions: 1, Used: cost, Invested: cost, Cash: cost.Neg(), Held: decimal.New(10, 0)}},
		Positions: []*strategy.Position{{Symbol: symbol, Book: "grid"}}, Price: decimal.New(11, 0),
	}}})
}

func (w *world) set(change func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change()
}

func (w *world) symbols() (all []exchange.Symbol, _ error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for name := range w.volumes {
		s := exchange.Symbol{Name: name, BaseAsset: name, QuoteAsset: "USDT", Status: exchange.StatusTrading}
		if status := w.statuses[name]; status != "" {
			s.Status = status
		}
		perpetual := s // it must never be ranked, or cost a request
		perpetual.Name += exchange.PerpetualSuffix
		all = append(all, s, perpetual)
	}
	return all, nil
}

func (w *world) candles(ctx context.Context, symbol string, minutes, limit int) (list []exchange.Candle, _ error) {
	w.mu.Lock()
	w.requests++
	volume, fails, hangs := w.volumes[symbol], w.failing == symbol, w.hanging
	w.mu.Unlock()
	if hangs {
		<-ctx.Done()
	}
	if fails || hangs {
		return nil, exchange.ErrUnavailable
	}
	for i := range limit {
		start := exchange.CandleStart(now(), minutes) - exchange.Micros((limit-1-i)*minutes)*60e6
		list = append(list, exchange.Candle{StartTime: start, Low: decimal.New(9, 0), High: decimal.New(11, 0), Close: decimal.New(10, 0), Volume: decimal.New(volume, 0)})
	}
	return list, nil
}

// lead runs a Chooser until the returned function is called.
func (w *world) lead() (stop func()) {
	ctx, cancel := context.WithCancel(w.t.Context())
	from := baskets.Exchange{Now: now, Symbols: w.symbols, Candles: w.candles,
		Account: func(context.Context) (exchange.Account, error) { return exchange.Account{}, errors.New("no key") }}
	var running sync.WaitGroup
	running.Go(func() { _ = baskets.New(w.db.Replicated, w, from, slog.New(slog.DiscardHandler)).Run(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

// after waits, and compares the members as users see them, and a part of the basket's issue.
func (w *world) after(d time.Duration, members, issue string) {
	w.t.Helper()
	time.Sleep(d)
	synctest.Wait()
	all, err := w.db.Replicated.Baskets(w.t.Context())
	ranking, rankingErr := w.db.Replicated.Ranking(w.t.Context(), "grid")
	if err != nil || rankingErr != nil {
		w.t.Fatal(err, rankingErr)
	}
	var got []string
	for _, m := range baskets.Describe(&all[0], ranking, nil).Members {
		got = append(got, fmt.Sprint(m.Symbol, " ", m.State))
	}
	if strings.Join(got, ", ") != members {
		w.t.Errorf("members %q, want %q", got, members)
	}
	if issues := (&problems.Basket{BasketState: all[0]}).Issues(now(), nil); len(issues) != min(len(issue), 1) || issue != "" && !strings.Contains(issues[0].Text, issue) {
		w.t.Errorf("issues %+v, want %q", issues, issue)
	}
}

func TestMembersAreChosenAfterAStartAndAfterMidnight(t *testing.T) {
	run(t, func(w *world) {
		defer w.lead()()
		w.after(0, "A ready, B ready", "")
		w.open("B")
		w.set(func() { w.volumes["B"] = 1 })
		w.after(day/2-time.Second, "A waiting, B open", "")
		w.after(10*time.Second, "A waiting, C waiting, B leaving", "")
		w.start(replicated.BasketChange{Without: &[]string{"A"}})
		w.after(0, "C waiting, D waiting, A leaving, B leaving", "")
		if w.requests != 8 {
			w.t.Errorf("%d requests, want one for each symbol and day", w.requests)
		}
	})
}

func TestNextLeaderChoosesIfOneDiesWhileChoosing(t *testing.T) {
	run(t, func(w *world) {
		w.hanging = true
		stop := w.lead()
		w.after(time.Second, "", "")
		stop()
		w.hanging = false
		defer w.lead()()
		w.after(0, "A ready, B ready", "")
	})
}

func TestNothingChangesWhileCandlesCannotBeRead(t *testing.T) {
	run(t, func(w *world) {
		w.failing = "D"
		defer w.lead()()
		w.after(11*time.Minute, "", "cannot be chosen")
		w.set(func() { w.failing = "" })
		w.after(time.Minute, "A ready, B ready", "")
		w.set(func() { w.failing, w.volumes["A"] = "B", 1 })
		w.after(day, "A ready, B ready", "")
		w.after(day/2, "A ready, B ready", "cannot be chosen")
		w.set(func() { w.failing = "" })
		w.after(time.Minute, "B ready, C ready, A leaving", "")
	})
}

func TestHaltedMembersStayAndNobodyJoins(t *testing.T) {
	run(t, func(w *world) {
		defer w.lead()()
		w.after(0, "A ready, B ready", "")
		w.set(func() {
			w.statuses = map[string]string{"A": exchange.StatusHalt, "B": exchange.StatusHalt, "C": exchange.StatusHalt, "D": exchange.StatusHalt}
			w.volumes["C"] = 100
		})
		w.after(day, "A ready, B ready", "")
		w.set(func() { w.volumes["A"] = 0 }) // a long halt
		w.after(day, "B ready, A leaving", "")
	})
}

func TestDelistedMemberLeavesWithAnAlert(t *testing.T) {
	run(t, func(w *world) {
		w.start(replicated.BasketChange{Hold: new(2)})
		defer w.lead()()
		w.after(0, "A ready, B ready", "")
		w.open("A")
		w.set(func() { delete(w.volumes, "A") })
		w.after(day, "B ready, C ready, A delisted", "A was delisted")
	})
}

func TestBasketSaysWhyOthersAreNotIn(t *testing.T) {
	run(t, func(w *world) {
		defer w.lead()()
		w.after(0, "A ready, B ready", "")
		w.open("A")
		w.set(func() { w.volumes["C"] = 35 })
		w.after(day, "A open, B waiting", "")
		all, _ := w.db.Replicated.Baskets(w.t.Context())
		ranking, _ := w.db.Replicated.Ranking(w.t.Context(), "grid")
		prices, _ := w.db.Replicated.SymbolRisks(w.t.Context())
		b := baskets.Describe(&all[0], ranking, prices)
		var got []string
		for _, c := range b.Others {
			got = append(got, fmt.Sprintf("%s %d: %s", c.Symbol, c.Rank, c.Reason))
		}
		if want := []string{"C 2: symbols stay up to rank 3", "D 4: not among the top 2"}; !slices.Equal(got, want) {
			w.t.Errorf("others %q, want %q", got, want)
		}
		if b.Open != 1 || b.Used.String() != "100" || b.Profit.String() != "10" || b.Unrealized.String() != "10" || time.Until(b.NextChoiceUS.Time()) != day/2 {
			w.t.Errorf("basket %+v, want one place, 100 used, a profit of 10, and a choice at midnight", b)
		}
		w.start(replicated.BasketChange{Without: &[]string{"A", "B", "C", "D"}})
		w.after(0, "A leaving, B leaving", "has no symbols")
	})
}
