package okxserver

import (
	"crypto/hmac"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim/socket"
)

// maxBody is the largest body of a request, and the largest message on a websocket, in bytes.
const maxBody = 64 << 10

// endpoint is a method and path of the REST API. It has change if it changes orders, and otherwise query.
type endpoint struct {
	signed bool
	// limit is the number of calls in two seconds: for each account if they are signed, otherwise for each address.
	limit int
	// perInstrument counts each item of a call for its instrument instead.
	perInstrument bool
	query         func(*Server, *request) (any, error)
	// change handles one item of the body, which is an array of up to batch items, or an object if batch is 0.
	change func(*Server, *request) (wire.Result, error)
	batch  int
}

const (
	day = 24 * time.Hour
	// keepHistory is how long OKX keeps orders, algo orders and fills.
	keepHistory = 90 * day
)

var endpoints = map[string]endpoint{
	"GET /api/v5/public/time":            {limit: 10, query: (*Server).time},
	"GET /api/v5/public/instruments":     {limit: 20, query: (*Server).instruments},
	"GET /api/v5/market/ticker":          {limit: 20, query: (*Server).ticker},
	"GET /api/v5/market/tickers":         {limit: 20, query: (*Server).tickers},
	"GET /api/v5/market/books":           {limit: 40, query: (*Server).book},
	"GET /api/v5/market/trades":          {limit: 100, query: trades(500)},
	"GET /api/v5/market/history-trades":  {limit: 20, query: trades(100)},
	"GET /api/v5/market/candles":         {limit: 40, query: (*Server).latestCandles},
	"GET /api/v5/market/history-candles": {limit: 20, query: (*Server).candles},

	"GET /api/v5/public/funding-rate-history": {limit: 10, query: (*Server).fundingRates},
	"GET /api/v5/public/position-tiers":       {limit: 10, query: (*Server).tiers},

	"GET /api/v5/account/instruments": {signed: true, limit: 20, query: (*Server).instruments},
	"GET /api/v5/account/config":      {signed: true, limit: 5, query: (*Server).accountConfig},
	"GET /api/v5/account/balance":     {signed: true, limit: 10, query: (*Server).balance},
	"GET /api/v5/account/trade-fee":   {signed: true, limit: 5, query: (*Server).fees},
	"GET /api/v5/asset/currencies":    {signed: true, limit: 12, query: (*Server).currencies},

	"GET /api/v5/account/positions":     {signed: true, limit: 10, query: (*Server).positions},
	"GET /api/v5/account/leverage-info": {signed: true, limit: 20, query: (*Server).leverageInfo},
	"POST /api/v5/account/set-leverage": {signed: true, limit: 20, query: (*Server).setLeverage},
	"GET /api/v5/account/bills":         {signed: true, limit: 10, query: bills(7 * day)},
	"GET /api/v5/account/bills-archive": {signed: true, limit: 5, query: bills(keepHistory)},

	"POST /api/v5/trade/order":               {signed: true, limit: 60, perInstrument: true, change: (*Server).place},
	"POST /api/v5/trade/batch-orders":        {signed: true, limit: 300, perInstrument: true, change: (*Server).place, batch: 20},
	"POST /api/v5/trade/cancel-order":        {signed: true, limit: 60, perInstrument: true, change: (*Server).cancel},
	"POST /api/v5/trade/cancel-batch-orders": {signed: true, limit: 300, perInstrument: true, change: (*Server).cancel, batch: 20},
	"POST /api/v5/trade/amend-order":         {signed: true, limit: 60, perInstrument: true, change: (*Server).amend},
	"POST /api/v5/trade/amend-algos":         {signed: true, limit: 20, perInstrument: true, change: (*Server).amendAlgo},
	"POST /api/v5/trade/order-algo":          {signed: true, limit: 20, perInstrument: true, change: (*Server).placeAlgo},
	"POST /api/v5/trade/cancel-algos":        {signed: true, limit: 20, perInstrument: true, change: (*Server).cancelAlgo, batch: 10},

	"GET /api/v5/trade/order":                  {signed: true, limit: 60, perInstrument: true, query: (*Server).order},
	"GET /api/v5/trade/orders-pending":         {signed: true, limit: 60, query: (*Server).pendingOrders},
	"GET /api/v5/trade/orders-history":         {signed: true, limit: 40, query: closedOrders(7*day, true)},
	"GET /api/v5/trade/orders-history-archive": {signed: true, limit: 20, query: closedOrders(keepHistory, false)},
	"GET /api/v5/trade/fills":                  {signed: true, limit: 60, query: fills(3 * day)},
	"GET /api/v5/trade/fills-history":          {signed: true, limit: 10, query: fills(keepHistory, "instType")},
	"GET /api/v5/trade/order-algo":             {signed: true, limit: 20, query: (*Server).algoOrder},
	"GET /api/v5/trade/orders-algo-pending":    {signed: true, limit: 20, query: (*Server).pendingAlgos},
	"GET /api/v5/trade/orders-algo-history":    {signed: true, limit: 20, query: (*Server).closedAlgos},
}

