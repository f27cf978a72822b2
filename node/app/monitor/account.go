package monitor

import (
	"cmp"

	"hedgehog/exchange"
	"hedgehog/exchange/registry"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// DescribeAccount returns the account, its halt and its limits as the API shows them.
func DescribeAccount(s replicated.RiskState, prices exchange.PriceKind) api.Account {
	futures := registry.RealFutures(s.Account.Exchange)
	if futures {
		s.Limits.Leverage = cmp.Or(s.Limits.Leverage, new(strategy.DefaultRealLeverage))
	}
	return api.Account{
		Exchange: s.Account.Exchange, ID: s.Account.ID, Money: s.Account.Money, RealMoneyAllowed: s.Account.RealMoneyAllowed,
		Unverified:   registry.Unverified(s.Account.Exchange),
		NeedsReport:  futures,
		SafetyOrders: s.Account.SafetyOrders,
		Prices:       prices,
		Halt:         api.Halt{Level: s.Halt.Level, Reason: s.Halt.Reason, By: s.Halt.By, TimeUS: s.Halt.Time},
		Limits:       s.Limits,
	}
}
