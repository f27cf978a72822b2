package binanceserver

import (
	"net/http"
	"strings"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/sim/socket"
)

// Error codes of the futures API that package wire does not need.
const (
	codeSymbolStatus    wire.Code = -1122
	codeNoListenKey     wire.Code = -1125
	codeTooManyOpen     wire.Code = -2025
	codeTickSize        wire.Code = -4014
	codePriceBand       wire.Code = -4016
	codeInvalidLeverage wire.Code = -4028
	codeMarginHasOrders wire.Code = -4047
	codeMarginHasSize   wire.Code = -4048
	codeAlgoOnly        wire.Code = -4120
	codeLowerLeverage   wire.Code = -4161
	codeWouldTake       wire.Code = -5022
)

// futures serves the USDⓈ-M API.
type futures struct {
	*Server
	orders      *limiter          // by account
	unsubscribe map[string]func() // from the Engine's reports, by account

	mu         sync.Mutex // guards the fields below; the Engine may be locked before it, never after
	settings   map[holding]settings
	listenKeys map[string]*listenKey // the active ones, by account
	serial     int                   // sequence number of the latest listen key or manual order
	rates      map[string][]exchange.FundingRate
	// fundedSince is when rates begins, or 0. The default rate applies before.
	fundedSince exchange.Micros
}

// holding names an account's position in a symbol.
type holding struct{ account, symbol string }

// object is a JSON object of an answer or event.
type object = map[string]any

// addFutures sets s.futures.
func (s *Server) addFutures() (err error) {
	f := &futures{
		unsubscribe: make(map[string]func()),
		settings:    make(map[holding]settings), listenKeys: make(map[string]*listenKey), rates: make(map[string][]exchange.FundingRate),
	}
	s.futures, f.Server = f, &Server{s.core, api{
		suffix: exchange.PerpetualSuffix, wholeMillis: true, limits: s.cfg.FuturesLimits, open: f.openStream, appendTrade: (*conn).appendAggregate,
		orderCounts: func(account string) []count { return f.orders.counts(limitOrders, account, f.now()) },
		// The real exchange pings every 3 minutes instead of 20 seconds, waits 10 minutes, and accepts 10 messages a second.
		pingInterval: 9 * s.pingInterval, pongWait: 10 * s.pongWait, messagesPerSecond: 2 * s.messagesPerSecond,
	}}
	if f.limiter, err = newLimiter(f.limits, f.cfg.ConnectionsPer5Minutes); err != nil {
		return err
	}
	if f.orders, err = limiterOf(f.limits, limitOrders); err != nil {
		return err
	}
	for _, key := range f.cfg.Keys {
		if f.unsubscribe[key.Account] == nil {
			f.unsubscribe[key.Account] = f.engine.SubscribeReports(key.Account, f.report)
		}
	}
	return nil
}

// close ends the subscriptions and the timers of listen keys.
func (f *futures) close() {
	for account, unsubscribe := range f.unsubscribe {
		unsubscribe()
		f.endListenKey(account)
	}
}

// FuturesWeight returns the request weight that an IP address has used of the futures API in the current interval.
func (s *Server) FuturesWeight(address string) int {
	return s.futures.limiter.usedWeight(address, s.now())
}

func (f *futures) route(mux *http.ServeMux) {
	for i := range futuresEndpoints {
		e := &futuresEndpoints[i]
		mux.HandleFunc(e.rest, func(w http.ResponseWriter, r *http.Request) {
			if until := f.faults.Current().ReadsBannedUntil; r.Method == http.MethodGet && f.now().Before(until) {
				f.writeError(w, socket.ClientOf(r), &rateLimitError{until: until, cause: &wire.Error{
					Status: http.StatusTeapot, Code: wire.CodeTooManyRequests, Message: "Way too many requests; IP banned.",
				}})
				return
			}
			f.serveREST(w, r, e)
		})
	}
	for _, path := range []string{"GET /public", "GET /market", "GET /private"} {
		mux.HandleFunc(path+"/ws", func(w http.ResponseWriter, r *http.Request) {
			f.serveStreams(w, r, r.URL.Query().Get("listenKey"), false)
		})
		mux.HandleFunc(path+"/ws/{streams...}", f.serveRawStream)
		mux.HandleFunc(path+"/stream", f.serveCombinedStream)
	}
}

const (
	futuresOrderParameters = "symbol side type positionSide timeInForce quantity price reduceOnly newOrderRespType selfTradePreventionMode"
	pageParameters         = " startTime endTime limit"
)

