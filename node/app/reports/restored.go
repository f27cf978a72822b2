package reports

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"hedgehog/data/export"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/storage"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// CheckRestored returns the periods that an export of fills or orders lacks because of a restore. Call it before the rows are fetched
// from other nodes: a period that ends meanwhile may not be among them.
func CheckRestored(ctx context.Context, db *storage.DB, q api.ExportQuery) (gaps []api.Gap, _ error) {
	if q.Kind != "fills" && q.Kind != "orders" {
		return nil, nil
	}
	missing, err := db.Replicated.MissingOrders(ctx)
	if err != nil || missing.Restored == 0 {
		return nil, err
	}
	state, err := db.Replicated.RiskState(ctx)
	if err != nil {
		return nil, err
	}
	add := func(symbol string, from, to exchange.Micros, reason string) {
		inPeriod := to >= q.FromUS && (q.ToUS == 0 || from < q.ToUS)
		if inPeriod && (symbol == "" || selects(q, symbol)) {
			g := api.Gap{Kind: "orders", Symbol: symbol, FromUS: from, ToUS: to, Uncertain: true, AfterRestore: true, Reason: reason}
			g.Text = g.String()
			gaps = append(gaps, g)
		}
	}
	const advice = ", so take them from the exchange's own export"
	withFormer := export.Format(q.Format).IsTax()
	for _, g := range missing.Gaps {
		switch isCurrent := g.Account == state.Account.Switch.Time; {
		case isCurrent && !g.Final:
			add(g.Symbol, g.From, g.To, "the restored cluster is still fetching them from the exchange, so export again later")
		case isCurrent:
			add(g.Symbol, g.From, g.To, "the backup lacked them, and the exchange no longer lists them"+advice)
		case g.RealMoney && withFormer && !db.IsArchive():
			add(g.Symbol, g.From, g.To, "the backup lacked them, and they are of a former account"+advice)
		}
	}
	if !withFormer {
		return gaps, nil
	}
	unfunded, err := lostFunding(ctx, db, q, missing.Restored)
	if err != nil {
		return nil, err
	}
	gaps = append(gaps, unfunded...)
	former, err := db.FormerAccounts(ctx)
	for _, a := range former {
		hasTraded := a.Money == strategy.RealMoney && a.TradingSince != 0
		if hasTraded && a.Archive == "" && a.End <= missing.Restored {
			add("", a.TradingSince, a.End, "since the restore, this node has no archive of the former account at "+a.Exchange)
		}
	}
	return gaps, err
}

// lostFunding returns a gap for each perpetual of a tax export that a strategy has traded before a restore, if that has not brought
// the position back. Only positions store their funding.
func lostFunding(ctx context.Context, db *storage.DB, q api.ExportQuery, restored exchange.Micros) (gaps []api.Gap, _ error) {
	t, err := newTaxExport(ctx, db, sqlite.Selection{Symbol: q.Symbol, From: q.FromUS, To: q.ToUS})
	if err != nil {
		return nil, err
	}
	first := make(map[string]exchange.Micros)
	for _, f := range t.current.flows {
		if !f.Quantity.IsZero() && f.Time <= restored && f.flow.lacksPosition() && t.exports(f) {
			first[f.Symbol] = min(cmp.Or(first[f.Symbol], f.Time), f.Time)
		}
	}
	for _, symbol := range slices.Sorted(maps.Keys(first)) {
		g := api.Gap{Kind: "funding", Symbol: symbol, FromUS: first[symbol], ToUS: restored, Uncertain: true, AfterRestore: true,
			Reason: "the backup lacked its strategy, so take it from the exchange's own export"}
		g.Text = g.String()
		gaps = append(gaps, g)
	}
	return gaps, nil
}
