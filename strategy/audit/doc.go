// Package audit compares the books with what the exchange reports. It is free of I/O and clocks, and relies on no stream
// and no trader. Check asks four questions, none of which needs to know a cause:
//
//   - Orders: do the books and the exchange have the same orders of the cluster?
//   - Coins: does the account have what the books hold, and does no other order need it?
//   - Positions: does the account have the books' position in each perpetual, and does its stop come before the liquidation?
//   - Exits: is everything sold that should be?
//
// A Report also compares the figures of perpetuals: leverage, entry price, margin and wallet. Late bills explain most differences, so
// these wait for minutes.
//
// Books and exchange are never read at the same moment, so a single Finding means nothing. A Report follows the findings
// from one reading to the next, and only those that last count. Evidence decides with the latest report whether the
// protection that the books claim for a position is confirmed.
//
// Package node/trading/check makes the readings.
package audit
