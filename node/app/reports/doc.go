// Package reports computes the profit of a period, and prepares fills for tax programs.
//
// Profit starts from the current amounts of each book in the replicated state, and undoes its bookings to find the amounts
// at earlier times. The figures of a period are the difference between its end and its start. So adjacent periods add up, the
// whole history agrees with the current profit, and every node gets the same result.
//
// Results has the figures of one strategy, basket or portfolio. It turns live positions into ledgers (results.go), and likewise those of
// a backtest with the same settings (repeat.go). One function measures both (measure.go). Pairing their positions splits the
// difference (difference.go, causes.go). A node does all this in a worker process (job.go).
package reports
