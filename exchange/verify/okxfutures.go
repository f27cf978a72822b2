package verify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
)

// okxFuturesChecks are futuresChecks for OKX. An attached stop cannot be marked as reduce-only, so it gets questions of its own.
var okxFuturesChecks = []check{
	{"account", futuresAccount},
	{"commission", commission},
	{"isolated entry, stop and exit", thenFlatten(roundTrip)},
	{"question 1, oldest timestamp", oldestTimestamp},
	{"question 2, deadline of orders", thenFlatten(orderDeadline)},
	{"question 3, attached stop", keepPosition(attachedStop)},
	{"question 4, two stops at once", keepPosition(twoStops)},
	{"question 5, exit beside a stop", thenFlatten(closeInHalves)},
	{"question 6, exit beyond the position", thenFlatten(oversizedExit)},
	{"question 7, triggered stop", thenFlatten(triggeredStop)},
	{"question 8, stop without a position", thenFlatten(stopWithoutPosition(afterEntry))},
	{"question 9, stop beyond the position", thenFlatten(oversizedStop(afterEntry))},
	{"question 10, attached stop without a position", thenFlatten(stopWithoutPosition(withEntry))},
	{"question 11, attached stop beyond the position", thenFlatten(oversizedStop(withEntry))},
}

// attachedStop opens a position as a node does.
func attachedStop(ctx context.Context, s *session) error {
	if err := s.reservePosition(ctx); err != nil {
		return err
	}
	stop := s.order(exchange.StopLoss)
	stop.Side = exchange.Sell
	stop.StopPrice = s.plan.low
	entry := s.order(exchange.Market)
	entry.Leverage = leverage
	entry.Stop = &exchange.AttachedStop{ClientID: stop.ClientID, StopPrice: stop.StopPrice}
	entered, err := s.place(ctx, entry)
	if err != nil {
		return err
	}
	placed, err := s.awaitAttached(ctx, stop.ClientID)
	switch {
	case err != nil:
		return err
	case placed.ID == 0:
		s.differ(fmt.Sprintf("an entry gets its attached stop within %s", lag), "there is none")
	default:
		s.sameOrder("attached stop", placed, stop, exchange.New)
		entered, err = s.OKX.Query(ctx, s.symbol.Name, entered.ID) // the first answer can lack the exchange's time
		s.result.Note = fmt.Sprintf("it is created %s after its entry", placed.Time.Time().Sub(entered.Time.Time()))
	}
	return err
}

// awaitAttached waits until reads show an entry and its stop. The result is zero if there is no stop. It finishes even if ctx ends
// meanwhile, so that flatten finds both.
func (s *session) awaitAttached(ctx context.Context, clientID string) (stop exchange.Order, _ error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), checkTimeout)
	defer cancel()
	_, err := await(ctx, func() (_ bool, err error) {
		stop, err = s.Exchange.Order(ctx, exchange.OrderRef{Symbol: s.symbol.Name, ClientID: clientID, Type: exchange.StopLoss})
		if errors.Is(err, exchange.ErrUnknownOrder) {
			return false, nil
		}
		if err != nil || stop.Status.Done() {
			return true, err
		}
		size, err := s.size(ctx)
		return !size.IsZero(), err
	})
	s.unanswered = s.unanswered || err != nil
	return stop, err
}

// tryAttached is session.try for the stop that an entry carries.
func (s *session) tryAttached(ctx context.Context, trigger decimal.Decimal) (rawOrder, string, error) {
	clientID := s.newID()
	entry, text, err := s.try(ctx, with(s.entry(), "clientAlgoId", clientID, "triggerPrice", trigger.String()))
	if err != nil || !entry.accepted() {
		return entry, text, err
	}
	stop, err := s.awaitAttached(ctx, clientID)
	if err == nil && stop.ID == 0 { // the price may have passed it during the entry
		err = errTooEarly
	}
	return rawOrderOf(stop), text, err
}

// okxAPI is the futuresAPI of OKX.
type okxAPI struct{ *session }

// orderLife is how long OKX may take to accept an order. It is less than lag, after which cancelOrders looks for late ones.
const orderLife = 5 * time.Second

