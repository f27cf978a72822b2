package copies

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/storage/market"
)

const (
	// bulkOrders with their fills are about a megabyte.
	bulkOrders = 2000
	// ordersPerWrite keeps transactions short, since the steps of traders wait for the same database.
	ordersPerWrite = 100
)

// orders is the kind of the account's orders with their fills. Every node gets all of them. Traders do not see the copies:
// they act on what the exchange says.
type orders struct {
	*comparer
	listed map[string]exchange.Micros // see OrdersListed; guarded by mu
}

func newOrders(c *Copier) orders {
	return orders{newComparer(c, Orders, bulkOrders), make(map[string]exchange.Micros)}
}

type heldOrders struct {
	market.Digest
	Listed exchange.Micros `json:"listed,omitempty"` // the node's OrdersListed
}

// OrdersListed returns the time up to which some node has read the exchange's list of a symbol's orders, and this node has
// these orders; 0 if that is unknown. At a slow exchange, a new owner reads the list only from there on.
func (c *Copier) OrdersListed(symbol string) exchange.Micros {
	c.orders.mu.Lock()
	defer c.orders.mu.Unlock()
	return c.orders.listed[symbol]
}

// RaiseOrdersListed raises the result of OrdersListed.
func (c *Copier) RaiseOrdersListed(symbol string, until exchange.Micros) {
	c.orders.mu.Lock()
	defer c.orders.mu.Unlock()
	c.orders.listed[symbol] = max(c.orders.listed[symbol], until)
}

// symbols adds those that only a lost strategy has traded before a restore.
func (k orders) symbols(ctx context.Context) ([]string, error) {
	assigned, err := k.comparer.symbols(ctx)
	if err != nil {
		return nil, err
	}
	missing, err := k.c.db.Replicated.MissingOrders(ctx)
	return slices.Compact(slices.Sorted(slices.Values(append(assigned, missing.Symbols...)))), err
}

// ordersOf returns the period of the wanted orders. It has no start, since an order of any age can have a wanted fill.
func ordersOf(w Want) period {
	w.From = 0
	return periodOf(w, 0)
}

func (k orders) holding(ctx context.Context, w Want) (h heldOrders, err error) {
	if k.alone() {
		return h, nil
	}
	h.Listed = k.c.OrdersListed(w.Symbol) // before the digest, which it must not overtake
	h.Digest, err = k.digest(ctx, ordersOf(w))
	return h, err
}

func (k orders) fetch(ctx context.Context, s *survey[heldOrders]) ([]api.Gap, error) {
	gaps, err := copyFromPeers(ctx, k.comparer, s, func(ctx context.Context, node string) ([]api.Gap, error) {
		t, held := &transfer{comparer: k.comparer, node: node}, s.peers[node]
		t.merge = func(ctx context.Context, _ period, a rowsAnswer) (int64, error) {
			if err := market.ValidateOrders(s.Symbol, a.Orders); err != nil {
				return 0, t.invalid(err)
			}
			return k.store(ctx, s.Want, a.Orders)
		}
		gaps, err := t.run(ctx, ordersOf(s.Want), held.Digest)
		if err == nil && len(gaps) == 0 && s.To == 0 && held.Listed < k.now()+exchange.Day { // the exchange's clock can be ahead
			k.c.RaiseOrdersListed(s.Symbol, held.Listed)
		}
		return gaps, err
	})
	if err != nil || s.Background || s.PeersOnly { // the symbol's owner reads the latest orders at the exchange
		return gaps, err
	}
	gaps = append(gaps, k.followOpen(ctx, s)...)
	more, err := k.fetchFills(ctx, s)
	return append(gaps, more...), err
}

func (k orders) store(ctx context.Context, w Want, updates []*exchange.OrderUpdate) (rows int64, err error) {
	for part := range slices.Chunk(updates, ordersPerWrite) {
		written, err := k.c.db.Market.Write(ctx, market.Batch{Orders: part})
		if err != nil {
			return rows, err
		}
		rows += written.Orders + written.Fills
	}
	if w.Copied != nil {
		w.Copied(rows)
	}
	return rows, nil
}

// followOpen calls Config.FollowOpen, and returns a gap if that fails.
func (k orders) followOpen(ctx context.Context, s *survey[heldOrders]) []api.Gap {
	if k.c.config.FollowOpen == nil {
		return nil
	}
	asking, cancel := s.copying(ctx)
	defer cancel()
	if err := k.c.config.FollowOpen(asking, s.Symbol); err != nil {
		reason := fmt.Sprintf("the exchange did not say what has become of open orders: %v", err)
		return []api.Gap{{Kind: Orders, Symbol: s.Symbol, FromUS: s.From, ToUS: s.To, Uncertain: true, AfterRestore: true, Reason: reason}}
	}
	return nil
}

// fetchFills asks the exchange for the fills that no node has stored, and returns a gap for the rest.
func (k orders) fetchFills(ctx context.Context, s *survey[heldOrders]) ([]api.Gap, error) {
	p := periodOf(s.Want, 0)
	incomplete, err := k.c.db.Market.IncompleteOrders(ctx, s.Symbol, p.From, p.To)
	if err != nil || len(incomplete) == 0 {
		return nil, err
	}
	asking, cancel := s.copying(ctx)
	defer cancel()
	reason := "no node has all fills, and neither has the exchange"
	for _, o := range slices.Backward(incomplete) {
		fills, err := k.c.config.Fills(asking, s.Symbol, o.ID)
		if err != nil && !errors.Is(err, exchange.ErrUnknownOrder) {
			reason = fmt.Sprintf("no node has all fills, and the exchange did not send them: %v", err)
			break
		}
		// After a reset of the exchange, the id may belong to a later order.
		fills = slices.DeleteFunc(fills, func(f exchange.Fill) bool { return f.Time > o.UpdateTime+exchange.Minute })
		if _, err := k.store(ctx, s.Want, []*exchange.OrderUpdate{{Order: o, Fills: fills}}); err != nil {
			return nil, err
		}
	}
	if incomplete, err = k.c.db.Market.IncompleteOrders(ctx, s.Symbol, p.From, p.To); err != nil || len(incomplete) == 0 {
		return nil, err
	}
	gap := api.Gap{Kind: Orders, Symbol: s.Symbol, FromUS: incomplete[0].Time, Reason: reason}
	for _, o := range incomplete {
		gap.ToUS = max(gap.ToUS, o.UpdateTime)
	}
	return []api.Gap{gap}, nil
}

func (k orders) coverage(ctx context.Context, s *survey[heldOrders]) ([]api.Coverage, error) {
	mine, err := k.digest(ctx, ordersOf(s.Want))
	digests := map[string]market.Digest{k.c.cluster.Name(): mine}
	for node, held := range s.peers {
		digests[node] = held.Digest
	}
	return k.cover(market.RowSet{Symbol: s.Symbol}, digests), err
}
