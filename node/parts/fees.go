package parts

import (
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/node/trading"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/trader"
)

// feeFailures reports the settings of a running book that fit the usual fee, but not the higher one of its symbol. A trader does not
// check its settings against the price, and the command that set them may not have known the fee; see trading.Fees.Check.
func feeFailures(book *trading.Status, s strategy.Settings, m strategy.Market) []api.Failure {
	m.Fee, m.Leverage = exchange.FeeFor(m.Symbol.Name), s.Leverage
	isInvalid := slices.ContainsFunc(book.Blockers, func(b trader.Blocker) bool { return b.Purpose == trader.Configuring })
	if s.Status != strategy.On || !book.Fee.GreaterThan(m.Fee) || isInvalid {
		return nil
	}
	definition, err := builtin.Find(s.Strategy)
	if err != nil { // a script or a portfolio
		return nil
	}
	if _, err := definition.Instance(s, m); err != nil { // the fee is not the cause
		return nil
	}
	m.Fee = book.Fee
	if _, err := definition.Instance(s, m); err != nil {
		text := fmt.Sprintf("its settings do not fit the symbol's fee of %s: %v", human.Percent(book.Fee), err)
		return []api.Failure{{Book: book.Book, Purpose: api.UnfitFees, Text: text}}
	}
	return nil
}
