package paper_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/paper"
	"hedgehog/exchange/sim"
)

// market is a paper.Market whose trades a test makes.
type market struct {
	*sim.Client
	engine *sim.Engine
	last   int64
	keeps  int64 // number of past trades that it has; 0: all
}

func newMarket(tb testing.TB) *market {
	tb.Helper()
	engine, err := sim.New(sim.DefaultConfig(sim.InfoFor([]exchange.Symbol{exchangetest.Symbol()})))
	if err != nil {
		tb.Fatal(err)
	}
	return &market{Client: sim.NewClient(engine, "market", "test"), engine: engine}
}

func (m *market) Run(ctx context.Context) error     { <-ctx.Done(); return context.Cause(ctx) }
func (m *market) Ping(context.Context) error        { return nil }
func (m *market) PingStreams(context.Context) error { return nil }
func (m *market) Close()                            {}
func (m *market) Stats() exchange.ClientStats       { return exchange.ClientStats{} }
func (m *market) ShareLimits(int, int)              {}

func (m *market) Traits() exchange.Traits {
	return exchange.Traits{
		MarketTraits:  exchange.MarketTraits{TradeIDs: exchange.SingleTrades},
		AccountTraits: exchange.AccountTraits{Replaces: true, UnlockedStops: true}, // which paper trading must not adopt
	}
}

func (m *market) Clock() exchange.ClockEstimate {
	now := time.Now()
	return exchange.EstimateClock(exchange.ClockSample{Sent: now, Received: now, Server: now})
}

func (m *market) FundingRates(context.Context, string, exchange.Micros) ([]exchange.FundingRate, error) {
	return nil, exchange.ErrNotSupported
}

func (m *market) TradesFrom(ctx context.Context, symbol string, fromID int64, limit int) ([]exchange.TradeEvent, error) {
	if m.keeps > 0 {
		fromID = max(fromID, m.last-m.keeps+1)
	}
	return m.Client.TradesFrom(ctx, symbol, fromID, limit)
}

// trade makes a trade and returns its id.
func (m *market) trade(tb testing.TB, price, quantity string) int64 {
	tb.Helper()
	m.last++
	err := m.engine.Trade(exchange.TradeEvent{
		Symbol: exchangetest.Symbol().Name, ID: m.last, TradeTime: exchange.MicrosOf(time.Now()),
		Price: exchange.MustParseUnits(price), Quantity: exchange.MustParseUnits(quantity),
	})
	if err != nil {
		tb.Fatal(err)
	}
	return m.last
}

func mustOpen(tb testing.TB, c paper.Config, m paper.Market) *paper.Client {
	tb.Helper()
	client, err := paper.New(c, m, slog.New(slog.DiscardHandler))
	if err != nil {
		tb.Fatal(err)
	}
	return client
}

// counter is a sink that says when it has seen a trade.
type counter struct{ connected, seen chan int64 }

func (s counter) Connected(context.Context) error {
	s.connected <- 0
	return nil
}

func (s counter) Trade(_ context.Context, t *exchange.TradeEvent) error {
	s.seen <- t.ID
	return nil
}

// stream is a running trade stream of a client.
type stream struct {
	market *market
	client *paper.Client
	sink   counter
}

// start streams the symbol's trades through the client until the test ends.
func start(tb testing.TB, m *market, c *paper.Client) stream {
	tb.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	s, ended := stream{m, c, counter{make(chan int64), make(chan int64)}}, make(chan error, 1)
	go func() { ended <- c.StreamTrades(ctx, exchangetest.Symbol().Name, s.sink) }()
	<-s.sink.connected
	tb.Cleanup(func() {
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			tb.Errorf("stream: %v", err)
		}
	})
	return s
}

// pass makes a trade and returns when the sink has seen it. Earlier trades have been matched then.
func (s stream) pass(tb testing.TB, price, quantity string) (id int64) {
	tb.Helper()
	id = s.market.trade(tb, price, quantity)
	<-s.sink.seen
	return id
}

