package checkertest_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/checkertest"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// ownerDatabase returns the database of the symbol's last owner.
func (r *runRecord) ownerDatabase(tb testing.TB) *checkertest.Database {
	tb.Helper()
	last := ""
	for _, e := range r.events {
		if e.assigned != nil {
			last = e.assigned.node
		}
	}
	for i := range r.end.Databases {
		if r.end.Databases[i].Node == last {
			return &r.end.Databases[i]
		}
	}
	tb.Fatalf("node %q has no database", last)
	return nil
}

// position calls change on the first matching position, in every database.
func (r *runRecord) position(tb testing.TB, wanted func(*strategy.Position) bool, change func(*strategy.Position)) {
	tb.Helper()
	for i := range r.end.Databases {
		rows := r.end.Databases[i].Positions
		at := slices.IndexFunc(rows, wanted)
		if at < 0 {
			tb.Fatal("the valid run has no such position")
		}
		change(rows[at])
	}
}

func hasSold(p *strategy.Position) bool { return p.Sold.Sign() > 0 }

func isOpen(p *strategy.Position) bool { return p.End == 0 }

func TestViolationsInTheDatabasesAreFound(t *testing.T) {
	tests := []struct {
		name  string
		rule  checkertest.Rule
		spoil func(t *testing.T, r *runRecord)
	}{
		{"a balance that is wrong in the last digit", checkertest.BalancesAddUp, func(_ *testing.T, r *runRecord) {
			r.final[0].Free = r.final[0].Free.Add(dec("0.00000001"))
		}},
		{"a locked balance that is wrong in the last digit", checkertest.BalancesAddUp, func(_ *testing.T, r *runRecord) {
			r.final[0].Locked = r.final[0].Locked.Sub(dec("0.00000001"))
		}},
		{"an asset that is not reported", checkertest.BalancesAddUp, func(_ *testing.T, r *runRecord) { r.final = r.final[1:] }},
		{"a gap", checkertest.NoGap, func(_ *testing.T, r *runRecord) {
			for i := range r.end.Databases {
				s := &r.end.Databases[i]
				s.Trades[symbol] = slices.DeleteFunc(s.Trades[symbol], func(e exchange.TradeEvent) bool { return e.ID == 100 })
			}
		}},
		{"no first trade", checkertest.NoGap, func(_ *testing.T, r *runRecord) {
			for i := range r.end.Databases {
				s := &r.end.Databases[i]
				s.Trades[symbol] = slices.DeleteFunc(s.Trades[symbol], func(e exchange.TradeEvent) bool { return e.ID == 1 })
			}
		}},
		{"no last trade", checkertest.NoGap, func(_ *testing.T, r *runRecord) {
			r.end.Trades[symbol] = checkertest.TradeRange{First: 1, Last: r.end.Trades[symbol].Last + 1}
		}},
		{"a watermark above what is stored", checkertest.NoGap, func(_ *testing.T, r *runRecord) {
			r.end.Trades[symbol] = checkertest.TradeRange{}
			r.end.Databases[0].Watermarks[symbol]++
		}},
		{"no trade at all", checkertest.NoGap, func(_ *testing.T, r *runRecord) { r.end.Trades["XRPETH"] = checkertest.TradeRange{} }},
		{"a trade that differs between nodes", checkertest.SameTrades, func(t *testing.T, r *runRecord) {
			a, b := r.end.Databases[0].Trades[symbol], r.end.Databases[1].Trades[symbol]
			for i := range a {
				if slices.ContainsFunc(b, func(e exchange.TradeEvent) bool { return e.ID == a[i].ID }) {
					a[i].Price++
					return
				}
			}
			t.Fatal("no trade is stored by both nodes")
		}},
		{"an order that the symbol's owner has not stored", checkertest.OrdersKnown, func(t *testing.T, r *runRecord) {
			s := r.ownerDatabase(t)
			s.Orders = s.Orders[1:]
		}},
		{"a fill that the symbol's owner has not stored", checkertest.OrdersKnown, func(t *testing.T, r *runRecord) {
			s := r.ownerDatabase(t)
			s.Fills = s.Fills[1:]
		}},
		{"an outdated status", checkertest.OrdersExact, func(t *testing.T, r *runRecord) {
			orders := r.ownerDatabase(t).Orders
			orders[0].Status = exchange.PartiallyFilled
		}},
		{"a wrong executed quantity", checkertest.OrdersExact, func(t *testing.T, r *runRecord) {
			orders := r.ownerDatabase(t).Orders
			orders[0].ExecutedQuantity = orders[0].ExecutedQuantity.Add(dec("0.1"))
		}},
		{"a quote quantity that is wrong in the last digit", checkertest.OrdersExact, func(t *testing.T, r *runRecord) {
			orders := r.ownerDatabase(t).Orders
			orders[0].QuoteQuantity = orders[0].QuoteQuantity.Add(dec("0.00000001"))
		}},
		{"a commission that is wrong in the last digit", checkertest.OrdersExact, func(t *testing.T, r *runRecord) {
			fills := r.ownerDatabase(t).Fills
			fills[0].Commission = fills[0].Commission.Add(dec("0.00000001"))
		}},
		{"a fill that the exchange does not have", checkertest.OrdersExact, func(t *testing.T, r *runRecord) {
			s := r.ownerDatabase(t)
			f := s.Fills[0]
			f.TradeID = 999_999
			s.Fills = append(s.Fills, f)
		}},
		{"an order that the exchange does not have", checkertest.OrdersExact, func(_ *testing.T, r *runRecord) {
			s := &r.end.Databases[0]
			o := s.Orders[0]
			o.ID = 999_999
			s.Orders = append(s.Orders, o)
		}},
		{"an order of a position that is not in the log", checkertest.IntentFirst, func(t *testing.T, r *runRecord) {
			r.position(t, func(p *strategy.Position) bool { return isOpen(p) && p.Bought.IsZero() }, func(p *strategy.Position) { p.Book = "forgotten" })
		}},
		{"an order that its position does not have", checkertest.PositionsKnown, func(t *testing.T, r *runRecord) {
			r.position(t, hasSold, func(p *strategy.Position) { p.Orders = p.Orders[1:] })
		}},
		{"an order with another price", checkertest.PositionsKnown, func(t *testing.T, r *runRecord) {
			r.position(t, isOpen, func(p *strategy.Position) { p.Orders[0].Price = p.Orders[0].Price.Add(dec("0.0001")) })
		}},
		{"an open order that is done according to the log", checkertest.PositionsKnown, func(t *testing.T, r *runRecord) {
			r.position(t, isOpen, func(p *strategy.Position) { p.Orders[len(p.Orders)-1].State = strategy.Closed })
		}},
		{"an accepted order that is missing according to the log", checkertest.PositionsKnown, func(t *testing.T, r *runRecord) {
			r.position(t, isOpen, func(p *strategy.Position) { p.Orders[len(p.Orders)-1].State = strategy.Missing })
		}},
		{"an order that the exchange does not have", checkertest.PositionsKnown, func(t *testing.T, r *runRecord) {
			r.position(t, isOpen, func(p *strategy.Position) {
				o := p.Orders[0]
				o.ClientID = "another"
				p.Orders = append(p.Orders, o)
			})
		}},
		{"an order whose outcome remains unknown", checkertest.NotBlocked, func(t *testing.T, r *runRecord) {
			r.position(t, isOpen, func(p *strategy.Position) {
				o := p.Orders[0]
				o.ClientID, o.State, o.SendBy = "another", strategy.Unknown, r.end.Settled-71_000_000
				p.Orders = append(p.Orders, o)
			})
		}},
		{"an income that is wrong in the last digit", checkertest.ProfitsExact, func(t *testing.T, r *runRecord) {
			r.position(t, hasSold, func(p *strategy.Position) { p.Income = p.Income.Add(dec("0.00000001")) })
		}},
		{"a commission that is still held", checkertest.ProfitsExact, func(t *testing.T, r *runRecord) {
			r.position(t, hasSold, func(p *strategy.Position) { p.Held = p.Held.Add(dec("0.001")) })
		}},
		{"a lost remainder", checkertest.ProfitsExact, func(_ *testing.T, r *runRecord) {
			for i := range r.end.Databases {
				for j := range r.end.Databases[i].Books {
					r.end.Databases[i].Books[j].Remainder = dec("0")
				}
			}
		}},
		{"a fee in another asset", checkertest.ProfitsExact, func(t *testing.T, r *runRecord) {
			r.position(t, hasSold, func(p *strategy.Position) { p.Fees = map[string]decimal.Decimal{"BNB": dec("0.1")} })
		}},
		{"a sum of an asset that is wrong in the last digit", checkertest.SumsExact, func(_ *testing.T, r *runRecord) {
			for i := range r.end.Databases {
				a := *r.end.Databases[i].Assets["USDT"]
				a.Cash = a.Cash.Add(dec("0.00000001"))
				r.end.Databases[i].Assets = map[string]*risk.Asset{"USDT": &a}
			}
		}},
		{"a position that is not in the sum of its symbol", checkertest.SumsExact, func(_ *testing.T, r *runRecord) {
			for i := range r.end.Databases {
				s := *r.end.Databases[i].Symbols[symbol]
				s.Positions--
				r.end.Databases[i].Symbols = map[string]*risk.Symbol{symbol: &s}
			}
		}},
		{"a state that differs between nodes", checkertest.SameState, func(_ *testing.T, r *runRecord) {
			r.end.Databases[0].State[3] += "x"
		}},
		{"a state with an additional row", checkertest.SameState, func(_ *testing.T, r *runRecord) {
			r.end.Databases[0].State = append(r.end.Databases[0].State, "watermarks: XRPETH | 7")
		}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			r := validRun(t)
			tt.spoil(t, &r)
			c := r.check(t)
			broken := slices.DeleteFunc(brokenRules(c.Violations()), func(r checkertest.Rule) bool {
				return r == checkertest.SumsExact && tt.rule != r // other changes of positions also violate this rule
			})
			if len(broken) != 1 || broken[0] != tt.rule {
				t.Errorf("violated rules %v, want only %s\n%s", broken, tt.rule, formatViolations(c.Violations()))
			}
		})
	}
}

