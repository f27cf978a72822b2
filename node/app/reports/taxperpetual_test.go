package reports_test

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hedgehog/data/export"
	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/storage"
	"hedgehog/storage/releasedtest"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// perpetualAccount is a real account whose only book has short positions. Hours count from start.
type perpetualAccount struct {
	*account
	book *testBook
	p    *strategy.Position
}

func newPerpetualAccount(t *testing.T) *perpetualAccount {
	symbol, err := sim.SymbolFor("XRPUSDT.P")
	must(t, err)
	b := &testBook{symbol: symbol, positions: make(map[int64]*strategy.Position)}
	b.state = strategy.BookState{Symbol: symbol.Name, Book: "dca"}
	a := &perpetualAccount{account: &account{T: t, db: storagetest.New(t), books: []*testBook{b}}, book: b}
	storagetest.Apply(t, a.db, replicated.Command{Seed: []string{symbol.Name}})
	a.switchTo(strategy.RealMoney)
	a.begin(0)
	return a
}

func (a *perpetualAccount) begin(hour exchange.Micros) {
	a.p = &strategy.Position{Symbol: a.book.symbol.Name, Book: "dca", Number: int64(len(a.book.positions))}
	a.p.Start = start + hour*exchange.Hour
	a.p.Terms = strategy.Terms{Short: true, Leverage: 2}
	a.book.positions[a.p.Number] = a.p
}

// userFills stores an order with one fill.
func (a *perpetualAccount) userFills(hour exchange.Micros, side exchange.Side, quantity, price, fee string) *exchange.OrderUpdate {
	id, at := int64(hour)+1, start+hour*exchange.Hour
	f := exchange.Fill{
		Symbol: a.p.Symbol, OrderID: id, TradeID: id, Side: side, Price: d(price), Quantity: d(quantity),
		Commission: d(fee), CommissionAsset: "USDT", Time: at,
	}
	u := &exchange.OrderUpdate{Fills: []exchange.Fill{f}, Order: exchange.Order{
		Symbol: f.Symbol, ID: id, ClientID: "web", ListID: exchange.NoList, Side: side, Type: exchange.Market, Status: exchange.Filled,
		OriginalQuantity: f.Quantity, ExecutedQuantity: f.Quantity, QuoteQuantity: f.Price.Mul(f.Quantity), Time: at, UpdateTime: at,
	}}
	a.updates = append(a.updates, u)
	return u
}

// fills is userFills for an order of the latest position.
func (a *perpetualAccount) fills(hour exchange.Micros, side exchange.Side, quantity, price, fee string) {
	u := a.userFills(hour, side, quantity, price, fee)
	prefix := trader.Prefix("abcde", 1, a.p.Symbol, "dca")
	id := trader.OrderID{Prefix: prefix, Number: a.p.Number, Side: a.p.Mirror(side), Leg: int(hour), Attempt: 1}
	u.ClientID = id.String()
	a.p.Orders = append(a.p.Orders, strategy.Order{Order: u.Order, Terms: a.p.Terms, Leg: id.Leg, State: strategy.Closed})
	a.p.Apply(&u.Fills[0], &a.book.symbol)
	if a.p.Held.IsZero() {
		a.p.End = u.Time
	}
}

// averages has the entry price 10 at its first exit, and 11.5 at the others.
func (a *perpetualAccount) averages() {
	a.fills(0, exchange.Sell, "100", "10", "1")
	a.fills(1, exchange.Buy, "50", "9", "0.45")
	a.p.Fund(start+2*exchange.Hour, d("0.3"), &a.book.symbol)
	a.fills(3, exchange.Sell, "150", "12", "1.8")
	a.fills(4, exchange.Buy, "100", "11", "1.1")
	a.fills(5, exchange.Buy, "100", "13", "1.3")
}

// flows returns the hour and the amount of each row of an export.
func (a *account) flows(s sqlite.Selection) (flows, warnings string) {
	rows, warnings := a.export(export.Koinly, s)
	var all []string
	for _, row := range rows {
		all = append(all, fmt.Sprintf("%s:%s", row["Date"][12:13], cmp.Or(row["Received Amount"], "-"+row["Sent Amount"])))
	}
	return strings.Join(all, " "), warnings
}

