// Package report writes the result of a backtest as a table of figures, a list of positions, CSV, a plot for a
// terminal, an SVG picture of the orders, or an HTML page.
//
// The output is deterministic: the same result gives the same bytes. The package uses no clock, and does not
// depend on the order of maps.
//
// The HTML page is a single file without external resources; its content security policy forbids loading any.
// The charts need no script. The page stays below half a megabyte for runs of any length, because a curve has
// at most 2048 points, Marks merges fills if there are too many for a chart, and at most MaxPositions positions
// are listed. The page of a portfolio grows with the number of backtests.
package report