func TestUnsettledChangesAreIgnored(t *testing.T) {
	r := validRun(t)
	r.ownerDatabase(t).Orders, r.ownerDatabase(t).Fills = nil, nil
	for i := range r.end.Databases {
		r.end.Databases[i].Positions, r.end.Databases[i].Books = nil, nil
		r.end.Databases[i].Assets, r.end.Databases[i].Symbols = nil, nil
	}
	r.end.Settled = 1
	if v := r.check(t).Violations(); len(v) > 0 {
		t.Errorf("violations:\n%s", formatViolations(v))
	}
}

func TestNodesThatLagBehindMayDiffer(t *testing.T) {
	r := validRun(t)
	for i := range r.end.Databases {
		if s := &r.end.Databases[i]; s.Node != r.ownerDatabase(t).Node {
			s.Index, s.State, s.Positions = s.Index-1, s.State[2:], nil
		}
	}
	if v := r.check(t).Violations(); len(v) > 0 {
		t.Errorf("violations:\n%s", formatViolations(v))
	}
}

func TestReadDatabaseOfAKilledNodeDoesNotChangeIt(t *testing.T) {
	c := newTestCluster(t, 3, true)
	c.openStores()
	c.handOver("a")
	for range 50 {
		c.step()
	}
	c.flush()
	// Copy the files including the write-ahead log, as after a kill -9.
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Dir(c.paths["a"]))); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "hedgehog.db")
	before := mustRead(t, path+"-wal")
	if before == "" {
		t.Fatal("the write-ahead log is empty")
	}
	s, err := checkertest.ReadDatabase(t.Context(), "a", path)
	if err != nil {
		t.Fatal(err)
	}
	for _, got := range s.Trades[symbol] {
		made, err := c.engine.Trades(symbol, got.ID, 1)
		if err != nil || len(made) != 1 || made[0].Trade() != got.Trade() {
			t.Errorf("stored is %+v, traded %+v, %v", got, made, err)
		}
	}
	if len(s.Trades[symbol]) != 50 || len(s.Orders) == 0 || len(s.Positions) == 0 || s.Index != uint64(len(c.log)) {
		t.Errorf("%d trades, %d orders, %d positions, index %d", len(s.Trades[symbol]), len(s.Orders), len(s.Positions), s.Index)
	}
	if mustRead(t, path+"-wal") != before {
		t.Error("ReadDatabase has changed the write-ahead log")
	}
}

func TestReadDatabaseErrorNamesTheFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "none.db")
	_, err := checkertest.ReadDatabase(t.Context(), "a", path)
	if err == nil || !strings.Contains(err.Error(), path) {
		t.Errorf("error %v, want one that names %s", err, path)
	}
	if _, err := os.Stat(path); err == nil {
		t.Error("ReadDatabase has created a database")
	}
}

func mustRead(tb testing.TB, path string) string {
	tb.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		tb.Fatal(err)
	}
	return string(content)
}
