// Package exchangetest provides a test suite for implementations of exchange.Exchange,
// and generated market data for tests.
//
// The test of an implementation calls Run with a function that returns a Fixture: a new
// exchange with the symbol and the balances defined here, and a function that makes a
// trade between other users. Run verifies what the comments of exchange.Exchange
// document: with the checks of package verify, which also run against real exchanges, and with
// tests that need control over the trades.
//
// Day and Info generate trades and exchange info in Binance's formats, with the irregularities of a
// real market. They use fixed seeds and only integers, so every platform gets the same bytes.
package exchangetest
