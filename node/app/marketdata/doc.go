// Package marketdata answers queries for trades, candles, orders, tickers and rates, and exports and replays them.
//
// Each node stores only what it has collected or copied. So Market merges the rows of all nodes, and History copies
// what this node lacks. Tickers and LastPrices cache the exchange's answers.
package marketdata
