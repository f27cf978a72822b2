package risk

import "hedgehog/strategy"

// The values of strategy.Refusal.Kind.
const (
	RealMoney    = strategy.RefusedRealMoney
	Halted       = strategy.RefusedHalted
	PriceAge     = strategy.RefusedPriceAge
	Distance     = strategy.RefusedDistance
	Positions    = strategy.RefusedPositions
	OrderRate    = strategy.RefusedOrderRate
	Budget       = strategy.RefusedBudget
	SymbolBudget = strategy.RefusedSymbolBudget
	DailyLoss    = strategy.RefusedDailyLoss
	Drawdown     = strategy.RefusedDrawdown
	Brake        = strategy.RefusedBrake
	Leverage     = strategy.RefusedLeverage
	MissingLimit = strategy.RefusedMissingLimit
	SafetyOrders = strategy.RefusedSafetyOrders
	DemoOnly     = strategy.RefusedDemoOnly
	Reserve      = strategy.RefusedReserve
	Balance      = strategy.RefusedBalance
	HeldCoins    = strategy.RefusedHeldCoins
	LateSale     = strategy.RefusedLateSale
	BasketBudget = strategy.RefusedBasketBudget
	BasketFull   = strategy.RefusedBasketFull
)

// Resume names the command that ends a halt or a loss limit, for messages.
const Resume = strategy.Resume

// Kinds returns the kinds of refusals that are reported to users.
func Kinds() []string {
	return []string{
		RealMoney, Halted, PriceAge, Distance, Positions, OrderRate, Budget, SymbolBudget, DailyLoss, Drawdown, Brake, Reserve, Balance,
		HeldCoins, LateSale, BasketBudget, Leverage, MissingLimit, SafetyOrders, DemoOnly,
	}
}

// Kind returns the kind of a refusal, or "" for nil.
func Kind(r *strategy.Refusal) string {
	if r == nil {
		return ""
	}
	return r.Kind
}
