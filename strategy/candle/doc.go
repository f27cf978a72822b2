// Package candle builds the candles that a strategy sees from the trades of its symbol, without I/O.
//
// A book has a Set with its strategy's series, and passes it every trade, so candles and trades never overtake each other.
// The candles before the first trade come from the exchange, or from a Builder in a backtest.
package candle