// trade makes a trade and returns when it has been matched, which needs the lease.
func (s stream) trade(tb testing.TB, price, quantity string) (id int64) {
	tb.Helper()
	id = s.pass(tb, price, quantity)
	for {
		last, err := s.client.AwaitMatched(context.Background(), exchangetest.Symbol().Name)
		if err != nil {
			tb.Fatal(err)
		}
		if last >= id {
			return id
		}
	}
}

func TestClientPassesSuite(t *testing.T) {
	open := func(t *testing.T) exchangetest.Fixture {
		m, config := newMarket(t), paper.DefaultConfig()
		var c *paper.Client
		config.Balances = func(context.Context) ([]exchange.Balance, error) {
			balances := c.Changes()
			for asset, free := range exchangetest.Balances() {
				i := slices.IndexFunc(balances, func(b exchange.Balance) bool { return b.Asset == asset })
				if i < 0 {
					balances, i = append(balances, exchange.Balance{Asset: asset}), len(balances)
				}
				balances[i].Free = balances[i].Free.Add(free)
			}
			return balances, nil
		}
		c = mustOpen(t, config, m)
		if _, err := c.ExchangeInfo(t.Context()); err != nil {
			t.Fatal(err)
		}
		stream := start(t, m, c)
		trade := func(price, quantity string) int64 { return stream.trade(t, price, quantity) }
		quirks := exchangetest.Quirks{AnyBalance: true}
		return exchangetest.Fixture{Exchange: c, Client: c, Symbol: exchangetest.Symbol(), Trade: trade, Quirks: quirks}
	}
	exchangetest.Run(t, open)
	exchangetest.RunTraits(t, open)
}

func TestWalletIsTheAccount(t *testing.T) {
	config := paper.DefaultConfig()
	config.Wallet = map[string]decimal.Decimal{"USDT": decimal.New(500, 0), "BTC": decimal.New(1, 0)}
	account, err := mustOpen(t, config, newMarket(t)).Account(t.Context())
	if err != nil || !account.CanTrade || len(account.Balances) != 2 || account.Balances[0].Asset != "BTC" || !account.Balances[1].Free.Equal(decimal.New(500, 0)) {
		t.Errorf("account %+v, %v", account, err)
	}
}

// cluster is what the nodes of a cluster know together.
type cluster struct {
	orders []exchange.OrderUpdate // in the replicated log

	mu    sync.Mutex
	epoch uint64
	owner string
}

// node returns the client of a node.
func (l *cluster) node(t *testing.T, m *market, name string) *paper.Client {
	t.Helper()
	config := paper.DefaultConfig()
	config.Lease = func(string) (uint64, bool) {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.epoch, l.owner == name
	}
	config.Orders = func(context.Context, string) ([]exchange.OrderUpdate, error) { return slices.Clone(l.orders), nil }
	return mustOpen(t, config, m)
}

// move gives the symbol to a node in a new epoch.
func (l *cluster) move(owner string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.epoch++
	l.owner = owner
}

// setLease interrupts the lease of the owner in the same epoch, or returns it.
func (l *cluster) setLease(owner string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.owner = owner
}

func limit(clientID string, side exchange.Side, price string) exchange.OrderRequest {
	return exchange.OrderRequest{
		Symbol: exchangetest.Symbol().Name, ClientID: clientID, Side: side, Type: exchange.Limit,
		Price: decimal.RequireFromString(price), Quantity: decimal.New(100, 0),
	}
}

