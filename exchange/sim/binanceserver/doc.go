// Package binanceserver provides the REST and websocket protocol of Binance for a sim.Engine,
// so that clients written for the real exchange can use the simulated one.
//
// A Server owns the connections, API keys, signatures and request limits. The sim.Engine
// behind it owns orders, balances and trades. The caller starts a Server with Run, which
// serves a listener until its context ends and returns when all connections and goroutines
// have ended.
//
// # Protocol
//
// There are REST endpoints under /api/v3 and /sapi/v1, market streams under /ws and /stream, and the
// WebSocket API under /ws-api/v3. REST and WebSocket API share one table of endpoints, in
// endpoints.go, so a request means the same in both. All types of orders are supported. Of the
// order lists there are only OCOs. Listen keys, which the real exchange has abolished for spot, are not
// implemented there.
//
// # Futures
//
// The Engine's perpetuals, which need sim.Config.Netting, are served in the USDⓈ-M protocol: REST under /fapi, market streams
// under /market, and the user data stream under /private. BTCUSDT.P is BTCUSDT there. It has limits of its own, and shares keys,
// faults and the wallet with spot. The only algo orders are reduce-only stops by the last price. Margin is always isolated,
// whatever a symbol's setting says, and orders are refused in hedge mode. Each trade is one aggregate trade. A restart loses
// settings, listen keys and past funding rates.
//
// # Requests
//
// For each request the Server charges the limits of the client's address, checks API key,
// signature and timestamp, checks the names of the parameters, and calls the handler. The
// Engine checks the deadline of a signed request, timestamp + recvWindow, again immediately
// before it accepts an order. Orders that are rejected before they reach the Engine are
// recorded in its journal too.
//
// # Market streams
//
// Trades are sent in the order in which the Engine made them. Package socket describes their queues.
// The events of the other streams are created from the trades, by one goroutine for each stream.
//
// # Faults
//
// ChangeFaults, Reset and sim.Engine.SetSymbol cause faults that the documentation of the real
// exchange describes. For perpetuals, the Engine also has ShiftMark, HoldStops, Deleverage and Settle.
//
// # Differences from the real exchange
//
// There are no orders of other traders. The best bid and ask, and the only levels of the order
// book, are derived from the newest trade: it was made at one of them, and the other is one tick
// away. Tickers and klines end with the newest trade. A streamed kline is closed by
// the first trade after it, and there is none for a period without trades. An aggregate trade has
// the id of its first trade.
package binanceserver
