// Package exchange defines the market data and order types that the rest of Hedgehog uses, for spot symbols and perpetuals, and
// the interfaces to an exchange. It starts nothing and does no I/O.
//
// It contains trade events, candles, orders, fills, bills, the filters of a symbol, rounding to
// tick and step sizes (Symbol.FloorPrice, Symbol.FloorQuantity) and the check of an order
// against the filters (Symbol.CheckOrder). Prices and quantities are decimals, times are
// microseconds since the Unix epoch (Micros).
//
// # Interfaces
//
// Exchange has the market data and the orders of one account, and states what a cluster needs from an exchange. Client adds what
// a node needs to run it, and is configured by a Config. Its Traits state how the exchange differs from others.
//
// # Implementations
//
//   - exchange/binance has a client for Binance's spot market, and one for its futures.
//   - exchange/okx has the client for OKX. It trades spot, and has only the market data of perpetuals.
//   - exchange/paper keeps orders with play money, and fills them at another client's prices.
//   - exchange/sim is the simulated exchange. Backtests and paper trading use its engine, and its servers speak the protocols
//     of Binance and OKX.
//
// The clients for Binance and OKX share exchange/link. exchange/registry lists the exchanges that users can choose.
// exchange/exchangetest has the test suite of all implementations.
package exchange
