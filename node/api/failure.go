package api

import (
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// The values of Failure.Purpose that do not keep a strategy from trading. 'go test ./node/httpapi -update' copies this file's
// constants to the web UI.
const (
	// OutsideSale is a sale that may have been meant for the strategy's coins.
	OutsideSale = "outside sale"
	// EditedOrder is an order that the user has recently changed at the exchange.
	EditedOrder = "edited order"
	// UnfitFees is for settings that do not fit the symbol's fee.
	UnfitFees = "fees"
	// OutOfRange is for a strategy whose range the price has left.
	OutOfRange = "range"
	// CutPurchase is a recent purchase that was much smaller than planned.
	CutPurchase = "cut purchase"
	// MissedPurchase is a recent purchase that was not made.
	MissedPurchase = "missed purchase"
)

// FailingStart is the Failure.Purpose of a strategy that fails again each time that it starts.
const FailingStart = "start"

// BudgetUsedUp is the Failure.Purpose of a strategy whose losses have left too little of its budget for an order.
const BudgetUsedUp = "budget"

// Failure is why a strategy does not trade as planned.
type Failure struct {
	Book string `json:"book,omitempty"` // missing while all strategies wait after a restore
	// What fails: settings, decisions, purchases, sales or stop orders; or stopped, start, restore or budget. With fees, range,
	// outside sale, cut purchase, missed purchase or edited order, the strategy still trades.
	Purpose string `json:"purpose"`
	Text    string `json:"text"`
	Cause   Cause  `json:"cause,omitempty"`
	// A key that tells the failures of one purpose apart. It stays the same while the amounts in the text change.
	Reason string `json:"reason,omitempty"`
}

// blocks reports whether the failure keeps a strategy from trading.
func (f Failure) blocks() bool {
	return !slices.Contains([]string{OutsideSale, EditedOrder, UnfitFees, OutOfRange, CutPurchase, MissedPurchase}, f.Purpose)
}

// TradingError returns the failures that keep the symbol's strategies from trading as one text, each after its book, or "".
func (s *SymbolStatus) TradingError() string {
	var texts []string
	for _, f := range s.Failures {
		if exchange.IsPerpetual(s.Symbol) {
			f.Text = strategy.ForPerpetual(f.Text)
		}
		if f.blocks() {
			texts = append(texts, strings.TrimPrefix(f.Book+": "+f.Text, ": "))
		}
	}
	return strings.Join(slices.Compact(texts), "; ")
}
