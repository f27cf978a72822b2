// Package load sets up backtests and searches, for the commands and for the API alike. It chooses their settings, rules,
// fees, scripts and trades, from a node's database or from files.
//
// There are three steps. The caller fills a Request. Open makes all choices and returns them as a Setup, which is plain
// data: a node sends it to a worker. Open runs no script. Setup.Start loads the strategies and returns a Backtest, which
// can be run, compared with live trading, or read into memory for a search.
//
// A backtest has a Part for each symbol with each strategy. A single symbol, several, and a basket differ only in how Open
// finds the parts. So each of these has one place:
//
//   - an assumption about the market is a field of Options, which Setup.config passes on and Setup.Notes describes;
//   - Request.rules chooses the rules of a symbol, and Request.settings the settings of a part;
//   - Backtest.add gives a strategy its trades, and Source.history what was before them.
//
// Errors name neither flags nor fields. Those about which a caller can give advice have types of their own.
package load
