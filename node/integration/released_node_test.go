package integration_test

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/cluster/gossip"
	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/node"
	"hedgehog/node/member"
)

// solitaryNode is a node in virtual time, in a bubble of synctest. Its exchange and its clients reach it
// through pipes in this process. Another node of its cluster, n2, can join it, but answers nothing.
type solitaryNode struct {
	engine *sim.Engine
	hooks  *pipeListener // for signalAddress
	market *pipeListener
	api    *pipeListener
	gossip *fixedGossip
	calls  *peerCalls
	behind time.Duration // how far its clock is behind the exchange's

	instant atomic.Bool // the exchange has no latency
	journal fillJournal // since this start

	ctx     context.Context // ends with the node
	running sync.WaitGroup
}

// startSolitaryNode starts a node with its exchange, and waits until it is ready. stop stops both. What they store is in the
// directories data and exchange below dir.
func startSolitaryNode(t *testing.T, dir string, symbols ...string) (s *solitaryNode, stop func()) {
	t.Helper()
	return startSolitaryNodeWith(t, dir, func(*node.Config, *node.Environment) {}, symbols...)
}

// startSolitaryNodeWith is startSolitaryNode with a change of the node's configuration.
func startSolitaryNodeWith(t *testing.T, dir string, change func(*node.Config, *node.Environment), symbols ...string) (s *solitaryNode, stop func()) {
	t.Helper()
	return startSolitaryNodeBehind(t, dir, 0, change, symbols...)
}

// startSolitaryNodeBehind is startSolitaryNodeWith for a node whose clock is behind the exchange's.
func startSolitaryNodeBehind(t *testing.T, dir string, behind time.Duration, change func(*node.Config, *node.Environment), symbols ...string) (s *solitaryNode, stop func()) {
	t.Helper()
	s, stop = launchSolitaryNode(t, dir, behind, change, symbols...)
	time.Sleep(solitaryStart)
	return s, stop
}

// solitaryStart is the time in which a node elects itself and reads the exchange info.
const solitaryStart = 10 * time.Second

// launchSolitaryNode is startSolitaryNodeBehind without the wait.
func launchSolitaryNode(t *testing.T, dir string, behind time.Duration, change func(*node.Config, *node.Environment),
	symbols ...string) (s *solitaryNode, stop func()) {
	t.Helper()
	s = &solitaryNode{
		behind: behind,
		hooks:  newPipeListener(8443),
		market: newPipeListener(9090), api: newPipeListener(8080),
		gossip: &fixedGossip{changed: make(chan struct{}, 1)}, calls: &peerCalls{ready: make(chan struct{})},
	}
	c := node.DefaultConfig()
	c.Name, c.DataDir, c.Exchange, c.LoopbackOnly = "n1", filepath.Join(dir, "data"), "http://127.0.0.1:9090", false
	env := s.environment()
	change(&c, &env)
	s.openEngine(t, filepath.Join(dir, "exchange"), symbols)
	stopMarket := s.startMarket(t, strings.HasPrefix(c.Exchange, "okx"))
	n, err := node.New(env, c, discardLog())
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	s.ctx = ctx
	s.running.Go(func() {
		defer cancel()
		if err := n.Run(ctx); err != nil && !strings.Contains(err.Error(), "removed from the cluster") { // as POST /dismiss says
			t.Errorf("node ended with: %v", err)
		}
	})
	<-s.calls.ready
	return s, func() {
		cancel()
		s.running.Wait()
		stopMarket()
	}
}

// openEngine opens the exchange's state in dir. Its only trades are those of the test.
func (s *solitaryNode) openEngine(t *testing.T, dir string, symbols []string) {
	t.Helper()
	var listed []exchange.Symbol
	for _, name := range symbols {
		rules, err := sim.SymbolFor(name)
		if err != nil {
			t.Fatal(err)
		}
		listed = append(listed, rules)
	}
	config := sim.DefaultConfig(sim.InfoFor(listed))
	config.DataDir, config.Now = dir, func() time.Time { return time.Now().Add(s.behind) }
	config.Netting = slices.ContainsFunc(symbols, exchange.IsPerpetual)
	config.KeepOrders, config.KeepFills = keptOrders, keptOrders
	config.OnJournalEntry = s.journal.add
	var err error
	if s.engine, err = sim.New(config); err != nil {
		t.Fatal(err)
	}
}

// startMarket serves the engine with the protocol of Binance or OKX. stop also closes the engine.
func (s *solitaryNode) startMarket(t *testing.T, isOKX bool) (stop func()) {
	t.Helper()
	s.market.latency = func(sent []byte) time.Duration {
		if s.instant.Load() {
			return 0
		}
		return marketLatency(sent)
	}
	if isOKX {
		return s.startOKXMarket(t)
	}
	market := orFail(binanceserver.New(binanceserver.DefaultConfig(), s.engine, discardLog()))(t)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- market.Run(ctx, s.market) }()
	return func() {
		cancel()
		if err := errors.Join(<-ended, s.engine.Close()); err != nil {
			t.Errorf("exchange ended with: %v", err)
		}
	}
}

func (s *solitaryNode) startOKXMarket(t *testing.T) (stop func()) {
	t.Helper()
	market := orFail(okxserver.New(okxserver.DefaultConfig(), s.engine, discardLog()))(t)
	server := &http.Server{Handler: market.Handler(http.NotFoundHandler())}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(s.market) }) // it always returns an error
	return func() {
		market.Close()
		err := server.Close()
		serving.Wait()
		if err := errors.Join(err, s.engine.Close()); err != nil {
			t.Errorf("exchange ended with: %v", err)
		}
	}
}

// signalAddress is the address for webhooks, if a solitary node's configuration has one.
const signalAddress = "127.0.0.1:8443"

// environment connects the node to what the test controls.
func (s *solitaryNode) environment() node.Environment {
	env := node.DefaultEnvironment()
	env.Jitter, env.DiskSpace = 0, nil
	env.ListenAPI = func(_ context.Context, address string) (net.Listener, error) {
		if address == signalAddress {
			return s.hooks, nil
		}
		return s.api, nil
	}
	env.Exchange = func(c *exchange.Config) { c.Dial = s.market.dial }
	env.OpenPort = func(context.Context, member.Config, time.Time, *slog.Logger) (member.Port, error) {
		return closedPort{}, nil
	}
	env.OpenCalls = func(member.Port, func(string) (string, error)) member.Calls { return s.calls }
	env.OpenGossip = func(c gossip.Config, _ *slog.Logger) (member.Gossip, error) {
		s.gossip.add(c.Name, s.gossip.Address(), c.Meta)
		return s.gossip, nil
	}
	return env
}

// trade makes the next trade at the exchange.
func (s *solitaryNode) trade(t *testing.T, e exchange.TradeEvent) {
	t.Helper()
	e.ID, e.TradeTime = 1, exchange.MicrosOf(time.Now())
	if last, err := s.engine.Trades(e.Symbol, 0, 1); err == nil && len(last) > 0 {
		e.ID = last[0].ID + 1
	}
	if err := s.engine.Trade(e); err != nil {
		t.Fatalf("trade of %s: %v", e.Symbol, err)
	}
}
