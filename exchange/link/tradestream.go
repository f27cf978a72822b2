package link

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"hedgehog/exchange"
)

// TradeProtocol describes the exchange's streams of trades.
type TradeProtocol struct {
	// MaxStreams is the number of symbols that share a connection.
	MaxStreams int
	// SymbolsPerRequest, RequestEvery and RequestsAtOnce limit the requests on a connection.
	SymbolsPerRequest int
	RequestEvery      time.Duration
	RequestsAtOnce    int
	// CheckSymbol returns exchange.ErrUnknownSymbol if a symbol does not exist.
	CheckSymbol func(ctx context.Context, symbol string) error
	// Dial opens a connection without streams.
	Dial func(context.Context) (*Conn, error)
	// Request returns the message that subscribes to the trades of the symbols, or unsubscribes.
	Request func(id int64, subscribe bool, symbols []string) any
	// NewHandler returns the function that decodes the messages of c and calls its methods. An error ends the connection.
	NewHandler func(c *TradeConn) func(frame []byte) error
}

// TradeStreams has the trade streams of a client. It is safe for concurrent use.
type TradeStreams struct {
	link     *Link
	protocol TradeProtocol

	groupsMu sync.Mutex
	groups   []*tradeGroup

	test testDial
}

// NewTradeStreams returns TradeStreams without connections.
func NewTradeStreams(l *Link, p TradeProtocol) *TradeStreams {
	return &TradeStreams{link: l, protocol: p}
}

// Stream implements exchange.Exchange.StreamTrades. If sink is slow, only its own trades wait.
//
// Between two calls of sink.Connected no trade is repeated. Trade ids rise, except when
// the exchange restarts them or sends a wrong one, which the sink has to handle.
func (s *TradeStreams) Stream(ctx context.Context, symbol string, sink exchange.TradeSink) error {
	log := s.link.log.With("symbol", symbol)
	if err := s.link.retry(ctx, log, func(ctx context.Context) error { return s.protocol.CheckSymbol(ctx, symbol) }); err != nil {
		return err
	}
	g, f := s.joinGroup(symbol)
	defer s.leaveGroup(g, symbol)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(g.running, func() { cancel(context.Cause(g.running)) })()
	return f.queue.Deliver(ctx, plausibleTrades{sink, s.link})
}

// joinGroup adds a feed of the symbol to a group that has room, or to a new one.
func (s *TradeStreams) joinGroup(symbol string) (*tradeGroup, *tradeFeed) {
	s.groupsMu.Lock()
	defer s.groupsMu.Unlock()
	for _, g := range s.groups {
		if f := g.join(symbol); f != nil {
			return g, f
		}
	}
	g := newTradeGroup(s.link, s.protocol)
	s.groups = append(s.groups, g)
	return g, g.join(symbol)
}

// leaveGroup removes the symbol's feed. If the group has no others, leaveGroup closes its
// connection.
func (s *TradeStreams) leaveGroup(g *tradeGroup, symbol string) {
	s.groupsMu.Lock()
	empty := g.leave(symbol)
	if empty {
		s.groups = slices.DeleteFunc(s.groups, func(other *tradeGroup) bool { return other == g })
	}
	s.groupsMu.Unlock()
	if empty {
		g.close()
	}
}

// plausibleTrades is a sink that skips trades that cannot be real.
type plausibleTrades struct {
	exchange.TradeSink
	link *Link
}

func (p plausibleTrades) Trade(ctx context.Context, t *exchange.TradeEvent) error {
	err := p.link.checkTrade(ctx, t)
	if errors.Is(err, errImplausible) {
		p.link.BadFrame(err)
		return nil
	}
	if err != nil {
		return err
	}
	return p.TradeSink.Trade(ctx, t)
}
