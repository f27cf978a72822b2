// Package monitor shows what a cluster does: its status, positions, profits, problems and metrics. It changes nothing.
//
// It reads the replicated state, and asks the owners of symbols for what only their traders know. Package problems derives
// from this what is wrong, and package reports computes the figures of a period.
package monitor