func mustPlace(t *testing.T, c *paper.Client, o exchange.OrderRequest) exchange.OrderUpdate {
	t.Helper()
	u, err := c.PlaceOrder(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	return u
}

func status(t *testing.T, c *paper.Client, clientID string) exchange.Status {
	t.Helper()
	o, err := c.Order(t.Context(), exchange.OrderRef{Symbol: exchangetest.Symbol().Name, ClientID: clientID})
	if err != nil {
		t.Fatalf("order %s: %v", clientID, err)
	}
	return o.Status
}

func TestNewOwnerContinuesWithTheOrdersOfTheLog(t *testing.T) {
	m, l := newMarket(t), new(cluster)
	first, second := l.node(t, m, "first"), l.node(t, m, "second")
	l.move("first")
	s := start(t, m, first)
	s.trade(t, "0.5", "1")
	deep, high := mustPlace(t, first, limit("deep", exchange.Buy, "0.3")), mustPlace(t, first, limit("high", exchange.Sell, "0.6"))
	bought := mustPlace(t, first, limit("bought", exchange.Buy, "0.45"))
	s.trade(t, "0.44", "1")
	done, err := first.Order(t.Context(), exchange.OrderRef{Symbol: bought.Symbol, ClientID: "bought"})
	if err != nil || done.Status != exchange.Filled {
		t.Fatalf("order %+v, %v", done, err)
	}
	// The log has the state of the order, but its fills were not read yet. That of another one has no outcome.
	pending := exchange.Order{Symbol: bought.Symbol, ClientID: "pending", Side: exchange.Buy, Type: exchange.Limit, Status: exchange.Expired,
		ListID: exchange.NoList, Price: decimal.New(4, -1), OriginalQuantity: decimal.New(100, 0)}
	l.orders = []exchange.OrderUpdate{high, {Order: done}, {Order: pending}, deep}
	l.move("") // the owner fails

	s.pass(t, "0.61", "1") // while nobody trades
	s.pass(t, "0.5", "1")
	l.move("second")
	if got := status(t, second, "high"); got != exchange.Filled {
		t.Errorf("the order that was crossed while nobody traded is %s", got)
	}
	if got := status(t, second, "pending"); got != exchange.Expired {
		t.Errorf("the order without an outcome is %s", got)
	}
	open, err := second.OpenOrders(t.Context(), "")
	if err != nil || len(open) != 1 || open[0].ID != deep.ID || open[0].ClientID != "deep" {
		t.Errorf("open orders %+v, %v, want the deep one", open, err)
	}
	if open, err = first.OpenOrders(t.Context(), ""); err != nil || len(open) != 2 || open[0].ID != deep.ID || open[1].ID != high.ID {
		t.Errorf("the former owner lists the open orders %+v, %v, want those of the log", open, err)
	}
	fills, err := second.Fills(t.Context(), done.Symbol, done.ID)
	if err != nil || len(fills) != 1 || !fills[0].Price.Equal(done.Price) || !fills[0].Quantity.Equal(done.ExecutedQuantity) || !fills[0].Commission.Equal(decimal.New(1, -1)) {
		t.Errorf("fills %+v, %v of the filled order", fills, err)
	}
	next := mustPlace(t, second, limit("next", exchange.Buy, "0.2"))
	if next.ID <= cmp.Or(high.ID, bought.ID) {
		t.Errorf("order id %d after %d", next.ID, bought.ID)
	}
	go func() { <-s.sink.seen }()
	start(t, m, second).trade(t, "0.29", "1")
	if got := status(t, second, "deep"); got != exchange.Filled {
		t.Errorf("the order of the first owner is %s after a trade through its price", got)
	}
}

func TestNewOwnerMatchesWhatTheMarketStillHas(t *testing.T) {
	m, l := newMarket(t), new(cluster)
	l.move("first")
	first := l.node(t, m, "first")
	m.trade(t, "0.5", "1")
	l.orders = []exchange.OrderUpdate{mustPlace(t, first, limit("deep", exchange.Buy, "0.3")), mustPlace(t, first, limit("high", exchange.Buy, "0.4"))}
	for _, price := range []string{"0.29", "0.5", "0.39", "0.5"} {
		m.trade(t, price, "1")
	}
	m.keeps = 2
	l.move("second")
	second := l.node(t, m, "second")
	if deep, high := status(t, second, "deep"), status(t, second, "high"); deep != exchange.New || high != exchange.Filled {
		t.Errorf("the orders are %s and %s, want NEW, since the market has forgotten that trade, and FILLED", deep, high)
	}
}

func TestOrdersAreNotFilledByEarlierTrades(t *testing.T) {
	m, l := newMarket(t), new(cluster)
	l.move("first")
	first := l.node(t, m, "first")
	m.trade(t, "0.3", "1")
	m.trade(t, "0.5", "1")
	time.Sleep(time.Millisecond) // the time of an order is later than that of the trade
	l.orders = []exchange.OrderUpdate{mustPlace(t, first, limit("buy", exchange.Buy, "0.4"))}
	m.trade(t, "0.5", "1")
	l.move("second")
	if got := status(t, l.node(t, m, "second"), "buy"); got != exchange.New {
		t.Errorf("the order is %s, want NEW", got)
	}
}

// An order must not be filled by trades that happened before it was accepted, even if they are matched later.
func TestLateTradesDoNotFillNewerOrders(t *testing.T) {
	for _, missed := range []bool{false, true} { // the trades are late, or read after an interruption
		t.Run(fmt.Sprint("missed=", missed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m, l := newMarket(t), new(cluster)
				l.move("node")
				c := l.node(t, m, "node")
				s := start(t, m, c)
				s.trade(t, "0.5", "1")
				mustPlace(t, c, limit("old", exchange.Buy, "0.35"))
				time.Sleep(time.Second)
				if missed {
					l.setLease("")
					s.pass(t, "0.3", "1")
					s.pass(t, "0.5", "1")
					synctest.Wait()
					l.setLease("node")
				} else {
					m.trade(t, "0.3", "1")
					m.trade(t, "0.5", "1")
				}
				time.Sleep(time.Second)
				mustPlace(t, c, limit("new", exchange.Buy, "0.4"))
				if !missed {
					<-s.sink.seen
					<-s.sink.seen
				}
				s.trade(t, "0.5", "1")
				if before, after := status(t, c, "old"), status(t, c, "new"); before != exchange.Filled || after != exchange.New {
					t.Errorf("the order before the trades is %s and the one after them is %s, want FILLED and NEW", before, after)
				}
				s.trade(t, "0.39", "1")
				if got := status(t, c, "new"); got != exchange.Filled {
					t.Errorf("the new order is %s after a trade through its price", got)
				}
			})
		})
	}
}

