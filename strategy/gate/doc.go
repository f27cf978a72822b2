// Package gate makes the symbols of a basket wait for signals. The replicated log and backtests share it.
//
// An entry lets a symbol's strategy begin one deal. The first fill uses the entry up, and the deal lasts until the book has no position.
// An exit, or an entry in the other direction, sells the deal. An entry that follows waits for that sale.
//
// State has no I/O and no clock. Pass on what happens with Receive and Step. Then call Advance, give each book its Signal, and store
// what TakeChanged returns. A trader follows the Signal of its book, but may have an old one. So only Step says whether an order
// may begin a deal.
package gate
