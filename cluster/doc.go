// Package cluster assigns symbols to nodes and makes sure that only one node at a
// time acts for a symbol.
//
// It has two parts, which the node package creates and runs:
//
//   - The Controller runs on the Raft leader. It answers the nodes' lease
//     renewals, plans which node owns which symbol (package assign) and commits
//     the assignments.
//   - The Agent runs on every node. It renews the node's lease, tells the node's
//     Parts which symbols to run, and confirms the release of symbols that the
//     leader has revoked.
//
// Both know symbols by name only, and nothing of trading.
//
// # Handover
//
// While its owner A is alive, a symbol moves to node B in these steps:
//
//  1. The controller commits Next = B. A remains the owner.
//  2. B streams and stores the symbol, and reports that it is ready.
//  3. The controller revokes A's lease for the symbol.
//  4. A stops trading and confirms the release.
//  5. The controller commits B as the owner, with the next epoch.
//  6. B trades as soon as its lease covers the new epoch. A stops streaming.
//
// When A is dead, the controller waits until A's lease has expired by any clock
// within lease.MaxDrift, and then commits B as the owner.
//
// # Health
//
// Renewals carry the node's Health. The controller marks a node as outranked once another one
// has proved to be healthier, and holds back nodes that keep failing (standing.go). Plan then
// divides the symbols among the best nodes, and they move by the usual handover.
//
// # Guarantees
//
// A release is final: a node that has released a symbol never acts under that
// epoch again, even if the answer to an earlier renewal still covers it. The node
// repeats the release to every leader until the symbol has a newer epoch.
//
// A leader neither grants leases nor assigns symbols before it has applied
// everything that was committed before its term. Its assignments are committed in
// its own term or not at all.
//
// The tests here run a controller or an agent alone. Package node/simulation runs
// both in whole simulated clusters with faults.
package cluster
