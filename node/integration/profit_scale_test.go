package integration_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

// profitQueries starts a node whose symbol has stopped books, each with closed positions of the last days. It returns the
// queries that read all books.
func profitQueries(tb testing.TB, books, positions int) map[string]func() {
	ctx, dir, now := tb.Context(), storagetest.Dir(tb), exchange.MicrosOf(time.Now())
	must := func(err error) {
		tb.Helper()
		if err != nil {
			tb.Fatal(err)
		}
	}
	db, err := storage.Open(ctx, filepath.Join(dir, "hedgehog.db"))
	must(err)
	one := decimal.New(1, 0)
	must(db.File.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		for b := range books {
			book := fmt.Sprint("b", b)
			must(replicated.PutBookState(ctx, tx, strategy.BookState{Symbol: "XRPUSDT", Book: book, NextNumber: int64(positions)}))
			for i := range positions {
				at := now - exchange.Micros(positions-i)*exchange.Hour
				p := strategy.Position{Symbol: "XRPUSDT", Book: book, Number: int64(i), Start: at, Since: at, End: at + 1, Bought: one, Sold: one}
				must(replicated.PutPosition(ctx, tx, &p, true))
			}
		}
		return nil
	}))
	must(db.Close())
	m := newExchange(tb)
	m.tradeAt(tb, 1, "0.5", now-exchange.Day)
	n := startNode(tb, func(c *node.Config) { c.DataDir, c.Exchange = dir, m.url })
	for b := range books {
		_, err := n.Change(ctx, "XRPUSDT", api.Change{Book: fmt.Sprint("b", b), Trading: json.RawMessage(`{"strategy":"naive","budget":"100"}`)})
		must(err)
	}
	return map[string]func(){
		"profit": func() {
			if all, err := n.Profit(ctx, ""); err != nil || len(all) != books || all[books-1].Budget.String() != "100" {
				tb.Fatalf("profit of %d books, %v", len(all), err)
			}
		},
		"report": func() {
			r, err := n.ProfitReport(ctx, api.ReportQuery{FromUS: now - 2*exchange.Hour, ToUS: now - exchange.Hour})
			if err != nil || len(r.Whole.Books) != books {
				tb.Fatalf("report of %d books, %v", len(r.Whole.Books), err)
			}
		},
	}
}

func TestProfitGrowsInProportionToTheBooks(t *testing.T) {
	aloneInVirtualTime(t, func(t *testing.T) {
		few, many := profitQueries(t, 4, 2), profitQueries(t, 40, 2)
		for name := range few {
			if a, b := testing.AllocsPerRun(3, few[name]), testing.AllocsPerRun(3, many[name]); b > 12*a {
				t.Errorf("%s: %.0f allocations for 4 books, and %.0f for 40", name, a, b)
			}
		}
	})
}

func BenchmarkProfit(b *testing.B) {
	for _, books := range []int{10, 100} {
		b.Run(fmt.Sprint(books, " books"), func(b *testing.B) {
			for name, query := range profitQueries(b, books, 500) {
				b.Run(name, func(b *testing.B) {
					b.ReportAllocs()
					for b.Loop() {
						query()
					}
				})
			}
		})
	}
}
