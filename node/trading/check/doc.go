// Package check compares the books with the exchange every few seconds, and keeps the evidence on which the protection of
// positions rests. It never trades and never changes a book: it passes its reports to the traders, which alone act.
//
// One reading serves the cluster. The nodes with an account take turns, since each has only a share of the rate limit, and
// the next one stands in if a report is late. All nodes fetch each other's latest report, trades and traders' answers. None
// of that needs a leader, and nothing is stored: no evidence is better than old evidence.
//
// Package strategy/audit has the comparison itself. The node runs one Checker.
package check
