package okx

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
	"hedgehog/exchange/okx/wire"
)

// StreamTrades implements exchange.Exchange.
func (c *Client) StreamTrades(ctx context.Context, symbol string, sink exchange.TradeSink) error {
	return c.trades.Stream(ctx, symbol, sink)
}

func (c *Client) tradeProtocol() link.TradeProtocol {
	return link.TradeProtocol{
		MaxStreams: 500, SymbolsPerRequest: 100,
		// The exchange allows 480 requests an hour.
		RequestEvery: 9 * time.Second, RequestsAtOnce: 60,
		CheckSymbol: func(ctx context.Context, symbol string) error {
			_, err := c.instrument(ctx, symbol)
			return err
		},
		Dial: func(ctx context.Context) (*link.Conn, error) { return c.dial(ctx, c.cfg.StreamURL+businessPath, nil) },
		Request: func(id int64, subscribe bool, symbols []string) any {
			r := wire.Request{ID: formatID(id), Op: "unsubscribe"}
			if subscribe {
				r.Op = "subscribe"
			}
			for _, symbol := range symbols {
				r.Args = append(r.Args, wire.Arg{Channel: wire.ChannelTrades, InstID: c.knownID(symbol)})
			}
			return r
		},
		NewHandler: func(conn *link.TradeConn) func([]byte) error {
			return func(message []byte) error { return c.handleTrades(conn, message) }
		},
	}
}

func (c *Client) handleTrades(conn *link.TradeConn, message []byte) error {
	frame, err := decodeFrame(message)
	var trades []exchange.TradeEvent
	switch {
	case err != nil:
	case frame.Event == "subscribe":
		conn.Subscribed(c.symbolOf(frame.Arg.InstID))
	case frame.Code == wire.CodeUpgradeNotice:
		conn.ReplaceSoon()
	case frame.Code == wire.CodeUnknownChannel: // a delisted symbol must not end the streams of the others
		id, _ := strconv.ParseInt(frame.ID, 10, 64) // no request has the id 0
		conn.Refused(id, frameError(frame))
	case frame.Event == "error":
		return fmt.Errorf("stream request rejected: %v", frameError(frame))
	case frame.Event == "" && frame.Arg.Channel == wire.ChannelTrades:
		trades, err = decodeList(frame.Data, c.parseAnyTrade)
	}
	if err != nil {
		c.link.BadFrame(err)
	}
	for i := range trades {
		trades[i].EventTime = trades[i].TradeTime // the exchange does not say when it has sent them
		conn.Trade(&trades[i])
	}
	return nil
}

// dial opens a websocket and calls subscribe with it, unless that is nil.
func (c *Client) dial(ctx context.Context, address string, subscribe func(*link.Conn) error) (*link.Conn, error) {
	return c.link.Dial(ctx, link.Socket{
		URL: address, Subscribe: subscribe,
		Heartbeat: "ping", // the exchange closes a connection that is silent for 30 seconds
		Rejected: func(path string, r link.Response) error {
			return statusError(endpoint{method: http.MethodGet, path: path}, r.Status)
		},
	})
}

// decodeFrame decodes a message. The answer to a heartbeat is an empty frame.
func decodeFrame(message []byte) (frame wire.Frame, err error) {
	if string(message) != "pong" {
		err = json.Unmarshal(message, &frame)
	}
	return frame, err
}

func frameError(f wire.Frame) error { return explain(&wire.Error{Code: f.Code, Message: f.Message}) }
