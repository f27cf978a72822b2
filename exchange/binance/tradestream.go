package binance

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

// maxStreams is the exchange's limit of streams on a connection.
const maxStreams = 1024

// StreamTrades passes the trades of symbol to sink as they happen; see exchange.Exchange.
func (c *core) StreamTrades(ctx context.Context, symbol string, sink exchange.TradeSink) error {
	return c.trades.Stream(ctx, symbol, sink)
}

// tradeProtocol describes the market streams. Naming the streams in the URL would need no request, but no response
// would tell when they are active. Trades between the handshake and that moment would be lost.
func (c *core) tradeProtocol() link.TradeProtocol {
	return link.TradeProtocol{
		MaxStreams: maxStreams, SymbolsPerRequest: 200,
		// The exchange allows 5 messages a second, of which one is left for a pong.
		RequestEvery: 400 * time.Millisecond, RequestsAtOnce: 2,
		CheckSymbol: c.checkSymbol,
		Dial: func(ctx context.Context) (*link.Conn, error) {
			return c.dial(ctx, c.cfg.StreamURL+c.market.streamPath, cost{highPriority: true}, nil)
		},
		Request:    c.market.newStreamRequest,
		NewHandler: c.newTradeHandler,
	}
}

// dial opens a websocket and calls subscribe with it, unless that is nil. price is the cost of both.
func (c *core) dial(ctx context.Context, address string, price cost, subscribe func(*link.Conn) error) (*link.Conn, error) {
	return c.link.Dial(ctx, link.Socket{
		URL: address, Subscribe: subscribe,
		Reserve: func(ctx context.Context) (func(), error) {
			reserved, err := c.limits.acquire(ctx, price)
			return func() { c.limits.release(reserved, price, nil) }, err
		},
		Rejected: func(path string, r link.Response) error {
			return c.responseError(request{method: http.MethodGet, path: path}, r)
		},
	})
}

// streamRequest is a request on a connection of market streams.
type streamRequest struct {
	ID     int64    `json:"id"`
	Method string   `json:"method"`
	Params []string `json:"params"`
}

func (m *market) newStreamRequest(id int64, subscribe bool, symbols []string) any {
	r := streamRequest{ID: id, Method: "UNSUBSCRIBE"}
	if subscribe {
		r.Method = "SUBSCRIBE"
	}
	for _, symbol := range symbols {
		r.Params = append(r.Params, strings.ToLower(m.name(symbol))+"@"+m.tradeEvent)
	}
	return r
}

func (c *core) newTradeHandler(conn *link.TradeConn) func([]byte) error {
	decoder := TradeDecoder{futures: c.market.futures}
	return func(frame []byte) error {
		switch t, kind, err := decoder.decode(frame); {
		case err != nil:
			c.link.BadFrame(err)
		case kind == frameShutdown:
			conn.ReplaceSoon()
		case kind == frameResponse:
			return handleResponse(conn, frame)
		default:
			conn.Trade(t)
		}
		return nil
	}
}

// handleResponse handles the response to a streamRequest.
func handleResponse(conn *link.TradeConn, frame []byte) error {
	var response struct {
		ID    int64           `json:"id"`
		Error json.RawMessage `json:"error"`
	}
	if err := json.Unmarshal(frame, &response); err != nil {
		return link.BadFrameError{Err: fmt.Errorf("response to a stream request: %w", err)}
	}
	if response.Error != nil {
		return fmt.Errorf("stream request rejected: %.200s", response.Error)
	}
	conn.Answered(response.ID)
	return nil
}
