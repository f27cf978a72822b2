package marketdata

import (
	"context"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/app/service"
	"hedgehog/node/history/copies"
)

// List is a page of the cluster's history. Unlike exports, lists merge the answers of all nodes, so they also show what
// is never copied: the imports of other nodes.
type List[T any] struct {
	Rows   []T
	Silent []string  // living nodes that did not answer
	Gaps   []api.Gap // what the page may lack
}

// Trades returns the newest trades of the cluster, oldest first. It fetches only those of the page.
func (mk *Market) Trades(ctx context.Context, query api.RowsQuery) (l List[exchange.TradeEvent], err error) {
	if !exchange.ValidSymbolName(query.Symbol) {
		return l, CheckSymbol(ctx, mk.symbols, query.Symbol)
	}
	want := copies.Want{Kind: copies.Trades, Symbol: query.Symbol, Last: query.Skip + query.Limit, Wait: service.QueryTimeout}
	if query.UntilUS != 0 {
		want.To = query.UntilUS + 1
	}
	var fetching errgroup.Group // beside the query, so that a hanging node delays the list only once
	fetching.Go(func() (err error) {
		l.Gaps, err = mk.history.copier.Fetch(ctx, want)
		return err
	})
	answers, silent := service.QueryPeers[[]exchange.TradeEvent](ctx, mk.member, mk.log, service.QueryTimeout, "/api/v1/trades", query)
	if err := fetching.Wait(); err != nil {
		return l, err
	}
	mine, err := mk.LocalTrades(ctx, query)
	if err != nil {
		return l, err
	}
	trades := mergeRows(slices.Insert(answers, 0, mine), func(t exchange.TradeEvent) int64 { return t.ID })
	unheard := mk.unheard(silent)
	l.Gaps = slices.DeleteFunc(l.Gaps, func(g api.Gap) bool { return filled(g, trades, want.Last, unheard) })
	timeOf := func(t exchange.TradeEvent) exchange.Micros { return t.TradeTime }
	l.Rows = service.OldestFirst(trades, query.Page, query.Limit, timeOf)
	l.Silent = silent
	return l, mk.checkFound(ctx, query.Symbol, len(trades))
}

// filled reports whether the answers of other nodes make up for a gap, as far as it concerns the last trades.
func filled(g api.Gap, trades []exchange.TradeEvent, last int, unheard []string) bool {
	answered := len(g.Nodes) > 0 && !slices.ContainsFunc(g.Nodes, func(node string) bool { return slices.Contains(unheard, node) })
	if g.LastID == 0 || g.Uncertain && answered {
		return answered
	}
	if len(trades) >= last {
		g.FirstID = max(g.FirstID, trades[len(trades)-last].ID)
	}
	lacking := g.LastID - g.FirstID + 1
	for _, t := range trades {
		if g.FirstID <= t.ID && t.ID <= g.LastID {
			lacking--
		}
	}
	return lacking <= 0
}

// unheard returns the members whose rows a query lacks: the silent ones, and those that are down.
func (mk *Market) unheard(silent []string) (nodes []string) {
	heard := map[string]bool{mk.member.Name(): true}
	for _, p := range mk.member.Peers() {
		heard[p.Name] = !slices.Contains(silent, p.Name)
	}
	for name := range mk.member.State().Members {
		if !heard[name] {
			nodes = append(nodes, name)
		}
	}
	slices.Sort(nodes)
	return nodes
}

// listOf returns a page of at most limit rows. If members are unheard, its period becomes the gap g, of which the caller
// sets the kind, the symbol and the end.
func listOf[T any](mk *Market, rows []T, limit int, timeOf func(T) exchange.Micros, silent []string, g api.Gap) List[T] {
	l := List[T]{Rows: rows, Silent: silent}
	if g.Nodes = mk.unheard(silent); len(g.Nodes) == 0 {
		return l
	}
	if len(rows) == limit {
		g.FromUS = min(timeOf(rows[0]), timeOf(rows[limit-1]))
	}
	var reasons []string
	for _, node := range g.Nodes {
		reasons = append(reasons, copies.NoAnswer(node))
	}
	g.Uncertain, g.Reason = true, strings.Join(reasons, "; ")
	l.Gaps = []api.Gap{g}
	return l
}
