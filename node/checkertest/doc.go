// Package checkertest checks a test run of a cluster against Hedgehog's guarantees, such as
// one trader per symbol, no order sent twice, and no gaps in the stored trades. The rules
// are the constants of type Rule.
//
// It is the equivalent of a checker in Jepsen. It is used by the simulation
// (node/simulation) and by the fault tests with real processes (cmd/hedgehog/e2e).
//
// While the cluster runs, pass each change of a symbol's owner to Checker.RecordAssignment
// and each entry of the exchange's journal to Checker.RecordEntry. If the test sees what the
// nodes apply of the replicated log, it also passes steps and statuses of books to
// Checker.RecordStep and Checker.RecordStatus (Config.LogRecorded). At the end, when the
// nodes have stored everything, call Checker.CheckBalances with the balances that the
// exchange reports, and Checker.CheckDatabases with the content of the nodes' databases,
// which ReadDatabase reads. Checker.Violations returns what was found.
//
// A History records the calls of the cluster's users, and checks that their results are
// linearizable.
//
// Limitations: the checker does not see requests that never reached the exchange. It cannot
// tell which incarnation of a node has sent an order, because the user agent contains only
// the node's name. It supports a single exchange account.
package checkertest
