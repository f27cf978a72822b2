// Package exchangetest provides a test suite for implementations of exchange.Exchange,
// and generated market data for tests.
//
// The test of an implementation passes a function that returns a Fixture: a new exchange with the symbol and the balances
// defined here, and a function that makes a trade between other users. Run, or RunPerpetuals for an account with only perpetuals,
// verifies what exchange.Exchange documents. RunTraits compares a client's behaviour with its traits.
//
// The tests of this package run them for every protocol of the simulated exchange (protocols_test.go). They also let every request
// of every call that changes orders fail in each way (fence_test.go).
//
// Day and Info generate trades and exchange info in Binance's formats, with the irregularities of a
// real market. They use fixed seeds and only integers, so every platform gets the same bytes.
package exchangetest
