// Package caution finds settings that are valid, but unlikely to do what the user expects. A start and an optimization give the
// same warnings. Those that need the account or the exchange are in hedgehog/node/app/control.
//
// A warning has no subject and no final punctuation, unless it is a question.
package caution