// submit takes market orders, limit orders and stops. A market order with a triggerPrice carries that stop.
func (a okxAPI) submit(ctx context.Context, params url.Values) (rawOrder, error) {
	if ctx.Err() != nil {
		return rawOrder{}, context.Cause(ctx)
	}
	o := exchange.OrderRequest{
		Symbol: a.symbol.Name, ClientID: params.Get("newClientOrderId"), Side: exchange.Side(params.Get("side")), Type: exchange.Market,
		Quantity: decimal.RequireFromString(params.Get("quantity")), ReduceOnly: params.Has("reduceOnly"),
	}
	switch trigger := params.Get("triggerPrice"); {
	case params.Has("algoType"):
		o.Type = exchange.StopLoss
		o.ClientID = params.Get("clientAlgoId")
		o.StopPrice = decimal.RequireFromString(trigger)
	case params.Has("price"):
		o.Type = exchange.Limit
		o.Price = decimal.RequireFromString(params.Get("price"))
	case trigger != "":
		o.Stop = &exchange.AttachedStop{ClientID: params.Get("clientAlgoId"), StopPrice: decimal.RequireFromString(trigger)}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), checkTimeout)
	defer cancel()
	id, _, err := a.OKX.Place(ctx, o, orderLife)
	if err != nil {
		answer, answered := errors.AsType[*wire.Error](err)
		inDoubt := !answered || answer.MayHaveExecuted()
		a.unanswered = a.unanswered || inDoubt
		return rawOrder{}, err
	}
	return rawOrderOf(exchange.Order{ID: id, ClientID: o.ClientID, Type: o.Type, OriginalQuantity: o.Quantity}), nil
}

func rawOrderOf(o exchange.Order) rawOrder {
	if o.Type.HasStopPrice() {
		return rawOrder{AlgoID: o.ID, ClientAlgoID: o.ClientID}
	}
	return rawOrder{OrderID: o.ID, ClientOrderID: o.ClientID, Status: string(o.Status), Quantity: o.OriginalQuantity.String()}
}

func (a okxAPI) lookUp(ctx context.Context, o rawOrder) (rawOrder, error) {
	if o.AlgoID == 0 {
		found, err := a.OKX.Query(ctx, a.symbol.Name, o.OrderID)
		return rawOrderOf(found), err
	}
	algo, orders, err := a.OKX.Triggered(ctx, o.AlgoID)
	o.AlgoStatus = strings.ToUpper(algo.State)
	switch {
	case algo.State == wire.StateLive:
		o.AlgoStatus = "NEW"
	case len(orders) > 0:
		o.ActualOrderID = json.RawMessage(orders[0].OrdID)
	case algo.State == wire.StateEffective:
		o.AlgoStatus = "TRIGGERED"
	}
	return o, err
}

func (a okxAPI) withdraw(ctx context.Context, o rawOrder) error {
	ref := exchange.OrderRef{Symbol: a.symbol.Name, ID: o.OrderID}
	if o.AlgoID != 0 {
		ref = exchange.OrderRef{Symbol: a.symbol.Name, ID: o.AlgoID, Type: exchange.StopLoss}
	}
	_, err := a.Exchange.CancelOrder(ctx, ref)
	return err
}

func (a okxAPI) resting(ctx context.Context) (all []rawOrder, _ error) {
	open, err := a.Exchange.OpenOrders(ctx, a.symbol.Name)
	for _, o := range open {
		all = append(all, rawOrderOf(o))
	}
	return all, err
}

func (a okxAPI) position(ctx context.Context) (decimal.Decimal, error) {
	positions, err := a.OKXFutures.Positions(ctx)
	return exchange.PositionIn(positions, a.symbol.Name).Size, err
}

func (okxAPI) refusal(err error) *refusal {
	answer, answered := errors.AsType[*wire.Error](err)
	switch {
	case errors.Is(err, exchange.ErrUnknownOrder):
		return &refusal{code: wire.CodeUnknownOrder, message: err.Error()}
	case answered && rejectsOrder(err):
		return &refusal{code: answer.Code, message: answer.Message, pricePassed: answer.PassedStop()}
	default:
		return nil
	}
}
