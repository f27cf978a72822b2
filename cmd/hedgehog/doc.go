// Command hedgehog is the command line of the trading bot. It runs a node or a simulated
// exchange, and controls running nodes through their HTTP API.
//
// Package program has the list of all commands. Each group of commands has a package, and package command has what they share.
// The tests in integration call commands within their own process, and those in e2e run the program as processes.
package main
