package reports

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"strings"

	"hedgehog/data/export"
	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// taxAccount attributes the fills of one database to strategies and accounts. Up to release 0.11, stored fills outlasted a change of
// the account, such as the usual one from paper trading to real money.
type taxAccount struct {
	storage.FormerAccount                             // without an archive, it is the current account
	db                    *storage.DB                 // the node's own
	books                 map[string][]string         // by symbol
	rules                 map[string]*exchange.Symbol // of the symbols in the file
	similar               map[string]bool             // unselected symbols with fills in the selected base asset
	omitted               tally                       // rows with the status unknownMoney
	flows                 []accountFill               // of the selected perpetuals, sorted by time
	fundingSums           []accountFill               // payments that include earlier ones of the period, and can be after it
}

func (a *taxAccount) archived() bool { return a.Archive != "" }

// read calls f with the database that has the account's fills.
func (a *taxAccount) read(ctx context.Context, f func(*storage.DB) error) error {
	if a.archived() {
		return a.Read(ctx, f)
	}
	return f(a.db)
}

// fills returns the selected fills and cash flows that keep accepts, sorted by time.
func (a *taxAccount) fills(ctx context.Context, s sqlite.Selection, keep func(accountFill) bool) iter.Seq2[accountFill, error] {
	flows := func(yield func(accountFill, error) bool) {
		for _, f := range a.flows {
			if keep(f) && !yield(f, nil) {
				return
			}
		}
	}
	return mergeFills(flows, a.spotFills(ctx, s, keep))
}

func (a *taxAccount) spotFills(ctx context.Context, s sqlite.Selection, keep func(accountFill) bool) iter.Seq2[accountFill, error] {
	return func(yield func(accountFill, error) bool) {
		stopped := false
		err := a.read(ctx, func(db *storage.DB) error {
			for stored, err := range db.Market.SelectOrderFills(ctx, s) {
				if err != nil {
					return err
				}
				if exchange.IsPerpetual(stored.Symbol) {
					continue
				}
				f := accountFill{OrderFill: &stored, account: a}
				if stopped = keep(f) && !yield(f, nil); stopped {
					break
				}
			}
			return nil
		})
		if err != nil && !stopped {
			yield(accountFill{}, err)
		}
	}
}

// readRules fills in the values of a.rules.
func (a *taxAccount) readRules(ctx context.Context) error {
	return a.read(ctx, func(db *storage.DB) error {
		for symbol := range a.rules {
			rules, ok, err := db.Market.Rules(ctx, symbol)
			if err != nil {
				return err
			}
			if !ok && exchange.IsPerpetual(symbol) { // a restored position can be of a delisted one
				rules.BaseAsset, rules.QuoteAsset, ok = exchange.SplitSymbol(symbol)
			}
			if !ok {
				return fmt.Errorf("this node does not know the assets of %s: export from a node that ran while the symbol was listed", symbol)
			}
			a.rules[symbol] = &rules
		}
		return nil
	})
}

// accountFill is a fill with the account whose database has it.
type accountFill struct {
	*market.OrderFill
	account *taxAccount
	flow    *cashFlow // nil for spot
}

// isOwn reports whether the user has placed the fill's order.
func (f accountFill) isOwn() bool {
	if f.flow != nil {
		return f.flow.own
	}
	return trader.IsOutside(f.ClientID)
}

// compare gives the order of market.DB.SelectOrderFills.
func (f accountFill) compare(g accountFill) int {
	return cmp.Or(cmp.Compare(f.Time, g.Time), strings.Compare(f.Symbol, g.Symbol),
		cmp.Compare(f.TradeID, g.TradeID), cmp.Compare(f.OrderID, g.OrderID))
}

func (f accountFill) row() export.TaxFill {
	rules, note, name := f.account.rules[f.Symbol], f.note(), f.account.Exchange
	if f.isOwn() {
		note = strings.TrimPrefix(note+": "+noteOwnTrade, ": ")
	}
	if f.account.Money == strategy.Simulated { // its name can be just "url"
		name = "simulated"
	}
	row := export.TaxFill{
		Fill: f.Fill, BaseAsset: rules.BaseAsset, QuoteAsset: rules.QuoteAsset, Exchange: name, Strategy: f.book(), Note: note,
	}
	if f.flow != nil {
		row.Profit, row.Funding = f.flow.profit, f.flow.funding
	}
	return row
}

// book returns the name of the book that placed the fill's order, or "".
func (f accountFill) book() string {
	if f.flow != nil && f.flow.position != nil {
		return f.flow.position.Book
	}
	id, err := trader.ParseOrderID(f.ClientID)
	cluster, _, _ := strings.Cut(id.Prefix, "-")
	for _, book := range f.account.books[f.Symbol] {
		if err == nil && trader.SameBook(id.Prefix, trader.Prefix(cluster, 0, f.Symbol, book)) || trader.IsB596399(f.ClientID, book) {
			return book
		}
	}
	return ""
}

// clockTolerance allows for the error in a trader's estimate of the exchange's time.
const clockTolerance = 5 * exchange.Second

func (f accountFill) note() string {
	switch a := f.account; {
	case f.isPaper():
		return notePlayMoney
	case !a.BeganEmpty && (a.TradingSince == 0 || f.Time < a.TradingSince-clockTolerance) && f.book() != "":
		return noteEarlierAccount
	case a.Money == strategy.RealMoney || a.Money == strategy.NoMoney:
		return ""
	default:
		return notePlayMoney
	}
}

// isPaper reports whether a node filled the order itself. The id of such an order is its time in microseconds; those of
// Binance are far smaller, and those of OKX far larger.
func (f accountFill) isPaper() bool {
	age := f.Time - exchange.Micros(f.OrderID)
	return age > -24*exchange.Hour && age < 5*365*24*exchange.Hour
}

// mergeFills merges two sorted sequences. Of a fill that both have, it keeps the first: after a return to an account, the node can
// read archived fills from the exchange again.
func mergeFills(first, second iter.Seq2[accountFill, error]) iter.Seq2[accountFill, error] {
	return func(yield func(accountFill, error) bool) {
		next, stop := iter.Pull2(first)
		defer stop()
		head, failure, more := next()
		for f, err := range second {
			repeated := false
			for ; err == nil && more && (failure != nil || head.compare(f) <= 0); head, failure, more = next() {
				if !yield(head, failure) || failure != nil {
					return
				}
				repeated = head.compare(f) == 0
			}
			if !repeated && !yield(f, err) || err != nil {
				return
			}
		}
		for more && yield(head, failure) {
			head, failure, more = next()
		}
	}
}
