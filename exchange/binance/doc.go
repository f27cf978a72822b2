// Package binance has the clients of Binance's APIs for spot and for USDⓈ-M perpetuals: signed requests over REST, and
// websocket streams of trades and of the account's orders. It connects to the real
// exchange (Production), its demo mode (Demo), its testnet (Testnet) or a simulated
// exchange (At).
//
// New returns a Client, which implements exchange.Client. Every call stops its
// goroutines before it returns. The node also calls Run, which measures the exchange's
// clock periodically; without it, signed requests measure the clock when needed.
//
// NewFutures returns the client for perpetuals. Both share a core; market.go has the differences
// within it, and the files named futures_* have the rest.
//
// Beyond the guarantees of package link, the client respects the rate limits. Requests wait while a
// limit is exhausted, and orders have priority over reads of low priority (ratelimiter.go). For futures,
// what can wait keeps to half of the limit (pace.go).
//
// API keys have the type exchange.Secret, which prints as "[redacted]". Errors do not contain
// URLs, because those include the signature.
package binance
