package verify

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/gorilla/websocket"

	"hedgehog/exchange"
)

// sink sends the calls of a stream to a channel. Calls of Connected are nil events.
type sink[E any] chan *E

func (c sink[E]) Connected(ctx context.Context) error { return c.send(ctx, nil) }

func (c sink[E]) send(ctx context.Context, event *E) error {
	select {
	case c <- event:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

type tradeSink struct{ sink[exchange.TradeEvent] }

func newTradeSink() tradeSink { return tradeSink{make(sink[exchange.TradeEvent])} }

func (c tradeSink) Trade(ctx context.Context, t *exchange.TradeEvent) error { return c.send(ctx, t) }

type orderSink struct{ sink[exchange.OrderUpdate] }

func (c orderSink) OrderUpdate(ctx context.Context, u *exchange.OrderUpdate) error {
	return c.send(ctx, u)
}

// start runs a stream in a goroutine and waits until its connections are established. end cancels the stream and
// waits for its end.
func start[E any](ctx context.Context, events sink[E], connections int, stream func(context.Context) error) (end func(), err error) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan error, 1)
	go func() { done <- stream(ctx) }()
	//lint:ignore errcheck the stream ends because it is cancelled
	end = func() { cancel(); <-done }
	for connected := 0; connected < connections; {
		select {
		case event := <-events:
			if event == nil {
				connected++
			} else if connected == 0 {
				end()
				return nil, fmt.Errorf("the stream has sent %+v before Connected", event)
			}
		case err = <-done:
			cancel()
			return nil, fmt.Errorf("the stream has ended: %w", cmp.Or(err, io.EOF))
		}
	}
	return end, nil
}

// maxTrades is how many trades tradeStream waits for, and tradeWait for how long.
const (
	maxTrades = 20
	tradeWait = 20 * time.Second
)

func tradeStream(ctx context.Context, s *session) error {
	sink := newTradeSink()
	end, err := start(ctx, sink.sink, 1, func(ctx context.Context) error { return s.Exchange.StreamTrades(ctx, s.symbol.Name, sink) })
	if err != nil {
		return err
	}
	defer end()
	before, err := s.Exchange.TradesFrom(ctx, s.symbol.Name, 0, 1)
	if err != nil {
		return err
	}
	var trades []exchange.TradeEvent
	timeout := time.After(tradeWait)
	for len(trades) < maxTrades && timeout != nil {
		select {
		case t := <-sink.sink:
			if t == nil {
				return skipError("the connection was lost")
			}
			trades = append(trades, *t)
		case <-timeout:
			timeout = nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	if len(trades) == 0 {
		return skipError(fmt.Sprintf("no trade of %s in %s; choose another symbol", s.symbol.Name, tradeWait))
	}
	s.result.Note = fmt.Sprintf("%d trades", len(trades))
	s.checkTrades("the stream", exchange.Live, trades)
	first := trades[0].ID
	if len(before) > 0 && first > before[0].ID+1 {
		s.differ(fmt.Sprintf("the stream continues after the last trade of the REST API, %d", before[0].ID), "its first trade is %d", first)
	}
	if first <= 0 {
		return nil
	}
	var queried []exchange.TradeEvent
	found, err := await(ctx, func() (bool, error) {
		queried, err = s.Exchange.TradesFrom(ctx, s.symbol.Name, first, len(trades))
		return len(queried) == len(trades), err
	})
	if err != nil {
		return err
	}
	if !found {
		s.differ(fmt.Sprintf("the REST API has the %d trades of the stream within %s", len(trades), lag), "%d", len(queried))
		return nil
	}
	s.sameTrades(trades, queried)
	return nil
}

// pingWait is how long the client waits for a message or a ping before it reconnects.
const pingWait = time.Minute

// streamRequests checks a connection for the streams of several symbols.
func streamRequests(ctx context.Context, s *session) error {
	if s.StreamURL == "" {
		return skipError("the exchange is in the same process")
	}
	dialer := *websocket.DefaultDialer
	dialer.NetDialContext = s.Dial
	ws, response, err := dialer.DialContext(ctx, s.StreamURL+"/ws?timeUnit=MICROSECOND", nil)
	if err != nil {
		if response == nil || busy(response.StatusCode) {
			s.Traffic.disturb("a connection was limited or failed")
		}
		return fmt.Errorf("connect to the market streams: %w", err)
	}
	defer ws.Close()
	defer context.AfterFunc(ctx, func() { ws.Close() })()
	opened := time.Now()
	if err := ws.SetReadDeadline(opened.Add(pingWait)); err != nil {
		return err
	}
	answered, pings, pong := 0, 0, ws.PingHandler()
	requests := [][2]string{{"SUBSCRIBE", s.symbol.Name}}
	if s.other != "" {
		requests = append(requests, [2]string{"SUBSCRIBE", s.other}, [2]string{"UNSUBSCRIBE", s.other})
	}
	ws.SetPingHandler(func(payload string) error {
		pings++
		if answered == len(requests) {
			return errPing // there may be no message that ends the wait
		}
		return pong(payload)
	})
	for sent := 0; answered < len(requests) || pings == 0; {
		if sent == answered && sent < len(requests) {
			r := requests[sent]
			sent++
			stream := strings.ToLower(r[1]) + "@trade"
			if err := ws.WriteJSON(map[string]any{"id": sent, "method": r[0], "params": []string{stream}}); err != nil {
				return err
			}
		}
		_, message, err := ws.ReadMessage()
		if errors.Is(err, errPing) {
			break
		}
		if err != nil {
			return fmt.Errorf("%d of %d requests answered and %d pings received after %s: %w",
				answered, len(requests), pings, time.Since(opened).Round(time.Second), err)
		}
		isResponse, err := checkFrame(message, answered+1)
		if err != nil {
			return err
		}
		if isResponse {
			answered++
		}
	}
	s.result.Note = fmt.Sprintf("ping after %s", time.Since(opened).Round(time.Second))
	return nil
}

var errPing = errors.New("ping received")

// checkFrame checks a message on a connection for market streams. It must be a trade, or the
// response to the request with the id.
func checkFrame(message []byte, id int) (isResponse bool, err error) {
	var frame struct {
		ID        int             `json:"id"`
		Result    json.RawMessage `json:"result"`
		Event     string          `json:"e"`
		Time      int64           `json:"E"`
		TradeID   int64           `json:"t"` // keeps it out of TradeTime
		TradeTime int64           `json:"T"`
	}
	err = json.Unmarshal(message, &frame)
	switch {
	case err != nil:
		return false, fmt.Errorf("message %.300s: %w", message, err)
	case frame.ID == id && string(frame.Result) == "null":
		return true, nil
	case frame.ID == 0 && frame.Event == "trade" && frame.Time >= minMicros && frame.TradeTime >= minMicros:
		return false, nil
	default:
		return false, fmt.Errorf(`message %.300s: want {"result":null,"id":%d} or a trade with times in microseconds`, message, id)
	}
}
