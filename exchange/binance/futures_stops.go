package binance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// maxKnown limits the stops and the ordinary orders that are remembered of a symbol. Forgetting one only costs requests.
const maxKnown = 5000

var algoOrder = endpoint{"/fapi/v1/algoOrder", 1}

// errChildUnknown is returned while a stop is triggered and the exchange does not say which order it has placed.
var errChildUnknown = fmt.Errorf("%w: a stop is triggered, and its order is not known yet", exchange.ErrUnavailable)

// memory is what the client has learned about the account. The zero value is empty.
type memory struct {
	mu      sync.Mutex
	symbols map[string]*symbolMemory
	fit     exchange.Micros // when the account's settings were last seen to allow trading; 0: they did not
}

type symbolMemory struct {
	stops    map[int64]stop     // by id; their states can be outdated
	orders   map[int64]ordinary // by id; only their terms are reliable, and a final status
	plain    map[string]bool    // the client order ids of the cluster's reducing orders that are no children
	scan     billScan
	fills    []exchange.Fill // those that Bills has read last
	brackets []bracket
	fetched  exchange.Micros // when the brackets were
}

// with calls use with the memory of a symbol, which it must not keep.
func (m *memory) with(symbol string, use func(*symbolMemory)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.symbols == nil {
		m.symbols = map[string]*symbolMemory{}
	}
	s := m.symbols[symbol]
	if s == nil {
		s = &symbolMemory{stops: map[int64]stop{}, orders: map[int64]ordinary{}, plain: map[string]bool{}}
		m.symbols[symbol] = s
	}
	if len(s.stops) > maxKnown {
		maps.DeleteFunc(s.stops, func(_ int64, old stop) bool { return old.state != "NEW" })
	}
	if len(s.orders)+len(s.plain) > maxKnown {
		clear(s.orders)
		clear(s.plain)
	}
	use(s)
}

// addStop remembers a stop. It returns s with the time of its creation, which events lack.
func (c *Futures) addStop(s stop) stop {
	c.known.with(s.Symbol, func(known *symbolMemory) {
		old, ok := known.stops[s.ID]
		if ok = ok && old.ClientID == s.ClientID; ok { // a simulated exchange can use an id again
			s.Time, s.child = min(s.Time, old.Time), cmp.Or(s.child, old.child)
		}
		known.stops[s.ID] = s
	})
	if s.state != "NEW" {
		c.entries.NoteEnded(s.Symbol, s.ClientID)
	}
	return s
}

// addOrder remembers an ordinary order.
func (m *memory) addOrder(o ordinary) {
	m.with(o.Symbol, func(known *symbolMemory) { known.orders[o.ID] = o })
}

// fillsOf returns the fills of an ordinary order if Bills has read all of them, and otherwise nil.
func (m *memory) fillsOf(o exchange.Order) (fills []exchange.Fill) {
	var quantity decimal.Decimal
	m.with(o.Symbol, func(known *symbolMemory) {
		for _, f := range known.fills {
			if f.OrderID == o.ID {
				fills, quantity = append(fills, f), quantity.Add(f.Quantity)
			}
		}
	})
	if !quantity.Equal(o.ExecutedQuantity) {
		return nil
	}
	return fills
}

// stops returns the symbol's stops that match, sorted by id.
func (m *memory) stops(symbol string, match func(stop) bool) (found []stop) {
	m.with(symbol, func(known *symbolMemory) {
		for _, s := range known.stops {
			if match(s) {
				found = append(found, s)
			}
		}
	})
	slices.SortFunc(found, func(a, b stop) int { return cmp.Compare(a.ID, b.ID) })
	return found
}

// parent returns the stop that has placed an order, if that is known. It is not documented whether a child has the client
// order id of its stop.
func (m *memory) parent(o ordinary) (stop, bool) {
	found := m.stops(o.Symbol, func(s stop) bool {
		return s.child == o.ID || s.child == 0 && s.ClientID == o.ClientID && s.Side == o.Side && !s.Status.Done()
	})
	if len(found) == 0 {
		return stop{}, false
	}
	return found[0], true
}

// decodeStop is stopResponse.stop, and remembers the result.
func (c *Futures) decodeStop(r stopResponse) (stop, error) {
	s, err := r.stop()
	if err != nil {
		return s, err
	}
	return c.addStop(s), nil
}

// decodeOrdinary is decodeStop for an ordinary order.
func (c *Futures) decodeOrdinary(r ordinaryResponse) (ordinary, error) {
	o, err := r.ordinary()
	if err == nil {
		c.known.addOrder(o)
	}
	return o, err
}

// stopParams is refParams for a stop.
func stopParams(ref exchange.OrderRef) (url.Values, error) {
	switch {
	case !exchange.ValidSymbolName(ref.Symbol) || !exchange.IsPerpetual(ref.Symbol):
		return nil, fmt.Errorf("%w: %q", exchange.ErrUnknownSymbol, ref.Symbol)
	case exchange.ValidClientID(ref.ClientID): // preferred, since algo ids may be unique only within a symbol
		return url.Values{"clientAlgoId": {ref.ClientID}}, nil
	case isStopID(ref.ID):
		return url.Values{"algoId": {strconv.FormatInt(ref.ID-stopOffset, 10)}}, nil
	default:
		return nil, fmt.Errorf("%w: neither the id nor the client order id of a stop", exchange.ErrUnknownOrder)
	}
}