func TestCashFlowsOfPerpetuals(t *testing.T) {
	const all = "0:-1 1:50 1:-0.45 2:0.3 3:-1.8 4:50 4:-1.1 5:-150 5:-1.3"
	for name, test := range map[string]struct {
		then          func(a *perpetualAccount)
		fromHour      exchange.Micros
		want, warning string
	}{
		"entries between exits": {want: all},
		"a partly filled sale that is cancelled after the next entry": {
			then: func(a *perpetualAccount) {
				sale := &a.p.Orders[1]
				sale.Type, sale.Status = exchange.Limit, exchange.Canceled
				sale.UpdateTime = a.p.Orders[2].UpdateTime + exchange.Second
			},
			want: all,
		},
		"the same after a restore without fills": {
			then: func(a *perpetualAccount) {
				a.updates = nil
				sale := &a.p.Orders[1]
				sale.Type, sale.Status = exchange.Limit, exchange.Canceled
				sale.UpdateTime = a.p.Orders[2].UpdateTime + exchange.Second
			},
			want: "0:-1 2:0.3 3:50 3:-0.45 3:-1.8 4:50 4:-1.1 5:-150 5:-1.3", warning: "some fills of XRPUSDT.P are not stored",
		},
		"entries before the period": {fromHour: 4, want: "4:50 4:-1.1 5:-150 5:-1.3"},
		"restore without fills": {
			then: func(a *perpetualAccount) { a.updates = nil },
			want: all, warning: "some fills of XRPUSDT.P are not stored",
		},
		"restore before the period": {
			then:     func(a *perpetualAccount) { a.updates = a.updates[3:] },
			fromHour: 4, want: "4:50 4:-1.1 5:-150 5:-1.3",
		},
		"deleted position": {
			then: func(a *perpetualAccount) { a.p.Orders, a.p.Payments = nil, nil },
			want: strings.Replace(all, " 2:0.3", "", 1), warning: "lacks the funding of XRPUSDT.P",
		},
		"exit without any record of its entry": {
			then: func(a *perpetualAccount) {
				a.p.Orders, a.p.Payments = nil, nil
				a.updates = a.updates[4:]
			},
			want: "5:-1.3", warning: "do not add up to whole positions",
		},
		"user reverses": {
			then: func(a *perpetualAccount) {
				a.userFills(6, exchange.Buy, "10", "10", "0")
				a.userFills(7, exchange.Sell, "30", "11", "0")
				a.userFills(8, exchange.Buy, "20", "12", "0")
			},
			fromHour: 6, want: "7:10 8:-20", warning: "take that of your own contracts",
		},
		"missing exit of the user does not change the next position": {
			then: func(a *perpetualAccount) {
				a.userFills(6, exchange.Sell, "10", "20", "0")
				a.begin(7)
				a.fills(7, exchange.Sell, "10", "10", "0")
				a.fills(8, exchange.Buy, "10", "9", "0")
			},
			fromHour: 6, want: "8:10", warning: "do not add up to whole positions",
		},
		"fee of a liquidation that only the position has": {
			then: func(a *perpetualAccount) {
				a.p.Orders[4].Forced = strategy.ByLiquidation
				a.p.Income = a.p.Income.Sub(d("16"))
			},
			fromHour: 5, want: "5:-16 5:-150 5:-1.3",
		},
		"merged funding": {
			then: func(a *perpetualAccount) {
				for range strategy.MaxPayments {
					a.p.Fund(start+3*exchange.Hour, d("0"), &a.book.symbol)
				}
			},
			want:    "0:-1 1:50 1:-0.45 3:0.3 3:-1.8 4:50 4:-1.1 5:-150 5:-1.3",
			warning: "between 2026-03-20 00:00:00 and 2026-03-20 03:00:00 UTC is one sum of 0.3",
		},
	} {
		t.Run(name, func(t *testing.T) {
			a := newPerpetualAccount(t)
			a.averages()
			if test.then != nil {
				test.then(a)
			}
			a.storeBooks()
			a.storeFills()
			got, warnings := a.flows(sqlite.Selection{From: start + test.fromHour*exchange.Hour})
			if got != test.want || !strings.Contains(warnings, test.warning) || test.warning == "" && warnings != "" {
				t.Errorf("flows %q with the warnings %q, want %q and %q", got, warnings, test.want, test.warning)
			}
		})
	}
}

// That node has bought about 240 ADA at 0.5, with a fee of 0.05 %.
func TestTaxExportHasThePerpetualOfRelease014(t *testing.T) {
	db, err := storage.OpenReadOnly(t.Context(), filepath.Join(releasedtest.Unpack(t, "b812b6f"), "okx-futures", "data", "hedgehog.db"))
	must(t, err)
	defer func() { must(t, db.Close()) }()
	rows, warnings := (&account{T: t, db: db}).export(export.Koinly, sqlite.Selection{})
	isEntryFee := func(row map[string]string) bool {
		return row["Tag"] == "futures fee" && d(row["Sent Amount"]).Round(2).Equal(d("0.06")) && row["Description"] == "PLAY MONEY: core"
	}
	if len(rows) != 1 || !slices.ContainsFunc(rows, isEntryFee) || strings.Contains(warnings, "own export") {
		t.Errorf("rows %v with the warnings %q, want the entry's fee", rows, warnings)
	}
}
