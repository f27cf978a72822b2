// Package link has the parts of an exchange's client that do not depend on the exchange's protocol. A client creates one
// Link and describes its exchange in a Protocol and a TradeProtocol.
//
// A Link guarantees:
//
//   - Signed requests cannot arrive late. Window returns how long the exchange may accept a request, by an estimate of
//     its clock (clock.go), and only if Config.Guard allows that (window.go). The time to connect does not count.
//   - Orders are not duplicated. An order that the exchange may have accepted is not sent again, but queried by its
//     client order id. Place never concludes from this query that the order does not exist, because the exchange can
//     accept it later (place.go). A late response still counts, and a download continues while bytes arrive (request.go).
//   - Requests that wait for a rate limit pass in a fixed order, and one that waits holds up only those of its kind (queue.go).
//   - Trade streams share connections (tradegroup.go, tradeconn.go). Each symbol has a queue of its own, so a slow sink
//     delays only its own trades. If it falls too far behind, its queue is dropped and its Connected is called again. A
//     pong is sent when the sinks have processed all earlier trades, but after 10 seconds at most.
//   - Connections are replaced before the exchange closes them for their age, and when it announces their end. The old
//     one is read until the new one has all streams, so no event is missed (stream.go).
//
// Every call stops its goroutines before it returns. Errors do not contain URLs, because those can include a signature.
// The tests of the clients cover this package.
package link
