package api

import "hedgehog/exchange/decimal"

// GridPreview describes a grid that starts at the present price.
type GridPreview struct {
	// The prices of the levels, lowest first, and then that of the highest sale. Each level sells at the next line.
	// grid-short enters at all lines but the lowest, and buys back at the line below.
	Lines []decimal.Decimal `json:"lines"`
	// The smallest profit of a level's purchase and sale after fees, as a fraction of its amount.
	LeastProfit decimal.Decimal `json:"least_profit"`
	// The largest such profit.
	MostProfit decimal.Decimal `json:"most_profit"`
	// The fee of each fill, as a fraction.
	Fee decimal.Decimal `json:"fee"`
	// How many lots can have their stop at the exchange at most. Other stop orders in the symbol take from that number.
	ProtectedLots int `json:"protected_lots"`
	// What buy_above risks, whether or not it is set. Missing if no level is above the price, or the price is not above fall_to.
	BuyAbove *FirstPurchase `json:"buy_above,omitempty"`
}

// FirstPurchase is the risk of what a grid with buy_above buys at its start. The dry run of that start has the quantity.
type FirstPurchase struct {
	// The stop price, or without one the lowest level.
	FallTo decimal.Decimal `json:"fall_to"`
	// How much more the grid loses in a steady fall to fall_to than without buy_above, with fees.
	ExtraLoss decimal.Decimal `json:"extra_loss"`
}

// PriceRange is the range in which a strategy trades.
type PriceRange struct {
	Lower decimal.Decimal `json:"lower"`
	Upper decimal.Decimal `json:"upper"`
}
