package okx

import (
	"net/http"

	"hedgehog/exchange/link"
)

// scope says who shares a rate limit.
type scope int

const (
	perAddress scope = iota // the public endpoints, which are not signed
	perAccount
	perSymbol // of an account
)

// endpoint is an endpoint of the REST API with its rate limit.
type endpoint struct {
	method, path string
	limit        int // requests in limitInterval
	scope        scope
}

func get(path string, limit int, s scope) endpoint {
	return endpoint{http.MethodGet, "/api/v5/" + path, limit, s}
}

func post(path string, limit int, s scope) endpoint {
	return endpoint{http.MethodPost, "/api/v5/" + path, limit, s}
}

var (
	getTime        = get("public/time", 10, perAddress)
	getInstruments = get("public/instruments", 20, perAddress)
	getTickers     = get("market/tickers", 20, perAddress)
	getTicker      = get("market/ticker", 20, perAddress)
	getTrades      = get("market/history-trades", 20, perAddress)
	getPastCandles = get("market/history-candles", 20, perAddress)
	getCandles     = get("market/candles", 40, perAddress)

	getFundingRates = get("public/funding-rate-history", 10, perAddress)
	getTiers        = get("public/position-tiers", 10, perAddress)

	getOffered  = get("account/instruments", 20, perAccount)
	getConfig   = get("account/config", 5, perAccount)
	getBalances = get("account/balance", 10, perAccount)
	getFees     = get("account/trade-fee", 5, perAccount)

	getPositions = get("account/positions", 10, perAccount)
	getLeverage  = get("account/leverage-info", 20, perAccount)
	postLeverage = post("account/set-leverage", 20, perAccount)
	getNewBills  = get("account/bills", 5, perAccount)         // of 7 days; the limit is for one second, so a burst must not have more
	getOldBills  = get("account/bills-archive", 5, perAccount) // of 3 months

	postOrder     = post("trade/order", 60, perSymbol)
	postCancel    = post("trade/cancel-order", 60, perSymbol)
	getOrder      = get("trade/order", 60, perSymbol)
	getOpenOrders = get("trade/orders-pending", 60, perAccount)
	getNewOrders  = get("trade/orders-history", 40, perAccount)         // that have ended in the last 7 days
	getOldOrders  = get("trade/orders-history-archive", 20, perAccount) // of 3 months
	getNewFills   = get("trade/fills", 60, perAccount)                  // of 3 days
	getOldFills   = get("trade/fills-history", 10, perAccount)          // of 3 months

	postAlgo       = post("trade/order-algo", 20, perSymbol)
	postCancelAlgo = post("trade/cancel-algos", 20, perSymbol)
	getAlgo        = get("trade/order-algo", 20, perAccount)
	getOpenAlgos   = get("trade/orders-algo-pending", 20, perAccount)
	getEndedAlgos  = get("trade/orders-algo-history", 20, perAccount)

	// newOrders is no endpoint, but the limit of the new orders in all symbols.
	newOrders = endpoint{limit: 1000, scope: perAccount}
)

func (e endpoint) signed() bool { return e.scope != perAddress }

func (e endpoint) badResponse(err error) error { return link.BadResponse(e.method, e.path, err) }
