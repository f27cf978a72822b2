// Package control carries out the commands that can move money: settings, baskets, signals, manual orders, limits and halts.
//
// Any node accepts a command. It commits a change of settings or limits to the replicated log, where traders find it. A command
// about an order or a position needs the running trader, so it is forwarded to the symbol's owner (owner.go).
//
// Answers have warnings, some of which need data from the exchange. A check that gets no answer says so (inquiry.go).
package control
