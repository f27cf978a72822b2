package copies

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"

	"golang.org/x/time/rate"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
)

// maxSpans is the maximum number of spans in a tradeHolding. A node with more offers the newest ones.
const maxSpans = 5000

// trades is the kind of the collected trades. tradeplan.go decides what to fetch, this file copies it from other nodes, and
// refetch.go asks the exchange.
type trades struct {
	*Copier
	history exchange.TradeHistory
	limiter *rate.Limiter // for requests to the exchange

	mu          sync.Mutex
	seen        map[string]map[string]lastSeen // by symbol and node
	unavailable map[string]unavailableTrades   // by symbol
}

func newTrades(c *Copier, history exchange.TradeHistory) *trades {
	return &trades{
		Copier: c, history: history, limiter: rate.NewLimiter(rate.Every(refetchEvery), refetchBurst),
		seen: make(map[string]map[string]lastSeen), unavailable: make(map[string]unavailableTrades),
	}
}

// tradeHolding describes a node's collected trades of a symbol.
type tradeHolding struct {
	// End and Restarts are those of the node's replicated.Collection, read before Spans.
	End      int64              `json:"end,omitempty"`
	Restarts int64              `json:"restarts,omitempty"`
	Spans    []market.TradeSpan `json:"spans,omitempty"`  // split at the times of the Want
	Pruned   int64              `json:"pruned,omitempty"` // the id below which the node has pruned
	// Declined are further ids of which it takes no background copies: its imports, or all if its disk is nearly full.
	Declined  exchange.IDSet `json:"declined,omitempty"`
	Importing bool           `json:"importing,omitempty"` // see Config.Importing

	// These are known only of this node.
	record replicated.Collection
	stored exchange.IDSet // with imports
}

func (h tradeHolding) validate() error {
	if min(h.End, h.Restarts, h.Pruned) < 0 || max(len(h.Spans), len(h.Declined)) > maxSpans {
		return fmt.Errorf("a negative number, or more than %d ranges", maxSpans)
	}
	var end int64
	for _, p := range h.Spans {
		if p.First < end || p.End <= p.First || min(p.From, p.To) <= 0 {
			return fmt.Errorf("invalid range of trades %+v", p)
		}
		end = p.End
	}
	return nil
}

func (t *trades) symbols(ctx context.Context) ([]string, error) {
	return t.db.Replicated.CollectedSymbols(ctx)
}

func (t *trades) holding(ctx context.Context, w Want) (h tradeHolding, err error) {
	if w.Background { // the rounds of all nodes coincide, and each query would end the transaction that copies share
		ctx = sqlite.OnlyCommitted(ctx)
	}
	if h.record, err = t.db.Collection(ctx, w.Symbol); err != nil || h.record.End == 0 {
		return h, err
	}
	importing := t.config.Importing()
	inventory, err := t.db.Market.Inventory(ctx, w.Symbol, w.From, w.To)
	if err != nil {
		return h, err
	}
	h.End, h.Restarts, h.Importing = h.record.End, h.record.Restarts, importing || t.config.Importing()
	h.Spans, h.stored = inventory.Collected[max(0, len(inventory.Collected)-maxSpans):], inventory.Stored
	if h.Declined = inventory.Imported.Without(h.record.Skipped); t.config.Room() <= 0 {
		h.Declined = exchange.IDs(0, math.MaxInt64)
	}
	h.Pruned, err = t.db.Market.PrunedBefore(ctx, w.Symbol, market.KindTrades, 0)
	return h, err
}

func (t *trades) coverage(_ context.Context, s *survey[tradeHolding]) ([]api.Coverage, error) {
	return t.plan(s).coverage(), nil
}

// plan combines a survey with the earlier ones of its symbol.
func (t *trades) plan(s *survey[tradeHolding]) *tradePlan {
	p := newTradePlan(s, t.cluster.Name(), t.config.Copies, t.cluster.State())
	if p.record.End > 0 {
		t.mu.Lock()
		defer t.mu.Unlock()
		p.remember(t.seen[s.Symbol])
		t.seen[s.Symbol] = p.seen
	}
	return p
}

