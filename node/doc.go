// Package node runs one peer of a cluster: it builds the parts of a node, starts them in
// order and stops them in reverse.
//
// Run is the place to see what a node consists of. The packages below it have the parts:
// member takes part in the cluster, symbols knows the exchange's rules, parts streams and stores,
// trading runs the books, and httpapi serves the API and the page.
package node
