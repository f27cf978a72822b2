// Package backtest contains the commands backtest and optimize, which test trading settings
// on past trades.
//
// Both turn their flags into a load.Request (request.go), and leave all choices to package load. What it reports is put
// into words with the names of flags here: notes.go and advice.go.
package backtest
