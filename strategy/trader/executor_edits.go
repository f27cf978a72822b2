package trader

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// The user can change the price or the quantity of an order at the exchange, and the order keeps its ids. Such an order is replaced.
//
//	the order                    what happens
//	is a perpetual's stop        The book takes the reported terms. So the planner places a successor first, as for any outdated stop.
//	is a spot stop               It is cancelled, and then wanted again. Until then it protects only as far as its reported terms go.
//	is a limit order             It is cancelled, and keeps its own terms, with which it is then owed or planned again.
//	is on spot, without exits    The book takes the reported terms, and the order stays: nothing would replace its stop.

// editFor is how long an edit is reported.
const editFor = exchange.Hour

// Edit is the latest change that the user has made to one of a book's orders at the exchange.
type Edit struct {
	text string
	at   exchange.Micros
}

// Recent describes the edit, or returns "" if there is no recent one.
func (e Edit) Recent(now exchange.Micros) string {
	if now >= e.at+editFor {
		return ""
	}
	return e.text
}

// followEdit handles a report in which the user may have changed an order. It returns the report with the terms that the order has now.
func (x *executor) followEdit(p *position, o *strategy.Order, reported exchange.Order) exchange.Order {
	last := p.Last(o.Intent(), o.Leg)
	hasSuccessor := x.perpetual && o != last && last.Live()
	if isOpenLimit(o) && reported.Status == exchange.Filled { // an edit can give it a trigger, but has not made it a stop
		reported.Type, reported.StopPrice = o.Type, o.StopPrice
	}
	if hasSuccessor || o.Status.Done() || reported.Status == exchange.Filled {
		return reported
	}
	change := o.Edit(&reported, &x.market.Symbol, p.ownHeld())
	if change == "" {
		return reported
	}
	isNews := !reported.Status.Done() && !o.Canceling
	takesTerms := x.perpetual && !isStrategyLimit(o) || !x.exitsApply()
	switch {
	case isNews && takesTerms:
		x.noteEdit(p, o, change)
		p.editedStop = o.ClientID
	case isNews && x.canReplace() && !x.leaving: // otherwise a later reconciliation finds it again
		x.noteEdit(p, o, change)
		x.cancelEdited(p, o)
	}
	isEndingStop := o.Type.HasStopPrice() && o.Canceling
	if takesTerms || isEndingStop {
		copyTerms(&o.Order, &reported)
		x.ledger.save(p)
		return reported
	}
	copyTerms(&reported, &o.Order)
	reported.OriginalQuantity = decimal.Max(reported.OriginalQuantity, reported.ExecutedQuantity)
	return reported
}

// hasSameTerms reports whether two states of an order have the same prices and quantity.
func hasSameTerms(a, b *exchange.Order) bool {
	return a.Price.Equal(b.Price) && a.StopPrice.Equal(b.StopPrice) && a.OriginalQuantity.Equal(b.OriginalQuantity)
}

func copyTerms(to, from *exchange.Order) {
	to.Price, to.StopPrice = from.Price, from.StopPrice
	to.Type, to.OriginalQuantity = from.Type, from.OriginalQuantity
}

// cancelEdited cancels a limit order or a spot stop, or the OCO that it belongs to. A limit sale is owed afterwards, and so is
// a manual purchase. A strategy asks for its purchase again.
func (x *executor) cancelEdited(p *position, o *strategy.Order) {
	if limit := p.order(o.Pair); isPairedStop(o) && limit.Live() {
		o = limit
	}
	isAskedAgain := o.Opens() && x.retryOrders
	if isStrategyLimit(o) && !o.Canceling && !isAskedAgain {
		x.ledger.setReturns(o, true)
	}
	x.requestCancel(o)
	x.ledger.save(p)
}

// describeOrder names the kind of an order, and says how to move it through Hedgehog.
func (x *executor) describeOrder(p *position, o *strategy.Order) (kind, advice string) {
	switch {
	case o.Type.HasStopPrice() && x.reopens:
		return "a stop order", "To move the stop, change the grid's --stop-price"
	case o.Type.HasStopPrice():
		return "a stop order", "To move the stop, use 'hedgehog position set'. For a looser one than the strategy's, change its settings"
	case takesProfit(o):
		return "a take-profit order", "To move the target, use 'hedgehog position set'. For a farther one than the strategy's, change its settings"
	case !x.retryOrders:
		return "a limit order", "To move a manual order, cancel it with 'hedgehog order cancel', and place another with Hedgehog"
	case p.Deal != nil:
		return "a limit order", "To move a deal's orders, use 'hedgehog position set --set'"
	default:
		return "a limit order", "To move the strategy's orders, change its settings"
	}
}

func (x *executor) noteEdit(p *position, o *strategy.Order, change string) {
	kind, advice := x.describeOrder(p, o)
	outcome := "Hedgehog replaces what is left of it with its own terms. " + advice
	if !x.exitsApply() {
		outcome = "It stays so while the exits of the stopped strategy are off"
	}
	text := fmt.Sprintf("%s of position %s/%s/%d was edited at the exchange: %s. %s", kind, p.Symbol, p.Book, p.Number, change, outcome)
	x.edit = Edit{text, x.now}
}