// futuresEndpoints lists the operations of the futures API, with the request weights in the exchange's documentation.
var futuresEndpoints = []endpoint{
	{rest: "GET /fapi/v1/ping", weight: fixedWeight(1), handle: (*Server).ping},
	{rest: "GET /fapi/v1/time", weight: fixedWeight(1), handle: (*Server).time},
	{rest: "GET /fapi/v1/exchangeInfo", weight: fixedWeight(1), handle: by((*futures).contracts)},
	{rest: "GET /fapi/v1/aggTrades", weight: fixedWeight(20), params: "symbol fromId" + pageParameters, handle: by((*futures).aggregates)},
	{rest: "GET /fapi/v1/klines", weight: klinesWeight, params: "symbol interval" + pageParameters, handle: func(s *Server, r *request) (any, error) { return s.klinesUpTo(r, 1500) }},
	{rest: "GET /fapi/v2/ticker/price", weight: weightWith("symbol", 1, 2), params: "symbol", handle: by((*futures).prices)},
	{rest: "GET /fapi/v1/premiumIndex", weight: weightWith("symbol", 1, 10), params: "symbol", handle: by((*futures).markPrices)},
	{rest: "GET /fapi/v1/fundingRate", weight: fixedWeight(0), params: "symbol" + pageParameters, handle: by((*futures).fundingRates)},
	{rest: "GET /fapi/v1/fundingInfo", weight: fixedWeight(0), handle: by((*futures).fundingInfo)},

	{rest: "POST /fapi/v1/order", signed: true, placesOrder: true, weight: fixedWeight(0), params: futuresOrderParameters + " newClientOrderId stopPrice", handle: by((*futures).newOrder)},
	{rest: "POST /fapi/v1/order/test", signed: true, weight: fixedWeight(0), params: futuresOrderParameters + " newClientOrderId stopPrice", handle: by((*futures).tryOrder)},
	{rest: "GET /fapi/v1/order", signed: true, weight: fixedWeight(1), params: "symbol orderId origClientOrderId", handle: by((*futures).queryOrder)},
	{rest: "DELETE /fapi/v1/order", signed: true, weight: fixedWeight(1), params: "symbol orderId origClientOrderId", handle: by((*futures).deleteOrder)},
	{rest: "GET /fapi/v1/openOrders", signed: true, weight: weightWith("symbol", 1, 40), params: "symbol", handle: by((*futures).restingOrders)},
	{rest: "GET /fapi/v1/allOrders", signed: true, weight: fixedWeight(5), params: "symbol orderId" + pageParameters, handle: by((*futures).pastOrders)},
	{rest: "GET /fapi/v1/forceOrders", signed: true, weight: weightWith("symbol", 20, 50), params: "symbol autoCloseType" + pageParameters, handle: by((*futures).forcedOrders)},
	{rest: "GET /fapi/v1/userTrades", signed: true, weight: fixedWeight(5), params: "symbol orderId fromId" + pageParameters, handle: by((*futures).userTrades)},

	{rest: "POST /fapi/v1/algoOrder", signed: true, placesOrder: true, weight: fixedWeight(0), params: futuresOrderParameters + " algoType clientAlgoId triggerPrice workingType priceProtect", handle: by((*futures).newAlgo)},
	{rest: "GET /fapi/v1/algoOrder", signed: true, weight: fixedWeight(1), params: "symbol algoId clientAlgoId", handle: by((*futures).queryAlgo)},
	{rest: "DELETE /fapi/v1/algoOrder", signed: true, weight: fixedWeight(1), params: "symbol algoId clientAlgoId", handle: by((*futures).deleteAlgo)},
	{rest: "GET /fapi/v1/openAlgoOrders", signed: true, weight: weightWith("symbol", 1, 40), params: "symbol algoType", handle: by((*futures).openAlgos)},
	{rest: "GET /fapi/v1/allAlgoOrders", signed: true, weight: fixedWeight(5), params: "symbol algoId" + pageParameters, handle: by((*futures).pastAlgos)},

	{rest: "GET /fapi/v3/account", signed: true, weight: fixedWeight(5), handle: by((*futures).account)},
	{rest: "GET /fapi/v3/balance", signed: true, weight: fixedWeight(5), handle: by((*futures).balances)},
	{rest: "GET /fapi/v3/positionRisk", signed: true, weight: fixedWeight(5), params: "symbol", handle: by((*futures).positionRisk)},
	{rest: "GET /fapi/v1/income", signed: true, weight: fixedWeight(30), params: "symbol incomeType" + pageParameters, handle: by((*futures).income)},
	{rest: "GET /fapi/v1/commissionRate", signed: true, weight: fixedWeight(20), params: "symbol", handle: by((*futures).commissionRate)},
	{rest: "GET /fapi/v1/accountConfig", signed: true, weight: fixedWeight(5), handle: by((*futures).accountConfig)},
	{rest: "GET /fapi/v1/positionSide/dual", signed: true, weight: fixedWeight(30), handle: by((*futures).positionMode)},
	{rest: "GET /fapi/v1/symbolConfig", signed: true, weight: fixedWeight(5), params: "symbol", handle: by((*futures).symbolConfig)},
	{rest: "GET /fapi/v1/leverageBracket", signed: true, weight: fixedWeight(1), params: "symbol", handle: by((*futures).brackets)},
	{rest: "POST /fapi/v1/leverage", signed: true, weight: fixedWeight(1), params: "symbol leverage", handle: by((*futures).setLeverage)},
	{rest: "POST /fapi/v1/marginType", signed: true, weight: fixedWeight(1), params: "symbol marginType", handle: by((*futures).setMarginType)},

	{rest: "POST /fapi/v1/listenKey", weight: fixedWeight(1), params: listenKeyParameters, handle: by((*futures).startListenKey)},
	{rest: "PUT /fapi/v1/listenKey", weight: fixedWeight(1), params: listenKeyParameters, handle: by((*futures).extendListenKey)},
	{rest: "DELETE /fapi/v1/listenKey", weight: fixedWeight(1), params: listenKeyParameters, handle: by((*futures).deleteListenKey)},
}

