// Package service has what all subjects need to answer a request: its errors, queries of all nodes, forwarding to a symbol's
// owner, pages and searches.
package service
