package parts

import (
	"context"
	"errors"
	"slices"
	"strings"

	"hedgehog/cluster/lease"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/metrics"
	"hedgehog/node/trading"
	"hedgehog/storage/replicated"
)

// Status returns the status of a symbol on this node, with its stored settings. It does not include what
// the books hold.
func (r *Runner) Status(stored replicated.Settings) api.SymbolStatus {
	s := api.SymbolStatus{Settings: APISettings(stored), Parts: []api.PartStatus{}, Node: r.member.State().Assignments[stored.Symbol].Node}
	if until, _, held := r.member.Guard().Until(stored.Symbol); held {
		s.LeaseMS = until.Sub(r.config.Now()).Milliseconds()
	}
	rules, _ := r.symbols.Rules(stored.Symbol) // zero if the exchange does not list the symbol
	s.MarketStatus, s.TickSize, s.StepSize = rules.Status, rules.Filters.TickSize, rules.Filters.StepSize
	s.Halted, s.HaltedSinceUS = r.symbols.Halted(stored.Symbol)
	r.mu.Lock()
	g, v := r.groups[stored.Symbol], r.views[stored.Symbol]
	r.mu.Unlock()
	if g != nil {
		s.Parts = g.status()
	}
	for _, b := range stored.Books {
		if b.Reason != "" {
			s.TradingError = b.Book + ": " + b.Reason
		}
	}
	if v == nil {
		return s
	}
	s.Log = v.log.latest()
	s.Parts = slices.DeleteFunc(s.Parts, func(p api.PartStatus) bool { // of books that are off
		_, runs := v.traders.Load(strings.TrimPrefix(p.Name, partTrade+" "))
		return isTradePart(p.Name) && !runs && p.LastError == ""
	})
	if streamer := v.streamer.Load(); streamer != nil {
		stats := streamer.Stats()
		s.StreamConnected = stats.Connections > 0
		s.LastTradeID, s.TradesPublished = stats.LastID, stats.Published
		s.TradesBackfilled, s.TradesMissing = stats.Backfilled, stats.Missing
		if latest := streamer.LastTrade(); latest != nil {
			price := latest.Price.Decimal()
			s.LastPrice = &price
		}
	}
	if v.recovering.Load() > 0 {
		s.TradingError = "trading begins about a minute after the cluster was recovered, in case the former one still trades"
	}
	for _, book := range v.books() {
		if book.Problem != "" {
			s.TradingError = book.Book + ": " + book.Problem
		}
		if book.Waiting != "" {
			s.Waiting = append(s.Waiting, book.Book+" "+book.Waiting)
		}
	}
	return s
}

// running returns the running traders, sorted by book.
func (v *view) running() []*trading.Trader {
	var all []*trading.Trader
	v.traders.Range(func(_, t any) bool {
		all = append(all, t.(*trading.Trader))
		return true
	})
	slices.SortFunc(all, func(a, b *trading.Trader) int { return strings.Compare(a.Status().Book, b.Status().Book) })
	return all
}

// books returns the status of the running traders, sorted by book.
func (v *view) books() []trading.Status {
	var all []trading.Status
	for _, t := range v.running() {
		all = append(all, t.Status())
	}
	return all
}

// Trades reports whether the status shows a trader.
func Trades(s api.SymbolStatus) bool {
	return slices.ContainsFunc(s.Parts, func(p api.PartStatus) bool { return isTradePart(p.Name) })
}

// status returns the running parts, sorted by name.
func (g *group) status() []api.PartStatus {
	g.mu.Lock()
	defer g.mu.Unlock()
	parts := make([]api.PartStatus, 0, len(g.running))
	for _, p := range g.running {
		s := api.PartStatus{Name: p.name, SinceUS: p.since, Restarts: p.restarts.Load()}
		if reason := p.lastError.Load(); reason != nil {
			s.LastError = *reason
		}
		parts = append(parts, s)
	}
	slices.SortFunc(parts, func(a, b api.PartStatus) int { return strings.Compare(a.Name, b.Name) })
	return parts
}

// Metrics returns the metrics of a symbol.
func (r *Runner) Metrics(symbol string) metrics.Symbol {
	s := metrics.Symbol{Name: symbol, Restarts: make(map[string]int64)}
	rules, _ := r.symbols.Rules(symbol)
	s.QuoteAsset = rules.QuoteAsset
	halted, _ := r.symbols.Halted(symbol)
	s.Halted = halted != ""
	r.mu.Lock()
	g, v := r.groups[symbol], r.views[symbol]
	r.mu.Unlock()
	if g == nil || v == nil {
		return s
	}
	for _, p := range g.status() {
		s.Restarts[p.Name] = p.Restarts
	}
	if streamer := v.streamer.Load(); streamer != nil {
		stats := streamer.Stats()
		s.Streamer = &stats
	}
	_, collects := s.Restarts[partCollect]
	if c := v.collector.Load(); collects && c != nil {
		stats := c.Stats()
		s.Collector = &stats
	}
	if arrivals := v.arrivals.Load(); arrivals != nil {
		if last, ok := arrivals.Last(); ok {
			s.Last = &last
		}
	}
	for _, book := range v.books() {
		s.Trading, s.LastOrderFailed = true, s.LastOrderFailed || book.Problem != ""
	}
	return s
}

// decided returns the function that a symbol's trader calls when it acts on a trade.
func (r *Runner) decided(symbol string) func(tradeID int64) {
	v := r.view(symbol)
	return func(id int64) {
		if a := v.arrivals.Load(); a != nil {
			a.ObserveDecision(id)
		}
	}
}

// meteredClient is the exchange client with metrics of placed orders.
type meteredClient struct {
	exchange.Client
	runner *Runner
}

// PlaceOrder places an order and counts its outcome.
func (m meteredClient) PlaceOrder(ctx context.Context, o exchange.OrderRequest) (exchange.OrderUpdate, error) {
	sent := m.runner.config.Now()
	update, err := m.Client.PlaceOrder(ctx, o)
	m.runner.metrics.ObserveOrder(string(o.Side), outcomeOf(err), m.runner.config.Now().Sub(sent))
	if errors.Is(err, exchange.ErrOrderRejected) && !errors.Is(err, exchange.ErrInsufficientBalance) {
		m.runner.symbols.Refresh() // the rules may have changed
	}
	if (errors.Is(err, exchange.ErrUnauthorized) || errors.Is(err, exchange.ErrRestrictedLocation)) && m.runner.config.KeyRejected != nil {
		m.runner.config.KeyRejected()
	}
	return update, err
}

// outcomeOf returns the outcome for an error of PlaceOrder.
func outcomeOf(err error) metrics.Outcome {
	var filter *exchange.FilterError
	switch {
	case err == nil:
		return metrics.Placed
	case errors.Is(err, exchange.ErrUnknownOutcome): // whatever else it wraps
		return metrics.Unknown
	case errors.Is(err, lease.ErrNoLease):
		return metrics.NoLease
	case errors.As(err, &filter):
		return metrics.Filtered
	case errors.Is(err, exchange.ErrOrderRejected), errors.Is(err, exchange.ErrDuplicateOrder),
		errors.Is(err, exchange.ErrRestrictedLocation):
		return metrics.Rejected
	case errors.Is(err, exchange.ErrRateLimited):
		return metrics.RateLimited
	case errors.Is(err, exchange.ErrUnavailable):
		return metrics.Unavailable
	default:
		return metrics.Failed
	}
}
