package parts

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"hedgehog/data/collector"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Every node stores the updates of all orders while its stream is connected. So what a node has missed, the others mostly have, and
// their answers use nothing of the exchange's limits, which all nodes share.

// MissedOrdersPath is the path at which other nodes call Runner.MissedOrders.
const MissedOrdersPath = "/orders/missed"

const (
	// sharedOrders is the number of a symbol's latest orders that nodes get from each other.
	sharedOrders = 1000
	// fetchTimeout is how long a node waits for them.
	fetchTimeout = 3 * time.Second
	// fetchDelay is how long after an interruption a node asks for those of all symbols. A node that has just started does not
	// know its cluster. And if the others were interrupted too, the owners have asked the exchange by then.
	fetchDelay = databaseLag + 10*time.Second
)

// OrdersRequest says what a node has stored of a symbol's orders, by their ids.
type OrdersRequest struct {
	Symbol   string  `json:"symbol"`
	Complete []int64 `json:"complete"` // those of its latest orders that have ended, with all their fills
	Open     []int64 `json:"open"`     // of any age
}

// OrdersAnswer has the orders that the node may lack, with their fills.
type OrdersAnswer struct {
	Orders []*exchange.OrderUpdate `json:"orders"`
	// ListedUntil is a time before which none of the latest orders is missing then; 0: not known.
	ListedUntil exchange.Micros `json:"listed_until"`
}

// listedOrders has, by symbol, the time before which the store has the latest orders of the exchange's list, in some state. Order
// updates do not raise it, since a node cannot know that it has missed none. The zero value is empty.
type listedOrders struct {
	mu    sync.Mutex
	until map[string]exchange.Micros
}

func (l *listedOrders) get(symbol string) exchange.Micros {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.until[symbol]
}

func (l *listedOrders) raise(symbol string, until exchange.Micros) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.until == nil {
		l.until = make(map[string]exchange.Micros)
	}
	l.until[symbol] = max(l.until[symbol], until)
}

// MissedOrders answers another node: with this node's latest orders that the other has not complete, and the older ones
// that are open there.
func (r *Runner) MissedOrders(ctx context.Context, q OrdersRequest) (OrdersAnswer, error) {
	if !exchange.ValidSymbolName(q.Symbol) || max(len(q.Complete), len(q.Open)) > sharedOrders {
		return OrdersAnswer{}, fmt.Errorf("orders of %.60q with %d and %d ids: want a symbol, and at most %d of each", q.Symbol, len(q.Complete), len(q.Open), sharedOrders)
	}
	answer := OrdersAnswer{ListedUntil: r.listed.get(q.Symbol)} // before the orders, which it must not overtake
	orders, err := store{r.db}.LatestOrders(ctx, q.Symbol, sharedOrders)
	if err != nil {
		return answer, err
	}
	for _, id := range q.Open {
		if slices.ContainsFunc(orders, func(o exchange.Order) bool { return o.ID == id }) {
			continue
		}
		if o, ok, err := r.db.Market.Order(ctx, q.Symbol, id); err != nil {
			return answer, err
		} else if ok {
			orders = append(orders, o)
		}
	}
	for _, o := range orders {
		if slices.Contains(q.Complete, o.ID) {
			continue
		}
		u, err := r.withFills(ctx, o)
		if err != nil {
			return answer, err
		}
		answer.Orders = append(answer.Orders, u)
	}
	return answer, nil
}

func (r *Runner) withFills(ctx context.Context, o exchange.Order) (u *exchange.OrderUpdate, err error) {
	if u = (&exchange.OrderUpdate{Order: o}); o.ExecutedQuantity.IsPositive() {
		u.Fills, err = r.db.Market.Fills(ctx, o.Symbol, o.ID)
	}
	return u, err
}