func TestMarketOrdersGetTheLatestPriceAfterAnInterruption(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMarket(t)
		c := mustOpen(t, paper.DefaultConfig(), m)
		s := start(t, m, c)
		s.trade(t, "0.5", "1")
		m.trade(t, "0.4", "1") // it does not arrive
		time.Sleep(time.Minute)
		sell := mustPlace(t, c, exchange.OrderRequest{Symbol: exchangetest.Symbol().Name, Side: exchange.Sell, Type: exchange.Market, Quantity: decimal.New(100, 0)})
		if len(sell.Fills) != 1 || !sell.Fills[0].Price.Equal(decimal.New(4, -1)) {
			t.Errorf("fills %+v, want one at 0.4", sell.Fills)
		}
		<-s.sink.seen
	})
}

func TestMarketableLimitOrdersThroughAFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, l := newMarket(t), new(cluster)
		first, second := l.node(t, m, "first"), l.node(t, m, "second")
		l.move("first")
		m.trade(t, "0.5", "1") // no stream delivers the trades
		taker := mustPlace(t, first, limit("taker", exchange.Buy, "0.55"))
		m.trade(t, "0.6", "1")
		time.Sleep(time.Minute)
		maker := mustPlace(t, first, limit("maker", exchange.Buy, "0.55")) // marketable only at the stale price
		l.orders = []exchange.OrderUpdate{{Order: taker.Order}, maker}
		time.Sleep(time.Second)
		m.trade(t, "0.4", "1")
		l.move("second")
		for id, want := range map[int64]string{taker.ID: "0.5", maker.ID: "0.55"} {
			fills, err := second.Fills(t.Context(), taker.Symbol, id)
			if err != nil || len(fills) != 1 || fills[0].Price.String() != want || fills[0].Maker != (id == maker.ID) {
				t.Errorf("fills %+v, %v, want one at %s", fills, err, want)
			}
		}
	})
}

