// Package control checks and changes the settings of books, baskets and portfolios.
//
// Any node accepts a change. It commits it to the replicated log, where traders find it.
//
// Answers have warnings, some of which need data from the exchange. A check that gets no answer says so (inquiry.go).
package control
