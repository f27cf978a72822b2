// Package output has the types for what running a script shows to its author: findings and printed lines. Unlike
// package script, it does not link the interpreter, so clients of the API can import it.
package output
