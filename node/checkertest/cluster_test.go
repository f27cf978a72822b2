package checkertest_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/checkertest"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/trader"
)

// testCluster simulates two nodes that take turns in trading a symbol with several books, to
// record a valid run. It uses the real strategies, traders, matching engine and databases, and a
// minimal replacement for the rest of a node.
type testCluster struct {
	tb     testing.TB
	record runRecord
	rules  exchange.Symbol
	engine *sim.Engine
	client *sim.Client // of the owner
	random *rand.Rand
	now    time.Time
	price  int64 // in ticks
	trade  int64 // id of the last trade

	settings  []strategy.Settings
	traders   []trader.Live
	reports   []exchange.OrderUpdate                  // not processed yet
	states    map[string]strategy.BookState           // in the log, by book
	positions map[string]map[int64]*strategy.Position // in the log, by book and number

	node          string
	epoch         int64
	dbs           map[string]*storage.DB
	paths         map[string]string
	log           []replicated.Entry
	pendingWrites map[string]market.Batch // by node
}

// bookSettings returns the settings of the books that trade the symbol.
func bookSettings() []strategy.Settings {
	books := []strategy.Settings{strategy.DefaultSettings("naive"), strategy.DefaultSettings("dca"), strategy.DefaultSettings("grid")}
	for i := range books {
		books[i].Status, books[i].Budget, books[i].Pause = strategy.On, dec("200"), 0
	}
	books[0].Params = strategy.Params{"chunks": dec("4"), "buy_down_interval": dec("0.0005"), "profit_target": dec("0.001"), "rebuy_interval": dec("0.001")}
	books[1].Params = strategy.Params{"safety_orders": dec("3"), "deviation": dec("0.002"), "profit_target": dec("0.001")}
	books[1].StopLoss = dec("0.01") // placed at the exchange as part of an OCO order list
	books[2].Params = strategy.Params{"lower": dec("0.49"), "upper": dec("0.51"), "levels": dec("5")}
	return books
}

// newTestCluster returns a cluster that has not traded yet. If the seed is even, the account pays
// its commissions in BNB.
func newTestCluster(tb testing.TB, seed uint64, partial bool) *testCluster {
	tb.Helper()
	rules, err := sim.SymbolFor(symbol)
	if err != nil {
		tb.Fatal(err)
	}
	bnb, err := sim.SymbolFor("BNBUSDT")
	if err != nil {
		tb.Fatal(err)
	}
	c := &testCluster{
		tb: tb, rules: rules, random: rand.New(rand.NewPCG(seed, 0)), now: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), price: 5000,
		settings: bookSettings(), states: make(map[string]strategy.BookState), positions: make(map[string]map[int64]*strategy.Position),
		dbs: make(map[string]*storage.DB), paths: make(map[string]string), pendingWrites: make(map[string]market.Batch),
	}
	c.record.cfg = checkertest.DefaultConfig([]exchange.Symbol{rules})
	c.record.cfg.Budget, c.record.cfg.LogRecorded = c.settings[0].Budget, true
	c.record.initial = map[string]decimal.Decimal{"USDT": dec("100000"), "BNB": dec("10")}
	cfg := sim.DefaultConfig(sim.InfoFor([]exchange.Symbol{rules, bnb}))
	cfg.Balances, cfg.PartialFills = c.record.initial, partial
	cfg.Now = func() time.Time { return c.now }
	cfg.OnJournalEntry = func(e sim.JournalEntry) { c.record.events = append(c.record.events, event{entry: &e}) }
	if c.engine, err = sim.New(cfg); err != nil {
		tb.Fatal(err)
	}
	if seed%2 == 0 {
		c.engine.PayCommissionsInBNB(true)
		price := exchange.Trade{ID: 1, Time: c.micros(), Price: 300e8, Quantity: 1e8}
		if err := c.engine.Trade(price.Event(bnb.Name)); err != nil {
			tb.Fatal(err)
		}
	}
	c.engine.SubscribeReports(account, func(r sim.Report) { c.reports = append(c.reports, *r.Update.OrderUpdate()) })
	return c
}

// openStores creates databases for the nodes. Without them, nothing is stored.
func (c *testCluster) openStores() {
	c.tb.Helper()
	for _, node := range []string{"a", "b"} {
		c.paths[node] = filepath.Join(c.tb.TempDir(), "hedgehog.db")
		db, err := storage.Open(c.tb.Context(), c.paths[node])
		if err != nil {
			c.tb.Fatal(err)
		}
		c.tb.Cleanup(func() { _ = db.Close() }) // all data is already written
		c.dbs[node] = db
	}
	c.commit(replicated.Command{Seed: []string{symbol}})
}

// commit appends a command to the log.
func (c *testCluster) commit(command replicated.Command) {
	c.tb.Helper()
	data, err := command.Encode()
	if err != nil {
		c.tb.Fatal(err)
	}
	c.log = append(c.log, replicated.Entry{Index: uint64(len(c.log) + 1), Term: 1, Data: data})
}

