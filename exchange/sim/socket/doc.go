// Package socket has the connections of the simulated exchange's servers, apart from their protocols.
//
// Each websocket connection has a queue and one goroutine that writes all queued frames at once. When a slow client
// exceeds Config.QueueLimit, its connection is closed; other clients are not affected.
//
// A Conn implements sim.TradeListener. Await sends a websocket ping after the queued trades and returns when the
// pong arrives: a client that processes frames in order has then received all of these trades.
package socket
