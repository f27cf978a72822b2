// Package verify checks whether an exchange behaves as Hedgehog expects. It is for exchanges
// that cannot be controlled, such as the real one: the checks place only buy orders far below
// the market, of little more than the minimum value, and cancel them. With play money at OKX,
// and at both exchanges' futures, they also trade a little, to ask what the documentation leaves open.
//
// Run runs the checks against a Target and returns their results, with the differences between
// what was expected and what the exchange did. "hedgehog exchange verify" prints them. The test
// suite in exchange/exchangetest runs the same checks against the simulated exchange, and tests
// in addition what needs control over the trades.
//
// What a check finds after a limited, late or unanswered request is no difference, because that request may be
// the cause. The check is repeated, and otherwise stays unanswered.
package verify