// flush writes all committed and collected data to the databases.
func (c *testCluster) flush() {
	c.tb.Helper()
	for name, db := range c.dbs {
		results, err := db.Replicated.ApplyEntries(c.tb.Context(), c.log)
		if err != nil {
			c.tb.Fatalf("node %s: %v", name, err)
		}
		for i, r := range results {
			if r.Err != nil {
				c.tb.Fatalf("node %s: entry %d: %v", name, i+1, r.Err)
			}
		}
		if _, err := db.Market.Write(c.tb.Context(), c.pendingWrites[name]); err != nil {
			c.tb.Fatalf("node %s: %v", name, err)
		}
	}
}

func (c *testCluster) micros() exchange.Micros { return exchange.MicrosOf(c.now) }

// handOver assigns the symbol to the node, which reads the existing orders from the
// exchange and continues with the positions in the log.
func (c *testCluster) handOver(node string) {
	c.tb.Helper()
	c.step()
	c.now = c.now.Add(time.Second)
	c.node, c.epoch, c.client = node, c.epoch+1, sim.NewClient(c.engine, account, agent(node))
	c.commit(replicated.Command{Assign: []replicated.Assignment{{Symbol: symbol, Node: node, Incarnation: 1, Epoch: c.epoch, Since: c.micros()}}})
	c.record.events = append(c.record.events, event{assigned: &assignment{c.micros(), node, uint64(c.epoch)}})
	var updates []exchange.OrderUpdate
	for _, o := range c.engine.AllOrders(account, symbol, sim.OrderQuery{Limit: 1000}) {
		fills := c.engine.Fills(account, symbol, sim.FillQuery{OrderID: o.ID, Limit: 1000})
		updates = append(updates, exchange.OrderUpdate{Order: o.Order, Fills: fills})
	}
	trades, err := c.engine.Trades(symbol, max(1, c.trade-5), 10) // includes trades that the other node has stored as well
	if err != nil {
		c.tb.Fatal(err)
	}
	c.store(trades, updates)
	c.traders = nil
	for _, s := range c.settings {
		c.startTrader(s)
	}
}

// startTrader starts the trader of a book from its latest step.
func (c *testCluster) startTrader(s strategy.Settings) {
	c.tb.Helper()
	definition, err := builtin.Find(s.Strategy)
	if err != nil {
		c.tb.Fatal(err)
	}
	state := c.states[s.Book]
	state.Epoch = c.epoch
	config := trader.LiveConfig{
		Config: trader.Config{
			Definition: definition,
			Settings:   s,
			Prefix:     trader.Prefix("abcde", 1, symbol, s.Book),
			Market:     strategy.Market{Symbol: c.rules, Fee: dec("0.001")},
		},
		State: state,
	}
	stored := c.positions[s.Book]
	for _, number := range slices.Sorted(maps.Keys(stored)) {
		if p := stored[number]; p.End == 0 {
			config.Positions = append(config.Positions, p.Clone())
		}
	}
	b := trader.NewLive(config)
	if err := b.Start(c.micros()); err != nil {
		c.tb.Fatal(err)
	}
	c.traders = append(c.traders, b)
	c.perform(b)
}

// store collects data that the owner will write to its database.
func (c *testCluster) store(trades []exchange.TradeEvent, updates []exchange.OrderUpdate) {
	b := c.pendingWrites[c.node]
	for i := range trades {
		b.Trades = append(b.Trades, &trades[i])
	}
	for i := range updates {
		b.Orders = append(b.Orders, &updates[i])
	}
	c.pendingWrites[c.node] = b
}

// step generates a trade and lets the owner react to it.
func (c *testCluster) step() {
	c.tb.Helper()
	if c.node == "" {
		return
	}
	c.now = c.now.Add(time.Duration(1+c.random.IntN(400)) * time.Millisecond)
	c.trade++
	// The price rises slowly, so that a position bought at a high price is sold
	// eventually.
	c.price += c.random.Int64N(41) - 20 + (5000+c.trade/3-c.price)/10
	t := exchange.TradeEvent{
		Symbol: symbol, ID: c.trade, Price: exchange.Units(c.price) * 1e4, Quantity: exchange.Units(1+c.random.Int64N(1000)) * 1e7,
		TradeTime: c.micros(),
	}
	if err := c.engine.Trade(t); err != nil {
		c.tb.Fatal(err)
	}
	for _, b := range c.traders {
		b.Trade(c.micros(), t.Trade())
		c.perform(b)
	}
	c.store([]exchange.TradeEvent{t}, nil)
	c.processReports()
}

// processReports passes the reports of the exchange to the traders and the database.
func (c *testCluster) processReports() {
	c.tb.Helper()
	for len(c.reports) > 0 {
		update := c.reports[0]
		c.reports = c.reports[1:]
		c.store(nil, []exchange.OrderUpdate{update})
		for _, b := range c.traders {
			b.Update(c.micros(), &update)
			c.perform(b)
		}
	}
}

