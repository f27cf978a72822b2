// Package child starts processes of the running binary for work that is not trusted, limits their memory, and finds out
// why they have crashed.
//
// The parent calls Start, and exchanges values with the process through its standard input and output. The process calls
// Confine. What they send, and for how long, is up to them: a script answers one request after another (package script),
// and a worker runs a single job (package worker).
package child