// tradeFetch is the state of one fetch of a symbol.
type tradeFetch struct {
	*trades
	plan    *tradePlan
	missing exchange.IDSet
	horizon exchange.Micros // earlier trades are not copied, since this node would delete them
}

// sourceError is the failure of one source of history. It causes a gap, and its text is the reason.
type sourceError string

func (e sourceError) Error() string { return string(e) }

func (t *trades) fetch(ctx context.Context, s *survey[tradeHolding]) ([]api.Gap, error) {
	p := t.plan(s)
	f := &tradeFetch{trades: t, plan: p, missing: p.wanted().Without(s.mine.stored)}
	if s.Background && t.config.KeepTrades > 0 {
		f.horizon = max(0, min(p.latest(), exchange.MicrosOf(t.config.Now()))-exchange.Micros(t.config.KeepTrades.Microseconds()))
	}
	copying, cancel := s.copying(ctx)
	defer cancel()
	failures := make(map[string]string) // by node; "" is the exchange
	note := func(source string, err error) error {
		if failure, ok := errors.AsType[sourceError](err); ok {
			failures[source], err = failure.Error(), nil
		}
		return err
	}
	for _, node := range slices.Sorted(maps.Keys(s.peers)) {
		if err := note(node, f.copyFrom(ctx, copying, node)); err != nil {
			return nil, err
		}
	}
	if err := note("", f.refetch(ctx, copying, p.refetchable(f.missing, failures))); err != nil {
		return nil, err
	}
	return p.gaps(f.missing, failures), nil
}

// copyFrom copies the missing trades that a node has, in ascending order. copying is the context for requests.
func (f *tradeFetch) copyFrom(ctx, copying context.Context, node string) error {
	p := f.plan
	for _, ids := range f.missing.Intersect(p.offered(node)) {
		q := blocksQuery{Symbol: p.Symbol, IDs: ids, Restarts: p.record.Restarts, Since: f.horizon}
		for q.IDs.First < q.IDs.End {
			if err := f.checkRoom(); err != nil {
				return err
			}
			var a blocksAnswer
			var data member.Bytes
			err := f.Copier.read(copying, node, Trades, q, &data)
			if err == nil {
				a, err = decodeBlocks(data, q)
			}
			if err != nil && copying.Err() != nil {
				return sourceError(fmt.Sprintf("they have not been copied from node %s yet", node))
			} else if err != nil {
				return sourceError(fmt.Sprintf("copying from node %s failed: %v", node, err))
			}
			if err := f.expire(ctx, a.expired); err != nil {
				return err
			}
			if len(a.blocks) == 0 {
				break
			}
			if err := f.store(ctx, "node "+node, a.blocks); err != nil {
				return err
			}
			q.IDs.First, q.Since = a.blocks[len(a.blocks)-1].End, 0
		}
	}
	return nil
}

func (f *tradeFetch) checkRoom() error {
	if f.config.Room() <= 0 {
		return sourceError(fmt.Sprintf("the disk of node %s is nearly full", f.cluster.Name()))
	}
	return nil
}

// expire gives up the trades below an id, which are older than the horizon. Other nodes then take the copies.
func (f *tradeFetch) expire(ctx context.Context, end int64) error {
	if end <= 0 {
		return nil
	}
	f.missing = f.missing.Without(exchange.IDs(0, end))
	return f.db.Market.MarkPruned(ctx, f.plan.Symbol, market.KindTrades, 0, end)
}

func (f *tradeFetch) store(ctx context.Context, source string, blocks []market.TradeBlock) error {
	n, err := f.db.Market.PutTradeBlocks(ctx, f.plan.Symbol, f.plan.record.Restarts, blocks)
	if errors.Is(err, sqlite.ErrInvalid) || errors.Is(err, market.ErrIDsRestarted) {
		return sourceError(fmt.Sprintf("the trades from %s were rejected: %v", source, err))
	} else if err != nil {
		return err
	}
	for _, b := range blocks {
		f.missing = f.missing.Without(exchange.IDSet{b.IDRun})
	}
	if f.plan.Copied != nil {
		f.plan.Copied(n)
	}
	return nil
}
