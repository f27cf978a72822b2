// Package okxserver provides the REST and websocket protocol of OKX (API v5) for a sim.Engine, so that clients
// written for OKX can use the simulated exchange.
//
// Its paths begin with /api/v5/ and /ws/v5/. They do not collide with those of package server, so one port can serve
// both, with the same market and accounts. The Engine's symbol BTCUSDT is the instrument BTC-USDT.
//
// # Requests
//
// For each request the Server checks API key, timestamp and signature, charges the limit of the endpoint, and calls
// its handler (endpoints.go). The Engine checks the deadline of a request again immediately before it changes an order.
//
// # Stop orders
//
// The Engine keeps a stop order as one order, and an OCO as two. OKX has one algo order for either, which places a
// new order when it is triggered. view.go derives both from the Engine's orders, so a restart loses neither.
//
// # Perpetuals
//
// Swaps and X-Perps count contracts (swaps.go). The Engine nets their orders, and has their positions (positions.go) and
// funding (bills.go). An entry can carry a stop, which the Server places after the fill (attached.go).
//
// # Differences from OKX
//
// They are listed in docs/reference/simulated-exchange.md.
package okxserver
