// Package unclaimed finds coins that the cluster had bought before it was restored or recovered, and that no book holds.
//
// A book that was trading in the restored state recovers its newer orders by itself (trader.Live.Recover). The orders
// of other books are lost: their ids have neither the book's name nor its stop-loss. What they have bought shows only as
// a balance, like the user's own coins. So one node searches the past orders of each symbol whose base asset differs
// from what the books hold, and stores the result in the replicated state (replicated.Unclaimed):
//
//  1. at once, so that the user knows soon;
//  2. again, where something has changed, when no order of the former cluster can arrive any more. This result is final;
//  3. from then on only where a lost order that was open has changed.
//
// Coins stay in the result until a user claims them, or two readings of the account lack them. Sales without a purchase
// (trader.Unbought) stay until the user has released them.
package unclaimed