// refersTo reports whether ref refers to o.
func refersTo(ref exchange.OrderRef, o exchange.Order) bool {
	return o.Symbol == ref.Symbol && (ref.ID == 0 || ref.ID == o.ID) && (ref.ClientID == "" || ref.ClientID == o.ClientID)
}

// queryStop returns the current state of an algo order.
func (c *Futures) queryStop(ctx context.Context, ref exchange.OrderRef) (stop, error) {
	params, err := stopParams(ref)
	if err != nil {
		return stop{}, err
	}
	s, err := fetch(ctx, c.core, algoOrder.signed(params), one(c.decodeStop))
	if err == nil && !refersTo(ref, s.Order) { // the request has no symbol
		return stop{}, exchange.ErrUnknownOrder
	}
	if errors.Is(err, exchange.ErrUnknownOrder) {
		return c.forgottenStop(ctx, ref, err)
	}
	return s, err
}

// forgottenStop returns a triggered stop that the exchange has denied with an error, as it does 90 days after its creation. It
// still has the child, under the same client order id.
func (c *Futures) forgottenStop(ctx context.Context, ref exchange.OrderRef, denied error) (stop, error) {
	if found := c.known.stops(ref.Symbol, func(s stop) bool { return refersTo(ref, s.Order) && s.child != 0 }); len(found) > 0 {
		return found[len(found)-1], nil
	}
	if c.cfg.StoredOrder == nil || !c.owns(ref.ClientID) {
		return stop{}, denied
	}
	stored, err := c.cfg.StoredOrder(ctx, ref.Symbol, ref.ClientID)
	if err == nil && !isStopID(stored.ID) || errors.Is(err, exchange.ErrUnknownOrder) {
		return stop{}, denied
	}
	if err != nil {
		return stop{}, err
	}
	child, err := c.queryOrdinary(ctx, exchange.OrderRef{Symbol: ref.Symbol, ClientID: ref.ClientID})
	if err != nil {
		return stop{}, err
	}
	s := stop{Order: stored, state: stateTriggered, child: child.ID}
	s.Order = s.with(child.Order)
	return c.addStop(s), nil
}

// complete returns the order that callers see for a stop, and its child if it has one.
func (c *Futures) complete(ctx context.Context, s stop) (o, child exchange.Order, _ error) {
	if s.child != 0 {
		found, err := c.queryOrdinary(ctx, exchange.OrderRef{Symbol: s.Symbol, ID: s.child})
		if !errors.Is(err, exchange.ErrUnknownOrder) {
			return s.with(found.Order), found.Order, err
		}
	}
	// Queries can lag. If they still find no child, it has ended without a fill, and the exchange has forgotten it.
	if (s.state == stateFinished || s.state == stateTriggered) && c.now()-s.UpdateTime > exchange.Minute {
		s.Status = exchange.Expired
	}
	return s.Order, exchange.Order{}, nil
}

// findParent is memory.parent, and asks the exchange if that cannot tell. Of a child with a new client order id, it finds only
// a stop that the client has seen.
func (c *Futures) findParent(ctx context.Context, o ordinary) (s stop, ok bool, _ error) {
	var plain bool
	c.known.with(o.Symbol, func(known *symbolMemory) { plain = known.plain[o.ClientID] })
	if s, ok = c.known.parent(o); ok || plain || !o.reduces || byExchange(o.ClientID) {
		return s, ok, nil
	}
	candidates := []stop{{Order: exchange.Order{ClientID: o.ClientID}}}
	if !c.owns(o.ClientID) {
		candidates = c.known.stops(o.Symbol, func(s stop) bool {
			return s.child == 0 && s.Side == o.Side && !s.Status.Done() && s.Time <= o.Time+exchange.Second
		})
	}
	var undecided error
	for _, candidate := range candidates {
		s, err := c.queryStop(ctx, exchange.OrderRef{Symbol: o.Symbol, ID: candidate.ID, ClientID: candidate.ClientID})
		switch {
		case err != nil && !errors.Is(err, exchange.ErrUnknownOrder):
			return stop{}, false, err
		case err == nil && s.child == 0 && (s.state == stateTriggering || s.state == stateTriggered) && c.now()-o.Time < exchange.Minute:
			undecided = errChildUnknown
		}
	}
	if s, ok = c.known.parent(o); ok {
		return s, true, nil
	}
	if c.owns(o.ClientID) {
		c.known.with(o.Symbol, func(known *symbolMemory) { known.plain[o.ClientID] = true })
	}
	return stop{}, false, undecided
}

// owns reports whether the cluster has chosen a client order id.
func (c *Futures) owns(clientID string) bool {
	return c.cfg.OwnsOrder != nil && c.cfg.OwnsOrder(clientID)
}

// byExchange reports whether a client order id is that of a liquidation, of auto-deleveraging or of a delisting.
func byExchange(clientID string) bool { return strings.Contains(clientID, "autoclose") }

func isLiquidation(clientID string) bool { return strings.HasPrefix(clientID, "autoclose-") }
