// Package wire defines the parts of Binance's protocol that its client and the simulated
// exchange share: the exchange info document, and error responses with their codes. It follows
// Binance's public documentation of its spot API. Exchange info documents also come from files
// that users provide.
//
// The engine of the simulated exchange refuses orders with these codes in every protocol.
package wire
