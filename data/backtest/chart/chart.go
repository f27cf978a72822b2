// Package chart records what a page draws of a backtest: candles, the strategy's indicators, the equity, and the trades
// with the decisions that led to them. Latest computes the indicators alone, for the chart of a symbol.
//
// A chart is made for drawing. Its long series are columns of floats, which are small and quick to parse, and its size is
// limited however long the backtest is.
package chart

import (
	"math"
	"strconv"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
)

// The limits of a chart.
const (
	maxCandles    = 50_000 // a year of 15 minutes, or a month of one minute
	maxIndicators = 8
	maxTrades     = 5000
	maxStops      = 100 // of a trade
	maxPrinted    = 5   // lines of a decision
)

// Chart is what a page draws of a backtest.
type Chart struct {
	Candles Candles `json:"candles"`
	// The first eight indicators that the strategy has used.
	Indicators []Indicator `json:"indicators"`
	Equity     Equity      `json:"equity"`
	// The latest 5,000 closed positions, in the order in which they were closed, and then the open ones.
	Trades []Trade `json:"trades"`
}

// Candles are candles without gaps, as columns. They have the strategy's length, or are longer if there would be more than
// 50,000.
type Candles struct {
	// Start of the first candle. The one with the index i starts i times its length later.
	From    exchange.Micros `json:"from_us"`
	Minutes int             `json:"minutes"` // length of a candle
	Open    []float64       `json:"open"`
	High    []float64       `json:"high"`
	Low     []float64       `json:"low"`
	Close   []float64       `json:"close"`
	// In the base asset. Missing in the backtests of releases that did not record it.
	Volume []float64 `json:"volume,omitempty"`
}

// Indicator has the results of an indicator for each candle.
type Indicator struct {
	Name  string `json:"name"`  // such as "ema 20"
	Price bool   `json:"price"` // whether the values are prices of the symbol
	// A line for each of its results, such as three for Bollinger bands. A line has a value for each candle: that when it
	// closed.
	Lines []Numbers `json:"lines"`
}

// Equity is the value of the account over time, as columns of at most 2,048 points.
type Equity struct {
	Time     []exchange.Micros `json:"time_us"`  // start of the interval at whose end the account had the value
	Value    []float64         `json:"value"`    // in the quote asset
	Drawdown []float64         `json:"drawdown"` // decline from the highest value so far, as a fraction of it
	// The value of the budget if it had been invested at the first live order, or in all of a basket's symbols. Only comparisons
	// with live trading and baskets have it.
	BuyAndHold []float64 `json:"buy_and_hold,omitempty"`
}

// Trade is a position with its fills and the decisions that led to them.
type Trade struct {
	backtest.ClosedPosition
	// Whether the position is open at the end. Its profit is then that at the last price, and its exit_time is 0.
	Open  bool   `json:"open,omitempty"`
	Fills []Fill `json:"fills"`
	// Where its stop-loss or trailing stop was, each from its time on.
	Stops []Stop `json:"stops,omitempty"`
	// The decision that placed the first buy order with a fill. Missing for live trades.
	Entry *Decision `json:"entry,omitempty"`
	// The decision that placed the last sell order. Missing for live trades, and if an exit of the settings has sold.
	Exit *Decision `json:"exit,omitempty"`
}

// Fill is what an order has bought or sold.
type Fill struct {
	Time     exchange.Micros `json:"time_us"`
	Side     exchange.Side   `json:"side"`
	Price    float64         `json:"price"` // average
	Quantity float64         `json:"quantity"`
}

// Stop is a price at which a position would have been sold.
type Stop struct {
	Time  exchange.Micros `json:"time_us"`
	Price float64         `json:"price"`
}

// Decision is what a strategy knew when it decided on an order.
type Decision struct {
	Time  exchange.Micros `json:"time_us"`
	Price float64         `json:"price"` // of the latest trade
	// The latest closed candle. Missing for strategies without candles.
	Candle  Candle   `json:"candle,omitzero"`
	Values  []Value  `json:"values"`            // of the indicators
	Printed []string `json:"printed,omitempty"` // the first five lines that a script has printed meanwhile
}

// Candle is a candle as a strategy saw it.
type Candle struct {
	Start   exchange.Micros `json:"start_us"`
	Minutes int             `json:"minutes"`
	Open    float64         `json:"open"`
	High    float64         `json:"high"`
	Low     float64         `json:"low"`
	Close   float64         `json:"close"`
	Volume  float64         `json:"volume"`
}

// Value has the latest results of an indicator.
type Value struct {
	Name    string  `json:"name"`
	Results Numbers `json:"results"`
}

// sevenDigits rounds a sum, whose 17 digits would only make the chart larger.
func sevenDigits(v float64) float64 {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'e', 6, 64), 64) // it was a float
	return rounded
}

// Numbers are results of indicators. In JSON they have about seven digits, and null stands for those that are not defined.
type Numbers []float64

// MarshalJSON implements json.Marshaler.
func (n Numbers) MarshalJSON() ([]byte, error) {
	text := append(make([]byte, 0, 2+10*len(n)), '[')
	for i, v := range n {
		if i > 0 {
			text = append(text, ',')
		}
		if math.Abs(v) <= math.MaxFloat32 {
			text = strconv.AppendFloat(text, v, 'g', -1, 32)
		} else { // also NaN
			text = append(text, "null"...)
		}
	}
	return append(text, ']'), nil
}
