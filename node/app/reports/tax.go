package reports

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"hedgehog/data/export"
	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// Notes in rows that may not be taxable.
const (
	notePlayMoney      = "PLAY MONEY"
	noteEarlierAccount = "EARLIER ACCOUNT"
)

// noteOwnTrade marks a fill whose order Hedgehog has not placed. The user may import it from the exchange, too.
const noteOwnTrade = "OWN TRADE"

// TaxTable returns the selected fills of the current account and of former real ones in the format of a tax program, and warnings
// that the user must see. Perpetuals appear as cash flows: profits, fees and funding.
func TaxTable(ctx context.Context, db *storage.DB, s sqlite.Selection, format export.Format) (export.Table, []string, error) {
	t, err := newTaxExport(ctx, db, s)
	if err != nil {
		return export.Table{}, nil, err
	}
	warnings, err := t.check(ctx)
	if err != nil {
		return export.Table{}, nil, err
	}
	return export.TaxFills(format, func(yield func(export.TaxFill, error) bool) {
		for f, err := range t.fills(ctx, t.exports) {
			if err == nil && f.account.rules[f.Symbol] == nil {
				err = fmt.Errorf("the first fill of %s arrived during the export: try again", f.Symbol)
			}
			if err != nil {
				yield(export.TaxFill{}, err)
				return
			}
			if !yield(f.row(), nil) {
				return
			}
		}
	}), warnings, nil
}

// taxExport selects the fills of all accounts.
type taxExport struct {
	period  sqlite.Selection // without a symbol, since exchanges spell it differently
	symbol  string           // see taxSelects
	former  []*taxAccount    // those with a readable archive, oldest first
	current *taxAccount
	hasReal bool // the current account or a selected fill has real money, so play money must not be in the file
}

func newTaxExport(ctx context.Context, db *storage.DB, s sqlite.Selection) (*taxExport, error) {
	state, err := db.Replicated.RiskState(ctx)
	if err != nil {
		return nil, err
	}
	books, err := db.Replicated.BookNames(ctx) // these outlast a switch
	if err != nil {
		return nil, err
	}
	account := func(a storage.FormerAccount) *taxAccount {
		return &taxAccount{FormerAccount: a, db: db, books: books, rules: make(map[string]*exchange.Symbol), similar: make(map[string]bool)}
	}
	origin, err := db.Market.Origin(ctx)
	if err != nil {
		return nil, err
	}
	t := &taxExport{
		period: sqlite.Selection{From: s.From, To: s.To}, symbol: s.Symbol,
		current: account(storage.FormerAccount{BeganEmpty: origin.Account != 0}),
	}
	t.current.Exchange, t.current.Money = state.Account.Exchange, state.Account.Money
	t.current.TradingSince, err = db.Replicated.TradingSince(ctx)
	if err != nil {
		return nil, err
	}
	if err := t.current.readPerpetuals(ctx, t.symbol, t.period); err != nil {
		return nil, err
	}
	t.hasReal = t.current.Money == strategy.RealMoney
	former, err := db.FormerAccounts(ctx)
	if err != nil {
		return nil, err
	}
	for _, f := range former {
		if f.Archive == "" || f.Err != nil {
			continue
		}
		a := account(f)
		if err := a.readPerpetuals(ctx, t.symbol, t.period); err != nil {
			return nil, err
		}
		t.former = append(t.former, a)
		if t.hasReal || a.Money != strategy.RealMoney {
			continue
		}
		for _, err := range a.fills(ctx, t.period, t.exports) {
			if err != nil {
				return nil, err
			}
			t.hasReal = true
			break
		}
	}
	return t, nil
}

func (t *taxExport) exports(f accountFill) bool { return t.classify(f) == exported }

// fills returns the selected fills of all accounts that keep accepts, sorted by time.
func (t *taxExport) fills(ctx context.Context, keep func(accountFill) bool) iter.Seq2[accountFill, error] {
	all := t.current.fills(ctx, t.period, keep)
	for _, a := range slices.Backward(t.former) {
		all = mergeFills(a.fills(ctx, t.period, keep), all)
	}
	return all
}