// perform performs the actions of a trader at once.
func (c *testCluster) perform(b trader.Live) {
	c.tb.Helper()
	for actions := b.Actions(); len(actions) > 0; actions = b.Actions() {
		for _, a := range slices.Clone(actions) {
			c.performOne(b, a)
		}
	}
}

func (c *testCluster) performOne(b trader.Live, a trader.Action) {
	c.tb.Helper()
	switch a.Kind {
	case trader.Commit:
		step, err := b.Step()
		if err != nil {
			c.tb.Fatal(err)
		}
		c.commitStep(step)
		b.Committed(c.micros())
	case trader.Send:
		updates, err := trader.Place(c.tb.Context(), c.client, &a, nil)
		if err != nil {
			b.SendFailed(c.micros(), a.Order.ClientID, err)
			return
		}
		for i := range updates {
			b.Update(c.micros(), &updates[i])
		}
	case trader.Cancel:
		o, err := c.client.CancelOrder(c.tb.Context(), a.Ref)
		if err != nil {
			b.CancelFailed(c.micros(), a.Ref.ClientID, err)
			return
		}
		b.Update(c.micros(), &exchange.OrderUpdate{Order: o})
	case trader.Query:
		o, err := c.client.Order(c.tb.Context(), a.Ref)
		if err != nil {
			b.QueryFailed(c.micros(), a.Ref.ClientID, err)
			return
		}
		b.Update(c.micros(), &exchange.OrderUpdate{Order: o})
	case trader.Fills:
		fills, err := c.client.Fills(c.tb.Context(), symbol, a.Ref.ID)
		if err != nil {
			c.tb.Fatal(err)
		}
		b.Fills(c.micros(), a.Ref.ClientID, fills)
	case trader.Balance: // after a change of owner, a sell order can be sent before the fills of the former one arrive
		balances := c.engine.Account(account).Balances
		i := slices.IndexFunc(balances, func(b exchange.Balance) bool { return b.Asset == c.rules.BaseAsset })
		b.Available(c.micros(), trader.Coins{Free: balances[i].Free, Missing: decimal.Zero})
	default:
		c.tb.Fatalf("action %d was not expected", a.Kind)
	}
}

func (c *testCluster) commitStep(step strategy.Step) {
	c.tb.Helper()
	c.commit(replicated.Command{Step: &replicated.StepChange{Node: c.node, Step: step}})
	c.record.events = append(c.record.events, event{step: &step})
	c.states[step.Book] = step.BookState
	if c.positions[step.Book] == nil {
		c.positions[step.Book] = make(map[int64]*strategy.Position)
	}
	for _, p := range step.Positions {
		c.positions[step.Book][p.Number] = p
	}
}

// cancel cancels a random open order, as a user might do.
func (c *testCluster) cancel() {
	c.tb.Helper()
	open := c.engine.OpenOrders(account, symbol)
	if len(open) == 0 {
		return
	}
	o := open[c.random.IntN(len(open))]
	_, err := c.engine.Cancel(sim.CancelRequest{Account: account, UserAgent: "curl/8.0", Ref: exchange.OrderRef{Symbol: symbol, ID: o.ID}})
	if err != nil {
		c.tb.Fatal(err)
	}
}

func agent(node string) string { return fmt.Sprintf("hedgehog/1.0 (%s)", node) }

// finish returns the recorded run with the final state of the databases.
func (c *testCluster) finish() runRecord {
	c.tb.Helper()
	c.processReports()
	for _, b := range c.traders {
		b.Flush(c.micros())
		c.perform(b)
	}
	c.commit(replicated.Command{Watermarks: &replicated.WatermarksChange{
		Node: c.node, Epochs: map[string]int64{symbol: c.epoch}, Watermarks: map[string]int64{symbol: c.trade},
	}})
	c.flush()
	r := &c.record
	r.final = c.engine.Account(account).Balances
	r.end = checkertest.FinalState{Settled: c.micros(), Trades: map[string]checkertest.TradeRange{symbol: {First: 1, Last: c.trade}}}
	for _, node := range slices.Sorted(maps.Keys(c.dbs)) {
		s, err := checkertest.ReadDatabase(c.tb.Context(), node, c.paths[node]) // the node still has it open
		if err != nil {
			c.tb.Fatal(err)
		}
		r.end.Databases = append(r.end.Databases, s)
	}
	return c.record
}

// trades generates trades, and sometimes changes the owner or cancels an order.
func (c *testCluster) trades(count int) {
	c.tb.Helper()
	for i := range count {
		if i%60 == 0 {
			c.handOver([]string{"a", "b"}[i/60%2])
		}
		if i%60 == 40 {
			c.cancel()
		}
		c.step()
	}
}

// recordRun records a run with databases.
func recordRun(tb testing.TB, seed uint64, partial bool, trades int) runRecord {
	tb.Helper()
	c := newTestCluster(tb, seed, partial)
	c.openStores()
	c.trades(trades)
	return c.finish()
}
