package binance

import (
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
)

// market is how the APIs for spot and for futures differ in the parts that their clients share.
type market struct {
	futures bool
	suffix  string               // what Hedgehog adds to the exchange's name of a symbol
	limits  []exchange.RateLimit // apply until the exchange info has been read
	history pace                 // of requests with exchange.WithHistory

	time, info, prices, order endpoint
	candles                   func(limit int) endpoint
	parseInfo                 func([]byte) (exchange.ExchangeInfo, error)

	streamPath string
	tradeEvent string // the name of the stream of trades, and of its events
	tradeID    string // their field with the id
}

var spotMarket = market{
	limits: defaultLimits(), history: spotHistoryPace,
	time: endpoint{"/api/v3/time", 1}, info: endpoint{"/api/v3/exchangeInfo", 20},
	prices: endpoint{"/api/v3/ticker/price", 4}, order: endpoint{"/api/v3/order", 4},
	candles:    func(int) endpoint { return endpoint{"/api/v3/klines", 2} },
	parseInfo:  wire.ParseExchangeInfo,
	streamPath: "/ws?timeUnit=MICROSECOND", tradeEvent: "trade", tradeID: "t",
}

var futuresMarket = market{
	futures: true, suffix: exchange.PerpetualSuffix, history: historyPace,
	limits: []exchange.RateLimit{
		{Type: "REQUEST_WEIGHT", Interval: "MINUTE", IntervalNum: 1, Limit: 2400},
		{Type: "ORDERS", Interval: "SECOND", IntervalNum: 10, Limit: 300},
		{Type: "ORDERS", Interval: "MINUTE", IntervalNum: 1, Limit: 1200},
	},
	time: endpoint{"/fapi/v1/time", 1}, info: endpoint{"/fapi/v1/exchangeInfo", 1},
	prices: endpoint{"/fapi/v2/ticker/price", 2}, order: endpoint{"/fapi/v1/order", 1},
	candles: func(limit int) endpoint {
		e := endpoint{"/fapi/v1/klines", 5}
		if limit < 100 {
			e.weight = 1
		} else if limit < 500 {
			e.weight = 2
		}
		return e
	},
	parseInfo:  wire.ParseFuturesInfo,
	streamPath: "/market/stream", tradeEvent: "aggTrade", tradeID: "a",
}

// symbol returns Hedgehog's name for one of the exchange.
func (m *market) symbol(name string) string { return name + m.suffix }

// name returns the exchange's name of a symbol.
func (m *market) name(symbol string) string { return strings.TrimSuffix(symbol, m.suffix) }

// translate returns a request as the market takes it. Up to here, its parameters have Hedgehog's name of the symbol.
func (m *market) translate(r request) (request, error) {
	if !m.futures {
		return r, nil
	}
	r.wholeMillis, r.charged = true, true
	if symbol := r.params.Get("symbol"); r.params.Has("symbol") {
		if !exchange.ValidSymbolName(symbol) || !exchange.IsPerpetual(symbol) || symbol == m.suffix {
			return r, fmt.Errorf("%w: %q is not a perpetual", exchange.ErrUnknownSymbol, symbol)
		}
		r.params = maps.Clone(r.params)
		r.params.Set("symbol", m.name(symbol))
	}
	return r, nil
}

// endpoint is a path of the REST API with its request weight.
type endpoint struct {
	path   string
	weight int
}

// get returns a GET request of high priority.
func (e endpoint) get(params url.Values) request {
	return request{method: http.MethodGet, path: e.path, params: params, cost: cost{weight: e.weight, highPriority: true}}
}

// signed is get for a signed request.
func (e endpoint) signed(params url.Values) request {
	return signedRead(e.path, params, cost{weight: e.weight, highPriority: true})
}