// call checks a request and returns the data of its answer.
func (s *Server) call(e endpoint, w http.ResponseWriter, hr *http.Request) (any, error) {
	var body []byte
	var err error
	if hr.Method == http.MethodPost {
		if body, err = io.ReadAll(http.MaxBytesReader(w, hr.Body, maxBody)); err != nil {
			return nil, syntaxError()
		}
	}
	from := caller{agent: hr.UserAgent()}
	if e.signed {
		if from, err = s.authorize(hr, string(body)); err != nil {
			return nil, err
		}
	}
	if hr.Method == http.MethodGet {
		return s.query(e, hr, &request{caller: from, params: queryParams(hr.URL.Query())})
	}
	if !s.cfg.KeyRights.Trade {
		return nil, unauthorized(wire.CodeNoPermission, "This API key doesn't have permission to use this function.")
	}
	if !strings.HasPrefix(hr.Header.Get("Content-Type"), "application/json") {
		return nil, &wire.Error{Status: http.StatusBadRequest, Code: wire.CodeContentType, Message: "The Content-Type must be application/json."}
	}
	items, err := bodyParams(body, e.batch)
	if err != nil {
		return nil, err
	}
	if e.query != nil {
		return s.query(e, hr, &request{caller: from, params: items[0]})
	}
	for _, params := range items {
		if err := s.charge(e, hr, &request{caller: from, params: params}); err != nil {
			return nil, err
		}
	}
	return s.change(e, from, items)
}

func (s *Server) query(e endpoint, hr *http.Request, r *request) (any, error) {
	if err := s.charge(e, hr, r); err != nil {
		return nil, err
	}
	data, err := e.query(s, r)
	if r.err != nil {
		return nil, r.err
	}
	return data, err
}

// change returns the result of each item. An error that does not concern an item is that of the request, unless
// the request has other items.
func (s *Server) change(e endpoint, from caller, items []map[string]string) (any, error) {
	var results []wire.Result
	for _, params := range items {
		result, err := e.change(s, &request{caller: from, params: params})
		result.Code, result.Time = wire.CodeOK, millis(exchange.MicrosOf(s.engine.Now()))
		if err != nil {
			refused := translate(err)
			if refused.Status != http.StatusOK && len(items) == 1 {
				return nil, refused
			}
			result.Code, result.Message = refused.Code, refused.Message
		}
		results = append(results, result)
	}
	return results, nil
}

// charge counts r for the limit of e.
func (s *Server) charge(e endpoint, hr *http.Request, r *request) error {
	key := limitKey{what: hr.Method + " " + hr.URL.Path, who: r.account}
	if !e.signed {
		key.who = socket.ClientOf(hr)
	}
	if e.perInstrument {
		symbol, _ := s.symbol(r.params["instId"]) // unknown instruments share a limit
		key.symbol = symbol.Name
	}
	if !s.limiter.allow(key, e.limit, 2*time.Second) {
		return tooManyRequests()
	}
	return nil
}

// key returns the Key with the name, if it is valid at present.
func (s *Server) key(apiKey string) (Key, bool) {
	key, known := s.keys[apiKey]
	return key, known && s.cfg.KeyRights.Read && !s.faults.Current().KeysRejected
}

// authorize checks the headers of a signed request.
func (s *Server) authorize(r *http.Request, body string) (caller, error) {
	for _, h := range []struct{ name, code string }{
		{wire.HeaderKey, wire.CodeNoKey}, {wire.HeaderPassphrase, wire.CodeNoPassphrase},
		{wire.HeaderSign, wire.CodeNoSignature}, {wire.HeaderTimestamp, wire.CodeNoTimestamp},
	} {
		if r.Header.Get(h.name) == "" {
			return caller{}, unauthorized(h.code, "Request header "+h.name+" cannot be empty.")
		}
	}
	key, valid := s.key(r.Header.Get(wire.HeaderKey))
	timestamp := r.Header.Get(wire.HeaderTimestamp)
	sent, err := time.Parse(time.RFC3339, timestamp)
	switch {
	case !valid:
		return caller{}, unauthorized(wire.CodeInvalidKey, "Invalid OK-ACCESS-KEY.")
	case s.cfg.Demo != (r.Header.Get(wire.HeaderDemo) == "1"):
		return caller{}, unauthorized(wire.CodeWrongEnvironment, "APIKey does not match current environment.")
	case err != nil:
		return caller{}, unauthorized(wire.CodeInvalidTimestamp, "Invalid OK-ACCESS-TIMESTAMP.")
	case s.engine.Now().Sub(sent).Abs() > wire.TimestampLimit:
		return caller{}, timestampExpired()
	case !equal(r.Header.Get(wire.HeaderPassphrase), string(key.Passphrase)):
		return caller{}, unauthorized(wire.CodeWrongPassphrase, "Request header OK-ACCESS-PASSPHRASE incorrect.")
	case !equal(r.Header.Get(wire.HeaderSign), wire.Sign(string(key.Secret), timestamp, r.Method, r.URL.RequestURI(), body)):
		return caller{}, unauthorized(wire.CodeInvalidSignature, "Invalid Sign.")
	}
	from := caller{account: key.Account, agent: r.UserAgent(), deadline: exchange.MicrosOf(sent.Add(wire.TimestampLimit))}
	if text := r.Header.Get(wire.HeaderDeadline); text != "" {
		ms, err := strconv.ParseUint(text, 10, 52)
		if err != nil || ms == 0 {
			return caller{}, invalid(wire.HeaderDeadline)
		}
		from.expTime = exchange.MicrosOfMillis(int64(ms))
	}
	return from, nil
}

func equal(a, b string) bool { return hmac.Equal([]byte(a), []byte(b)) }
