package binance_test

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
)

const forReplay = 30 * time.Second

var errReplayed = errors.New("last trade received")

// sequence is a sink that expects all trades of the day in order.
type sequence struct {
	t         *testing.T
	connected int
	next      int64
}

func (s *sequence) Connected(context.Context) error {
	s.connected++
	return nil
}

func (s *sequence) Trade(_ context.Context, trade *exchange.TradeEvent) error {
	if trade.ID != s.next {
		s.t.Errorf("trade %d, want %d", trade.ID, s.next)
	}
	if s.next = trade.ID + 1; trade.ID == exchangetest.FirstDayLastID {
		return errReplayed
	}
	return nil
}

// TestReplayAtFullSpeedLosesNoTrade replays a day over loopback without pauses.
func TestReplayAtFullSpeedLosesNoTrade(t *testing.T) {
	market, err := sim.SymbolFor("XRPETH")
	if err != nil {
		t.Fatal(err)
	}
	log := slog.New(slog.DiscardHandler)
	engine, err := sim.New(sim.DefaultConfig(sim.InfoFor([]exchange.Symbol{market})))
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()
	front, err := binanceserver.New(binanceserver.DefaultConfig(), engine, log)
	if err != nil {
		t.Fatal(err)
	}
	replay, err := sim.NewReplay(sim.DefaultReplay(market.Name), engine, log)
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), forReplay)
	defer cancel()
	serving, stop := context.WithCancel(context.WithoutCancel(ctx))
	ended := make(chan error, 2)
	go func() { ended <- front.Run(serving, listener) }()
	go func() { ended <- replay.Run(ctx, exchangetest.FirstDay.Events()) }()
	cfg := binance.At("http://" + listener.Addr().String())
	client := newClient(t, cfg)
	sink := &sequence{t: t, next: exchangetest.FirstID}
	if err := client.StreamTrades(ctx, market.Name, sink); !errors.Is(err, errReplayed) {
		t.Errorf("stream: %v", err)
	}
	if sink.connected != 1 {
		t.Errorf("connected %d times, want 1", sink.connected)
	}
	client.Close()
	stop()
	for range 2 {
		if err := <-ended; err != nil {
			t.Errorf("simulated exchange: %v", err)
		}
	}
}
