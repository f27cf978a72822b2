// Package app has everything that users can ask of a node or change in its cluster, as plain methods. Each subject has a
// type, such as admin.Cluster or control.Settings, with only the fields that it uses. New connects them, and App lists them.
// The HTTP API, alerts, Telegram, the live feed and the metrics call them.
//
// The types are in these packages. Each row imports only rows below it:
//
//	orders       manual orders, sales of positions, claims
//	control      settings of books, baskets and portfolios
//	signals      signals of portfolios, and the secrets of webhooks
//	accounts     limits, halts, real money, reconciliation
//	monitor      status, positions, problems, reports, metrics, and why a book does not trade
//	research     scripts, backtests, imports
//	previews     what a stop costs, and the orders and exits that lie ahead of a position
//	marketdata   trades, candles, tickers, exports, replays
//	admin        members, assignments, tokens, the audit log
//	service      errors, queries of all nodes, searches and pages
//
// The other folders, such as effects, problems and reports, each do one job for these packages, and import none of them.
//
// Queries are answered for the whole cluster: a node asks the others and merges their answers. Changes are
// committed to the replicated log, so users can send them to any node.
package app
