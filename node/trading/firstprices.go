package trading

import (
	"context"
	"maps"
	"sync/atomic"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/replicated"
	"hedgehog/strategy/risk"
)

// maxPriceWait is how long purchases wait for the prices of loss limits. The log then refuses them, and names the missing price.
const maxPriceWait = 15 * exchange.Second

// manualPriceWait is maxPriceWait for a user's purchase.
const manualPriceWait = 3 * time.Second

// firstPrices holds back a node's purchases after a start or an outage, until the log has the prices that loss limits need.
type firstPrices struct {
	deadline atomic.Int64  // of the wait; 0: the prices are known
	wanted   chan struct{} // has a value if a wait has begun
}

// request begins a wait if prices are missing.
func (f *firstPrices) request(ctx context.Context, n *Node) {
	missing, _ := n.unpricedSymbols(ctx) // without a wait, the log still checks the prices
	if len(missing) > 0 {
		f.deadline.Store(int64(n.ExchangeTime() + maxPriceWait))
		signal(f.wanted)
	}
}

func (f *firstPrices) awaited(now exchange.Micros) bool { return int64(now) < f.deadline.Load() }

// AwaitPrices lets a user's purchase wait a moment for the prices that loss limits lack after a start.
func (bs *Books) AwaitPrices(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, manualPriceWait)
	defer cancel()
	for bs.firstPrices.awaited(bs.node.ExchangeTime()) {
		if exchange.Sleep(ctx, traderPause) != nil {
			return
		}
	}
}

// unpricedSymbols returns the symbols whose prices the loss limits lack, or are about to lack.
func (n *Node) unpricedSymbols(ctx context.Context) (map[string]*risk.Symbol, error) {
	safety, err := n.DB.Replicated.RiskState(ctx)
	if err != nil || len(safety.Limits.Assets) == 0 {
		return nil, err
	}
	symbols, err := n.DB.Replicated.SymbolRisks(ctx)
	now := n.ExchangeTime()
	maps.DeleteFunc(symbols, func(_ string, s *risk.Symbol) bool {
		return !s.NeedsPrice() || now-s.Priced < risk.MaxPriceAge/2 || !safety.Limits.Assets[s.Asset].LimitsLosses()
	})
	return symbols, err
}

// reportFirstPrices reports each price that purchases wait for as soon as this node has it, until ctx ends.
func (r *Risk) reportFirstPrices(ctx context.Context) {
	first := &r.books.firstPrices
	for {
		select {
		case <-first.wanted:
		case <-ctx.Done():
			return
		}
		for first.awaited(r.node.ExchangeTime()) && exchange.Sleep(ctx, withheldPause+stagger(r.node.Member.Name())) == nil {
			missing, err := r.node.unpricedSymbols(ctx)
			if err != nil || len(missing) == 0 { // the log has the last word
				first.deadline.Store(0)
				break
			}
			prices, _ := r.tradedPrices(ctx)
			maps.DeleteFunc(prices, func(symbol string, _ decimal.Decimal) bool { return missing[symbol] == nil })
			r.report(ctx, replicated.MarksChange{Prices: prices})
		}
	}
}