// fillStatus is whether a fill is exported, or the reason for omitting it.
type fillStatus int

const (
	exported fillStatus = iota
	otherSymbol
	playMoney
	unknownMoney // archived, and possibly play money
)

func (t *taxExport) classify(f accountFill) fillStatus {
	a := f.account
	switch {
	case !taxSelects(t.symbol, f.Symbol):
		return otherSymbol
	case (a.archived() || t.hasReal) && f.note() == notePlayMoney:
		return playMoney
	case a.archived() && a.Money != strategy.RealMoney:
		return unknownMoney
	default:
		return exported
	}
}

// taxSelects reports whether a tax export for a name has a symbol. The name is empty, the symbol as any exchange spells it, or its
// base asset.
func taxSelects(name, symbol string) bool {
	return name == "" || strings.ReplaceAll(name, "-", "") == strings.ReplaceAll(symbol, "-", "") || name == baseOf(symbol)
}

// baseOf returns the base asset of a symbol, or its name if that is unknown.
func baseOf(symbol string) string {
	if base, _, ok := exchange.SplitSymbol(symbol); ok {
		return base
	}
	return symbol
}

// check returns warnings about fills that are not Hedgehog's on a real account. It also reads the symbols' rules.
func (t *taxExport) check(ctx context.Context) (warnings []string, err error) {
	var own, unknown tally
	counts, noted := make(map[fillStatus]tally), make(map[string]tally)
	count := func(f accountFill) bool {
		status := t.classify(f)
		counts[status] = counts[status].plus(f)
		if status == unknownMoney {
			f.account.omitted = f.account.omitted.plus(f)
		}
		if status == otherSymbol && baseOf(f.Symbol) == baseOf(t.symbol) {
			f.account.similar[f.Symbol] = true
		}
		return status == exported
	}
	for f, err := range t.fills(ctx, count) {
		if err != nil {
			return nil, err
		}
		note := f.note()
		noted[note] = noted[note].plus(f)
		f.account.rules[f.Symbol] = nil
		if f.isOwn() {
			own = own.plus(f)
		}
		if note == "" && f.account.Money == strategy.NoMoney {
			unknown = unknown.plus(f)
		}
	}
	warn := func(rows tally, format string, args ...any) {
		if rows != (tally{}) {
			warnings = append(warnings, fmt.Sprintf(format, append([]any{rows}, args...)...))
		}
	}
	warn(counts[playMoney], "left out %s from trading with play money")
	warn(noted[notePlayMoney], "the file has %s with play money, marked "+notePlayMoney+": do not use it for a tax return")
	warn(noted[noteEarlierAccount], "the file has %s from before the current account's first position, marked "+noteEarlierAccount+
		": if that was a demo or test account, start the export later")
	warn(own, "the file has %s from your own orders at the exchange, marked "+noteOwnTrade+
		", but lacks those in symbols that Hedgehog does not use: delete these rows if you import your own trades separately")
	warn(unknown, "the file has %s of an unknown account: check that it traded with real money")
	for _, a := range t.former {
		warn(a.omitted, "left out %s of an unknown former account %s: if it had real money, export them with --data-dir %s",
			describePeriod(a.FormerAccount), filepath.Dir(a.Archive))
		// The command turns ETH into the current account's symbol, which can have another quote asset.
		if a.Money == strategy.RealMoney && len(a.rules) == 0 && len(a.similar) > 0 {
			warnings = append(warnings, fmt.Sprintf("the former account at %s %s has fills of %s, but none of %s: "+
				"to include them, export without a symbol", a.Exchange, describePeriod(a.FormerAccount),
				abridge(slices.Sorted(maps.Keys(a.similar))), t.symbol))
		}
	}
	owned, err := t.checkOwnCoins(ctx)
	if err != nil {
		return nil, err
	}
	warnings = slices.Concat(warnings, owned, t.checkPerpetuals())
	t.former = slices.DeleteFunc(t.former, func(a *taxAccount) bool { return len(a.rules) == 0 })
	for _, a := range append(slices.Clip(t.former), t.current) {
		if err := a.readRules(ctx); err != nil {
			return nil, err
		}
	}
	return warnings, nil
}
