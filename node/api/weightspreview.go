package api

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// WeightsPreviewRequest requests a backtest of a new basket with weights: POST /previews/weights. It runs on the node's
// stored candles, from the time when all symbols have some.
type WeightsPreviewRequest struct {
	BasketChange
	// The earliest start. 0 means no limit.
	FromUS exchange.Micros `json:"from_us,omitempty"`
}

// WeightsPreview is the result of that backtest. Amounts are in the quote asset.
type WeightsPreview struct {
	// A symbol of which the node has less than a day of candles. There is no result then.
	Missing string `json:"missing,omitempty"`

	FromUS exchange.Micros `json:"from_us"`
	ToUS   exchange.Micros `json:"to_us"`
	// The budget, and what was added.
	PutIn  decimal.Decimal `json:"put_in"`
	Profit decimal.Decimal `json:"profit"`
	// The profit, and that of spending all at the first prices, as fractions of put_in.
	ProfitShare     decimal.Decimal `json:"profit_share"`
	BuyAndHoldShare decimal.Decimal `json:"buy_and_hold_share"`
	// The largest fall from a peak, as a fraction of it. Additions do not count.
	MaxDrawdownShare decimal.Decimal `json:"max_drawdown_share"`
	Orders           int             `json:"orders"`
	// The basket's value over time.
	Curve []ValuePoint `json:"curve"`
	// What the reader should know, the most important first.
	Notes []string `json:"notes"`
}

// ValuePoint is the value of a basket at the end of an interval.
type ValuePoint struct {
	TimeUS exchange.Micros `json:"time_us"` // start of the interval
	Value  float64         `json:"value"`
}