// fetchMissedOrders fetches the orders of all symbols after each interruption of the order updates, until ctx ends.
func (r *Runner) fetchMissedOrders(ctx context.Context) error {
	for {
		select {
		case <-r.missedOrders:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		if err := exchange.Sleep(ctx, fetchDelay); err != nil {
			return err
		}
		r.mu.Lock()
		symbols := slices.DeleteFunc(slices.Sorted(maps.Keys(r.settings)), func(symbol string) bool {
			return !storesOrders(r.settings[symbol], r.config.MayTrade)
		})
		r.mu.Unlock()
		for _, symbol := range symbols {
			if err := r.fetchOrders(ctx, symbol); err != nil {
				signal(r.missedOrders)
				return err
			}
		}
	}
}

// fetchOrders stores what the other nodes have of a symbol's orders. A node that does not answer, such as one of an earlier
// release, is no error. Traders do not get these orders: they act on what the exchange says.
func (r *Runner) fetchOrders(ctx context.Context, symbol string) error {
	q, err := r.ordersRequest(ctx, symbol)
	if err != nil {
		return err
	}
	peers := r.member.Peers()
	errs := make([]error, len(peers))
	var fetching sync.WaitGroup
	for i, p := range peers {
		if p.Name != r.member.Name() {
			fetching.Go(func() { errs[i] = r.fetchOrdersFrom(ctx, p.Name, q) })
		}
	}
	fetching.Wait()
	return errors.Join(errs...)
}

func (r *Runner) fetchOrdersFrom(ctx context.Context, node string, q OrdersRequest) error {
	asking, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	var answer OrdersAnswer
	err := r.member.Post(asking, node, MissedOrdersPath, q, &answer)
	if err == nil {
		err = answer.validate(q.Symbol, r.micros())
	}
	if err != nil {
		r.log.Debug("orders not fetched", "symbol", q.Symbol, "peer", node, "error", err)
		return nil
	}
	if len(answer.Orders) > 0 {
		if err := (store{r.db}).Write(ctx, collector.Batch{Orders: answer.Orders}); err != nil {
			return fmt.Errorf("store the orders of %s from %s: %w", q.Symbol, node, err)
		}
	}
	r.listed.raise(q.Symbol, answer.ListedUntil)
	return nil
}

func (r *Runner) ordersRequest(ctx context.Context, symbol string) (OrdersRequest, error) {
	q, stored := OrdersRequest{Symbol: symbol}, store{r.db}
	open, err := stored.OpenOrders(ctx, symbol)
	if err != nil {
		return q, err
	}
	for _, o := range open[:min(len(open), sharedOrders)] {
		q.Open = append(q.Open, o.ID)
	}
	latest, err := stored.LatestOrders(ctx, symbol, sharedOrders)
	if err != nil {
		return q, err
	}
	for _, o := range latest {
		u, err := r.withFills(ctx, o)
		if err != nil {
			return q, err
		}
		missing := o.ExecutedQuantity
		for _, f := range u.Fills {
			missing = missing.Sub(f.Quantity)
		}
		if o.Status.Done() && missing.Sign() <= 0 {
			q.Complete = append(q.Complete, o.ID)
		}
	}
	return q, nil
}

// validate returns an error for an answer that must not be stored.
func (a *OrdersAnswer) validate(symbol string, now exchange.Micros) error {
	if len(a.Orders) > 2*sharedOrders || a.ListedUntil > now+exchange.Day { // the exchange's clock can be ahead
		return fmt.Errorf("%d orders, listed until %d: want at most %d, and a time that has passed", len(a.Orders), a.ListedUntil, 2*sharedOrders)
	}
	for _, u := range a.Orders {
		if u == nil || u.Symbol != symbol || !exchange.ValidClientID(u.ClientID) {
			return fmt.Errorf("an order that is not one of %s with a client order id", symbol)
		}
		_, side := exchange.ParseSide(string(u.Side))
		_, kind := exchange.ParseOrderType(string(u.Type))
		_, status := exchange.ParseStatus(string(u.Status))
		errs := []error{side, kind, status}
		amounts := []decimal.Decimal{u.Price, u.StopPrice, u.OriginalQuantity, u.ExecutedQuantity, u.QuoteQuantity}
		for _, f := range u.Fills {
			if amounts = append(amounts, f.Price, f.Quantity, f.Commission); f.Symbol != symbol || f.OrderID != u.ID || f.Side != u.Side {
				errs = append(errs, fmt.Errorf("fill %d is of another order", f.TradeID))
			}
		}
		for _, amount := range amounts {
			errs = append(errs, exchange.CheckAmount("amount", amount))
		}
		if err := errors.Join(errs...); err != nil {
			return fmt.Errorf("order %d: %w", u.ID, err)
		}
	}
	return nil
}