// by adapts a handler of the futures API.
func by(handle func(*futures, *request) (any, error)) func(*Server, *request) (any, error) {
	return func(s *Server, r *request) (any, error) { return handle(s.futures, r) }
}

func klinesWeight(p params) int {
	switch limit := (&request{params: p}).limitUpTo(500, 1500); {
	case limit < 100:
		return 1
	case limit < 500:
		return 2
	case limit <= 1000:
		return 5
	default:
		return 10
	}
}

// bare returns a perpetual's name in the protocol.
func bare(symbol string) string { return strings.TrimSuffix(symbol, exchange.PerpetualSuffix) }

func (f *futures) micros() exchange.Micros { return exchange.MicrosOf(f.now()) }

// ago returns the time that was a duration ago.
func (f *futures) ago(d time.Duration) exchange.Micros { return exchange.MicrosOf(f.now().Add(-d)) }

// week is the longest period of most queries, and their default one.
const week = 7 * exchange.Day

// page selects the rows of a query.
type page struct {
	fromID     int64
	start, end exchange.Micros // end is exclusive
	limit      int
	newest     bool // if there are too many, the answer has the newest
}

// page reads a query for at most span, or from the id in the parameter from on.
func (f *futures) page(r *request, from string, span exchange.Micros, limit int) page {
	p := page{fromID: r.integer(from), limit: limit}
	p.start, p.end = r.timeRange(false)
	p.newest = p.start == 0 && !r.has(from)
	if p.start != 0 && p.end-p.start > span {
		r.fail(refuse(codeIntervalTooBig, "Maximum time interval is %d days.", span/exchange.Day))
	}
	if p.end == 0 && p.start != 0 {
		p.end = p.start + span
	} else if p.end == 0 {
		p.end = f.micros()
	}
	if p.newest {
		p.start = p.end - span
	}
	p.end = exchange.MicrosOfMillis(p.end.Millis() + 1)
	return p
}

// pageOf returns the answers for those of the sorted rows that p selects.
func pageOf[T any](p page, rows []T, key func(*T) (id int64, at exchange.Micros), answer func(*T) object) []object {
	var found []T
	for i := range rows {
		if id, at := key(&rows[i]); id >= p.fromID && at >= p.start && at < p.end {
			found = append(found, rows[i])
		}
	}
	if p.newest {
		found = found[max(0, len(found)-p.limit):]
	}
	return answers(found[:min(len(found), p.limit)], answer)
}

func answers[T any](rows []T, answer func(*T) object) []object {
	all := make([]object, len(rows))
	for i := range rows {
		all[i] = answer(&rows[i])
	}
	return all
}
