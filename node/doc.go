// Package node runs one peer of a cluster: it builds the parts of a node, starts them in
// order and stops them in reverse.
//
// Run is the place to see what a node consists of. The folders below it have the parts. Each row imports only rows below it:
//
//	integration, simulation, checkertest   tests of whole nodes and clusters
//	httpapi                                serves the API and the web UI
//	v01                                    continues a cluster of release 0.1
//	app                                    carries out requests, and reports results and problems
//	parts                                  starts and stops what runs for a symbol
//	trading                                runs the books, and compares them with the exchange
//	history                                imports and copies market data and orders, and runs backtests
//	member, alerts                         take part in the cluster, write backups, and send alerts
//	api, web                               the API's types and client, and the web UI
//	process                                health, logs, metrics, workers and the release number
package node
