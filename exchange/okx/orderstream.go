package okx

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/sync/errgroup"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
	"hedgehog/exchange/okx/wire"
)

// StreamOrders implements exchange.Exchange. It also returns when the exchange rejects the API key. Normal orders and algo
// orders need a connection each, and each calls the sink's Connected.
func (c *Client) StreamOrders(ctx context.Context, sink exchange.OrderSink) error {
	if c.cfg.APIKey == "" {
		return fmt.Errorf("stream orders: %w", exchange.ErrNoKey)
	}
	shared := &orderSink{turn: newTurn(), sink: sink}
	group, ctx := errgroup.WithContext(ctx)
	for _, f := range []*orderFeed{
		{c, shared, c.cfg.APIURL, wire.ChannelOrders, c.orderUpdates},
		// Both get the API key, so both are at the host of APIURL.
		{c, shared, strings.TrimSuffix(c.cfg.APIURL, privatePath) + businessPath, wire.ChannelAlgos, c.algoUpdates},
	} {
		group.Go(func() error { return c.link.Stream(ctx, f, c.log.With("stream", f.channel)) })
	}
	return group.Wait()
}

// orderSink calls a sink for both feeds, one call at a time. Neither waits for the other to connect.
type orderSink struct {
	turn turn // taken during a call
	sink exchange.OrderSink
}

func (s *orderSink) call(ctx context.Context, f func(exchange.OrderSink) error) error {
	if err := s.turn.take(ctx); err != nil {
		return err
	}
	defer s.turn.give()
	return f(s.sink)
}

// orderFeed is the link.Feed of a private channel.
type orderFeed struct {
	client           *Client
	sink             *orderSink
	address, channel string
	updates          func(ctx context.Context, data []byte) ([]exchange.OrderUpdate, error)
}

func (f *orderFeed) Open(ctx context.Context) (*link.Conn, error) {
	c := f.client
	clock, err := c.link.Clock.Current(ctx)
	if err != nil {
		return nil, err
	}
	instType := wire.Spot
	if c.futures {
		instType = "ANY"
	}
	if err := c.needSwaps(ctx); err != nil {
		return nil, err
	}
	conn, err := c.dial(ctx, f.address, func(conn *link.Conn) error {
		timestamp := formatID(clock.Exchange(c.cfg.Now()).Unix())
		err := ask(conn, "login", wire.Arg{
			APIKey: string(c.cfg.APIKey), Passphrase: string(c.cfg.Passphrase), Timestamp: timestamp, Sign: wire.SignLogin(string(c.cfg.Secret), timestamp),
		})
		if err != nil {
			return err
		}
		return ask(conn, "subscribe", wire.Arg{Channel: f.channel, InstType: instType})
	})
	if errors.Is(err, exchange.ErrStaleTimestamp) {
		_, clockErr := c.link.Clock.Replace(ctx, clock)
		return nil, errors.Join(err, clockErr)
	}
	return conn, err
}

// ask sends a request and waits for its confirmation. Updates that arrive before it can be ignored: the sink's Connected is
// called later, or the connection that is being replaced delivers them.
func ask(conn *link.Conn, op string, arg wire.Arg) error {
	err := conn.Send(wire.Request{Op: op, Args: []wire.Arg{arg}})
	for err == nil {
		var message []byte
		if message, err = conn.ReadMessage(); err != nil {
			break
		}
		var frame wire.Frame
		switch frame, err = decodeFrame(message); {
		case frame.Event == "error", frame.Event == op && frame.Code != "" && frame.Code != wire.CodeOK:
			err = frameError(frame)
		case frame.Event == op && err == nil:
			return nil
		}
	}
	return fmt.Errorf("%s: %w", op, err)
}

func (f *orderFeed) Connected(ctx context.Context) error {
	return f.sink.call(ctx, func(sink exchange.OrderSink) error { return sink.Connected(ctx) })
}

func (f *orderFeed) Read(ctx context.Context, sc *link.StreamConn) error {
	defer sc.EndReplaced(f.client.cfg.Overlap)()
	for {
		message, err := sc.ReadMessage()
		if err != nil {
			return err
		}
		frame, err := decodeFrame(message)
		var updates []exchange.OrderUpdate
		switch {
		case err != nil:
		case frame.Code == wire.CodeUpgradeNotice:
			sc.ReplaceSoon()
		case frame.Event == "error", frame.Event == "channel-conn-count-error": // the subscription has ended
			return frameError(frame)
		case frame.Event == "" && frame.Arg.Channel == f.channel:
			updates, err = f.updates(ctx, frame.Data)
		}
		if err != nil {
			return link.BadFrameError{Err: err} // after the reconnect, the sink queries its orders
		}
		for i := range updates {
			if err := f.sink.call(ctx, func(sink exchange.OrderSink) error { return sink.OrderUpdate(ctx, &updates[i]) }); err != nil {
				return link.SinkError(err)
			}
		}
	}
}

// orderUpdates returns the updates for a frame of normal orders.
func (c *Client) orderUpdates(ctx context.Context, data []byte) ([]exchange.OrderUpdate, error) {
	frames, err := decodeList(data, c.decodeOrderFrame)
	if err != nil {
		return nil, err
	}
	var updates []exchange.OrderUpdate
	for _, frame := range frames {
		views, err := c.viewsOf(ctx, frame.order)
		if err != nil {
			return nil, err
		}
		// The other order of an OCO ends first, or its trader would cancel it. The channel of algo orders can be late or down.
		for _, v := range views {
			if len(v.parts) == 0 && v.Status.Done() && frame.Status == exchange.New {
				updates = append(updates, exchange.OrderUpdate{Order: v.Order})
			}
		}
		for _, v := range views {
			if len(v.parts) == 0 {
				continue
			}
			for i := range frame.fills {
				frame.fills[i].OrderID = v.ID
			}
			updates = append(updates, exchange.OrderUpdate{Order: v.Order, Fills: frame.fills, StopFailed: frame.stopFailed})
		}
	}
	return updates, nil
}

// viewsOf is combine for one order. It needs no request if the order is all that a known algo order has placed.
func (c *Client) viewsOf(ctx context.Context, o order) ([]view, error) {
	if a, ok := c.knownAlgo(o.algoID); ok && a.legs[0].OriginalQuantity.Equal(o.OriginalQuantity) {
		if _, known := a.triggeredLeg([]order{o}); known {
			return a.views([]order{o}), nil
		}
	}
	return c.combine(ctx, []order{o}, nil)
}

// algoUpdates returns the updates for a frame of algo orders. The other channel reports what becomes of a triggered one.
func (c *Client) algoUpdates(_ context.Context, data []byte) ([]exchange.OrderUpdate, error) {
	algos, err := decodeList(data, c.rememberAlgo)
	var updates []exchange.OrderUpdate
	for _, a := range algos {
		for _, v := range a.views(nil) {
			if v.waiting != 0 || v.Status.Done() {
				updates = append(updates, exchange.OrderUpdate{Order: v.Order})
			}
		}
	}
	return updates, err
}
