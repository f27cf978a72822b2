// Package restored completes the account's orders and fills after a restore.
//
// The restore stores the periods that the files beside its backup lack, as replicated.MissingOrders. So every node and every later
// backup knows them, and exports name them. One node runs the Fetcher, which asks the exchange:
//
//  1. at once, for the symbols that the cluster has used;
//  2. when no order of the former cluster can arrive any more, for these again and for all other symbols, since a strategy can have
//     been started after the backup. Of the other symbols, it stores only those that have orders of the cluster.
//
// Then it replaces the periods by the parts that the exchange no longer lists. The other nodes copy the orders as usual.
package restored
