// Package script runs strategies that users write in Starlark, a dialect of Python without I/O and
// clock.
//
// A script is not trusted. It runs in a process of the same binary (package child), which has a limit of memory,
// and is killed when a decision takes too long. Each Host has a child of its own, so that a script
// never holds up another book. The child only computes: it gets candles and positions through a pipe,
// and returns orders. Main is the child's main function.
//
// The top level of a script can build series (package series), for which its operators are rewritten. A script with entry
// and exit in place of decide is only loaded in the child: its graph is evaluated by the caller.
//
// In a backtest, whose next candles are known, the child decides for many candles at once. This keeps
// the number of round trips low.
package script
