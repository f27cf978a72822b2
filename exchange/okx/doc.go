// Package okx is the client of OKX's spot market and perpetuals (API v5). It connects to a Region, to its demo mode, or to a
// simulated exchange (At). Client and Futures implement exchange.Client with the guarantees of package link.
//
// The client translates what OKX does in its own way:
//
//   - OKX accepts a signed request for 30 seconds, longer than a lease lasts. Requests that place or cancel orders
//     therefore get a timestamp that is almost 30 seconds old, and expire with their receive window (rest.go).
//   - Client order ids have letters and digits only, so others are escaped (ids.go).
//   - An order with a stop price is an algo order, which places a new order when it is triggered. Callers see both as one
//     order with the algo order's ids. An OCO is one algo order, and callers see two (algo.go). Algo orders reserve no
//     balance. The LimitMaker of an OCO is placed only when the market reaches its price, and can then take liquidity.
//   - Queries of algo orders have a low limit, so those that are triggered together are read together (triggered.go).
//   - The maximum of market orders and the unpublished minimum of all orders are in US dollars. Symbols have them in the
//     quote asset, with a margin (dollars.go).
//   - An account may trade only some of the listed symbols. The others are restricted (offered.go).
//   - OKX only confirms that it has received a cancellation, so the client queries the order until it has ended (cancel.go).
//   - A LimitMaker that would take liquidity is not rejected, but expires.
//   - Swaps count contracts. NewWithSwaps reads their market data in the base asset, for paper trading (swaps.go).
//     Futures also converts their orders, positions and bills (contracts.go).
//   - OKX refuses an exit that exceeds its position, so Futures repeats it for the position's size (futures.go).
//
// Some of this is not documented by OKX. Package verify asks a demo account about it, with a Probe.
package okx