func TestMarketOrdersAndStopsHaveSlippage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, config, symbol := newMarket(t), paper.DefaultConfig(), exchangetest.Symbol().Name
		config.Slippage = decimal.New(5, -4)
		c := mustOpen(t, config, m)
		s := start(t, m, c)
		s.trade(t, "0.5", "1")
		buy := mustPlace(t, c, exchange.OrderRequest{Symbol: symbol, Side: exchange.Buy, Type: exchange.Market, Quantity: decimal.New(100, 0)})
		mustPlace(t, c, exchange.OrderRequest{Symbol: symbol, ClientID: "stop", Side: exchange.Sell, Type: exchange.StopLoss, Quantity: decimal.New(100, 0), StopPrice: decimal.New(45, -2)})
		s.trade(t, "0.4", "1")
		stop, err := c.Order(t.Context(), exchange.OrderRef{Symbol: symbol, ClientID: "stop"})
		if err != nil || buy.QuoteQuantity.String() != "50.025" || stop.QuoteQuantity.String() != "39.98" {
			t.Errorf("bought for %s and sold for %s, %v; want 50.025 and 39.98", buy.QuoteQuantity, stop.QuoteQuantity, err)
		}
	})
}

func TestNodeWithoutTheLeaseFillsNothing(t *testing.T) {
	m, l := newMarket(t), new(cluster)
	l.move("node")
	c := l.node(t, m, "node")
	s := start(t, m, c)
	s.trade(t, "0.5", "1")
	mustPlace(t, c, limit("buy", exchange.Buy, "0.4"))
	reports := make(chan *exchange.OrderUpdate, 10)
	ctx, cancel := context.WithCancel(t.Context())
	connected, ended := make(chan int64), make(chan error, 1)
	go func() { ended <- c.StreamOrders(ctx, updates{connected, reports}) }()
	<-connected

	l.setLease("")
	for _, price := range []string{"0.39", "0.5"} {
		s.pass(t, price, "1")
	}
	if _, err := c.PlaceOrder(t.Context(), limit("other", exchange.Buy, "0.4")); !errors.Is(err, exchange.ErrUnavailable) {
		t.Errorf("an order without the lease: %v", err)
	}
	if len(reports) > 0 {
		t.Errorf("%+v without the lease", <-reports)
	}
	l.setLease("node")
	s.trade(t, "0.5", "1")
	if u := <-reports; u.ClientID != "buy" || u.Status != exchange.Filled || u.Fills[0].TradeID != 2 {
		t.Errorf("%+v, want the fill by the missed trade", u)
	}
	cancel()
	<-ended
}

// updates is an exchange.OrderSink.
type updates struct {
	connected chan int64
	got       chan *exchange.OrderUpdate
}

func (s updates) Connected(context.Context) error {
	s.connected <- 0
	return nil
}

func (s updates) OrderUpdate(_ context.Context, u *exchange.OrderUpdate) error {
	s.got <- u
	return nil
}

func TestBuyOrdersLeaveHalfOfTheOrderLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMarket(t)
		m.trade(t, "0.5", "1")
		c, began := mustOpen(t, paper.DefaultConfig(), m), time.Now()
		var buys sync.WaitGroup
		for i := range 70 {
			buys.Go(func() {
				if _, err := c.PlaceOrder(t.Context(), limit(fmt.Sprint("buy", i), exchange.Buy, "0.4")); err != nil {
					t.Error(err)
				}
			})
		}
		synctest.Wait()
		if open, err := c.OpenOrders(t.Context(), ""); err != nil || len(open) != 50 {
			t.Errorf("%d buy orders, %v; want 50", len(open), err)
		}
		hasty := limit("hasty", exchange.Buy, "0.4")
		hasty.Deadline = exchange.MicrosOf(began.Add(time.Second))
		if _, err := c.PlaceOrder(t.Context(), hasty); !errors.Is(err, exchange.ErrRateLimited) {
			t.Errorf("a buy order that cannot wait: %v", err)
		}
		for i := range 50 {
			mustPlace(t, c, limit(fmt.Sprint("sell", i), exchange.Sell, "0.6"))
		}
		if buys.Wait(); time.Since(began) != 10*time.Second {
			t.Errorf("the other buy orders were placed after %s, want the next interval", time.Since(began))
		}
	})
}
