// Package convert brings the databases of earlier releases into a form from which migrations lead to today's schema.
//
// What users have stored with any release must open with every later one. This comment lists all code that exists for that.
// Its files are named for what they read, and for the last release that wrote it. Identifiers can have that release's commit:
// b596399 is 0.1, and 8bdc121 is 0.2.
//
//	storage/convert/database_v01.go          the database of 0.1; books_v01.go has its settings and positions
//	storage/replicated/converted_v01.go      marks such a database until a new cluster begins with it
//	node/v01                                 begins or joins that cluster
//	strategy/trader/orderids_v01.go          the order ids of 0.1; node/trading/orderids_v01.go knows which have ended
//	exchange/sim/statelog_v01.go             the simulated exchange's state
//	storage/convert/candles_v02.go           a row for each candle
//	storage/replicated/settings_v02.go       stopped books without exits, and commissions without prices
//	strategy/refusal_v05.go                  refusals that are stored as text, in their wording
//	strategy/trader/trail_v05.go             positions that do not say since when they trail
//	exchange/okx/ocoids_v09.go               the ids of OCOs at OKX
//	strategy/postings_v10.go                 positions without postings
//	cluster/consensus/entries_v10.go         entries of the Raft log without a checksum
//	node/history/backtests/warnings_v14.go   saved backtests with all warnings in one text
//	storage/replicated/budgets_v15.go        budgets that losses did not reduce; also strategy/budget_v15.go
//	storage/replicated/feeprices_v15.go      loss limits that deducted fees in BNB themselves
//
// Old entries of the Raft log must replay with their former effects. strategy/version.go has a gate for each rule that has changed.
// node/olddata.go writes a backup before the version of old data rises.
//
// A few lines beside today's code keep these working:
//
//	node/alerts/config.go              former names of alerts' kinds in configuration files
//	cmd/hedgehog/config/container.go   the data directory of volumes from images up to 0.12
//	exchange/human/text.go             paths in a directory with the name ~
//	data/optimize/setting.go           scripts' parameters whose names later became settings
//	storage/market/returned.go         archives of 0.12, which do not record their imports
//	node/app/reports/taxaccount.go     fills that have outlasted a change of the account, up to 0.11
//
// storage/releasedtest has the recorded data of every release for the tests.
package convert
