package checkertest

import (
	"fmt"

	"hedgehog/exchange"
)

// Rule names a guarantee that a run can violate.
type Rule string

// These rules are checked with every entry of the journal and every assignment.
const (
	// OneTrader: the exchange accepts orders and cancellations only from the owner of
	// their symbol.
	OneTrader Rule = "one-trader"
	// Epochs: the epoch increases with every change of owner, and no epoch has two
	// owners.
	Epochs Rule = "epochs-rise"
	// OwnOrders: every order has the user agent, client order id and symbol of an order
	// that a node would send.
	OwnOrders Rule = "own-orders"
	// SentOnce: no client order id is used for two orders, or sent again after its order
	// was accepted.
	SentOnce Rule = "sent-once"
	// SoldIsBought: a book sells no more than it has bought minus the commissions, and its open orders cannot either.
	SoldIsBought Rule = "sold-is-bought"
	// WithinBudget: the positions of a book and its open buy orders cost no more than its
	// budget. Orders that were accepted after they had been given up do not count.
	WithinBudget Rule = "within-budget"
	// Filters: accepted orders pass the filters of their symbol.
	Filters Rule = "filters"
	// FillsAddUp: the fills of an order match its quantity and status.
	FillsAddUp Rule = "fills-add-up"
)

// IntentFirst: before an order is accepted, the replicated log has a step with it. If
// Config.LogRecorded is set, this is checked when the order is accepted. At the end of a run, the
// position of every accepted order must be in the log.
const IntentFirst Rule = "intent-first"

// InTime: an order is accepted before the deadline in its step. This rule needs Config.LogRecorded.
const InTime Rule = "in-time"

// StoppedMeansStopped: a node that knows that a book has been shut down or stopped decides on no
// further buy order, and while the book is off, none is accepted or filled. A finishing dca buys only for a deal that began
// before. This rule needs Config.LogRecorded.
const StoppedMeansStopped Rule = "stopped-means-stopped"

// These rules are checked with every step that Checker.RecordStep records. Without Config.LogRecorded,
// WithinLimits is checked with every entry of the journal, which contains slightly less information.
const (
	// WithinLimits: the log refuses buy orders that exceed a risk limit, and the exchange never accepts an
	// order that the log has refused.
	WithinLimits Rule = "within-limits"
	// NotDuringHalt: the log refuses all buy orders during a halt.
	NotDuringHalt Rule = "not-during-halt"
)

// These rules are checked with every buy order and purchase in the journal, against the limits of Checker.RecordBasket.
// They need Config.LogRecorded. Limits that are lowered apply to what the log allows afterwards. A symbol is excluded after
// an external sale of its coins, or after the exchange accepts an abandoned order. In both cases the journal no longer
// shows which positions have ended.
const (
	// BasketPlaces: a basket has positions or buy orders in no more symbols than it has places.
	BasketPlaces Rule = "basket-places"
	// BasketBudget: the positions of a basket and its open buy orders cost no more than its budget. With dca, that is the budget
	// at the start of its latest deal.
	BasketBudget Rule = "basket-budget"
)

// These rules are checked at the end of a run.
const (
	// BalancesAddUp: the initial balances and the fills add up to the final balances
	// exactly.
	BalancesAddUp Rule = "balances-add-up"
	// NoGap: the trade ids of a symbol stored by all nodes together have no gaps.
	NoGap Rule = "no-gap"
	// SameTrades: all nodes store the same values for the same trade.
	SameTrades Rule = "same-trades"
	// OrdersKnown: every accepted order and its fills are stored, by the symbol's owner
	// if it has one.
	OrdersKnown Rule = "orders-known"
	// OrdersExact: stored orders and fills are exactly those of the exchange.
	OrdersExact Rule = "orders-exact"
	// PositionsKnown: the positions in the replicated log have all orders that the exchange
	// has accepted, with the same terms and in the same state, and no others.
	PositionsKnown Rule = "positions-known"
	// ProfitsExact: income, cost, holdings, remainders and fees in the replicated log match
	// the fills exactly.
	ProfitsExact Rule = "profits-exact"
	// SumsExact: the sums that the limits are applied to match the positions in the replicated log.
	SumsExact Rule = "sums-exact"
	// NotBlocked: no order is pending, or has an unknown outcome, after its deadline.
	NotBlocked Rule = "not-blocked"
	// SameState: nodes that have applied the same log entries have the same replicated
	// state.
	SameState Rule = "same-state"
	// Linearizable: the responses to the calls of a History are linearizable.
	Linearizable Rule = "linearizable"
	// Undecided: a History could not be checked before the timeout.
	Undecided Rule = "undecided"
)

// Rules returns the rules whose usage a Checker counts: all but those of a History.
func Rules() []Rule {
	return []Rule{
		OneTrader, Epochs, OwnOrders, SentOnce, SoldIsBought, WithinBudget, Filters, FillsAddUp, IntentFirst, InTime,
		StoppedMeansStopped, WithinLimits, NotDuringHalt, BasketPlaces, BasketBudget, BalancesAddUp, NoGap, SameTrades,
		OrdersKnown, OrdersExact, PositionsKnown, ProfitsExact, SumsExact, NotBlocked, SameState,
	}
}

// Violation is one violation of a rule.
type Violation struct {
	At     exchange.Micros // by the exchange's clock; at the end of a run, the time of the last entry
	Rule   Rule
	Symbol string // may be empty; for a History, the key
	Text   string // what was found, and what was expected
}

// String returns the violation on one line, unless Text has several lines.
func (v Violation) String() string {
	at := v.At.Time().Format("15:04:05.000000")
	if v.Symbol == "" {
		return fmt.Sprintf("%s %s: %s", at, v.Rule, v.Text)
	}
	return fmt.Sprintf("%s %s %s: %s", at, v.Rule, v.Symbol, v.Text)
}
