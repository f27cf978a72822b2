package binance

import (
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
)

// obstacle is a property of the API key or the account for which Binance refuses requests, or a restriction that Binance has imposed.
type obstacle struct {
	codes    []wire.Code // of the futures API
	messages []string    // of the spot API, which has one code for all that its matching engine refuses
	advice   string
}

// obstacles has all that our requests can meet.
var obstacles = []obstacle{
	{
		codes:    []wire.Code{-1109, -4088},
		messages: []string{wire.MessageMayNotTrade, "This action is disabled on this account"},
		advice:   "the account is restricted, so log in at Binance to see why, or ask its support",
	},
	{
		messages: []string{"This symbol is not permitted for this account", "This symbol is restricted for this account"},
		advice:   "Binance does not offer this symbol to the account, so choose another one",
	},
	{
		messages: []string{"Symbol not whitelisted for API key"},
		advice:   "the API key is limited to other symbols, so allow this one for it at Binance",
	},
	{
		codes:  []wire.Code{-4402},
		advice: "Binance does not offer this perpetual in the account's region, so choose another symbol, or trade on the spot market",
	},
	{
		codes:  []wire.Code{-4109},
		advice: "the futures account is inactive, so transfer any amount to its wallet at Binance",
	},
	{
		codes:  []wire.Code{-4411},
		advice: "the account has not signed the agreement for this perpetual, so sign it at Binance, or choose another symbol",
	},
	{
		codes:  []wire.Code{-4192},
		advice: "the account's cooling-off period forbids new positions, so wait until it ends",
	},
	{
		codes:  []wire.Code{-4087, -4189},
		advice: "the account may only reduce its positions, so log in at Binance to see why, or ask its support",
	},
	{
		codes:  []wire.Code{-4400},
		advice: "the account has broken Binance's rules for unfilled and cancelled orders, so wait until it may open positions again",
	},
	{
		codes:  []wire.Code{-4401},
		advice: "Binance considers the account's position too large, so reduce it",
	},
	{
		codes:  []wire.Code{-4105, -4106, -4107},
		advice: "Binance's risk control limits new positions in this symbol, so wait until that ends, or choose another symbol",
	},
	{
		codes:  []wire.Code{-4202, -4203, -4205, -4206, -4208, -4209, -4403},
		advice: "Binance does not allow the account this leverage, so choose a lower one",
	},
	{codes: []wire.Code{wire.CodePositionSide}, advice: hedgeMode},
	{codes: []wire.Code{-4168}, advice: multiAssets},
}

// causes reports whether the exchange has answered with e because of the obstacle. The message of a failed cancelReplace ends with
// that of its part.
func (o obstacle) causes(e *wire.Error) bool {
	hasMessage := slices.ContainsFunc(o.messages, func(message string) bool { return strings.Contains(e.Message, message) })
	return hasMessage || e.Futures && slices.Contains(o.codes, e.Code)
}

// explain returns an *exchange.ObstacleError if an obstacle is the cause of e, and otherwise e.
func explain(e *wire.Error) error {
	for _, o := range obstacles {
		if o.causes(e) {
			return &exchange.ObstacleError{Err: e, Advice: o.advice}
		}
	}
	return e
}
