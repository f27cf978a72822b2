package reports

import (
	"context"
	"fmt"
	"strings"

	"hedgehog/data/export"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// Notes in rows that may not be taxable.
const (
	notePlayMoney      = "PLAY MONEY"
	noteEarlierAccount = "EARLIER ACCOUNT"
)

// noteOwnTrade marks a fill whose order Hedgehog has not placed. The user may import it from the exchange, too.
const noteOwnTrade = "OWN TRADE"

// TaxTable returns the selected fills in the format of a tax program, and warnings that the user must see.
func TaxTable(ctx context.Context, db *storage.DB, s sqlite.Selection, format export.Format) (export.Table, []string, error) {
	t, err := newTaxExport(ctx, db, s)
	if err != nil {
		return export.Table{}, nil, err
	}
	warnings, err := t.checkAccounts(ctx)
	if err != nil {
		return export.Table{}, nil, err
	}
	return export.TaxFills(format, func(yield func(export.TaxFill, error) bool) {
		for f, err := range db.Market.SelectOrderFills(ctx, s) {
			if err == nil && t.leavesOut(&f) {
				continue
			}
			if err == nil && t.rules[f.Symbol] == nil {
				err = fmt.Errorf("the first fill of %s arrived during the export: try again", f.Symbol)
			}
			if err != nil {
				yield(export.TaxFill{}, err)
				return
			}
			if !yield(t.row(&f), nil) {
				return
			}
		}
	}), warnings, nil
}

// taxExport attributes fills to strategies and accounts. Stored fills outlast a change of the account, such as the usual
// one from paper trading to real money.
type taxExport struct {
	db        *storage.DB
	selection sqlite.Selection
	account   replicated.Account
	since     exchange.Micros             // start of trading with the account; 0: not yet
	books     map[string][]string         // by symbol
	rules     map[string]*exchange.Symbol // set by checkAccounts
}

func newTaxExport(ctx context.Context, db *storage.DB, s sqlite.Selection) (*taxExport, error) {
	state, err := db.Replicated.RiskState(ctx)
	if err != nil {
		return nil, err
	}
	if state.Account.Money == strategy.Simulated { // its name can be just "url"
		state.Account.Exchange = "simulated"
	}
	t := &taxExport{db: db, selection: s, account: state.Account, rules: make(map[string]*exchange.Symbol)}
	if t.since, err = db.Replicated.TradingSince(ctx); err != nil {
		return nil, err
	}
	t.books, err = db.Replicated.BookNames(ctx)
	return t, err
}

func (t *taxExport) row(f *market.OrderFill) export.TaxFill {
	rules, note := t.rules[f.Symbol], t.note(f)
	if trader.IsOutside(f.ClientID) {
		note = strings.TrimPrefix(note+": "+noteOwnTrade, ": ")
	}
	return export.TaxFill{
		Fill: f.Fill, BaseAsset: rules.BaseAsset, QuoteAsset: rules.QuoteAsset, Exchange: t.account.Exchange,
		Strategy: t.book(f), Note: note,
	}
}

// book returns the name of the book that placed a fill's order, or "".
func (t *taxExport) book(f *market.OrderFill) string {
	id, err := trader.ParseOrderID(f.ClientID)
	cluster, _, _ := strings.Cut(id.Prefix, "-")
	for _, book := range t.books[f.Symbol] {
		if err == nil && trader.SameBook(id.Prefix, trader.Prefix(cluster, 0, f.Symbol, book)) || trader.IsB596399(f.ClientID, book) {
			return book
		}
	}
	return ""
}

// clockTolerance allows for the error in a trader's estimate of the exchange's time.
const clockTolerance = 5 * exchange.Second

func (t *taxExport) note(f *market.OrderFill) string {
	switch {
	case isPaper(f):
		return notePlayMoney
	case (t.since == 0 || f.Time < t.since-clockTolerance) && t.book(f) != "":
		return noteEarlierAccount
	case t.account.Money == strategy.RealMoney || t.account.Money == strategy.NoMoney:
		return ""
	default:
		return notePlayMoney
	}
}

func (t *taxExport) leavesOut(f *market.OrderFill) bool {
	return exchange.IsPerpetual(f.Symbol) || t.account.Money == strategy.RealMoney && isPaper(f)
}

// isPaper reports whether a node filled the order itself. The id of such an order is its time in microseconds; those of
// Binance are far smaller, and those of OKX far larger.
func isPaper(f *market.OrderFill) bool {
	age := f.Time - exchange.Micros(f.OrderID)
	return age > -24*exchange.Hour && age < 5*365*24*exchange.Hour
}

// checkAccounts returns warnings about fills that are not Hedgehog's on the current, real account. It also reads the symbols' rules.
func (t *taxExport) checkAccounts(ctx context.Context) (warnings []string, err error) {
	leftOut, contracts, own, noted := 0, 0, 0, make(map[string]int)
	for f, err := range t.db.Market.SelectOrderFills(ctx, t.selection) {
		switch {
		case err != nil:
			return nil, err
		case exchange.IsPerpetual(f.Symbol):
			contracts++
		case t.leavesOut(&f):
			leftOut++
		default:
			noted[t.note(&f)]++
			t.rules[f.Symbol] = nil
			if trader.IsOutside(f.ClientID) {
				own++
			}
		}
	}
	for symbol := range t.rules {
		rules, ok, err := t.db.Market.Rules(ctx, symbol)
		if err != nil {
			return nil, err
		}
		if !ok {
			return nil, fmt.Errorf("this node does not know the assets of %s: export from a node that ran while the symbol was listed", symbol)
		}
		t.rules[symbol] = &rules
	}
	warn := func(fills int, format string) {
		if fills > 0 {
			warnings = append(warnings, fmt.Sprintf(format, human.Count(fills, "fill")))
		}
	}
	warn(contracts, "left out %s in perpetuals, which exchange no coins: for their profit, use 'hedgehog data export equity'")
	warn(leftOut, "left out %s from earlier trading with play money")
	warn(noted[notePlayMoney], "the file has %s with play money, marked "+notePlayMoney+": do not use it for a tax return")
	warn(noted[noteEarlierAccount], "the file has %s from before the current account's first position, marked "+noteEarlierAccount+
		": if that was a demo or test account, start the export later")
	warn(own, "the file has %s from your own orders at the exchange, marked "+noteOwnTrade+
		", but lacks those in symbols that Hedgehog does not use: delete these rows if you import your own trades separately")
	if t.account.Money == strategy.NoMoney {
		warn(noted[""], "the file has %s of an unknown account: check that it traded with real money")
	}
	return warnings, nil
}
