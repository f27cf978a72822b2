// Package backtests runs backtests and checks of scripts for a node, each in a worker process (package worker).
//
// A preview is a backtest that runs at once and is not kept. The others run one at a time: the node creates a Runner and
// calls its Run method. The Runner keeps the latest results in its directory, as ID.json with the figures and the
// script, ID.html with the report, and ID.chart.gz with the chart. When the node stops, unfinished backtests are stored as
// failed. After a crash they are lost.
//
// Searches runs searches for settings (package optimize), one at a time, and keeps their results only in memory.
package backtests
