package e2e_test

import (
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/node/checkertest"
	"hedgehog/strategy"
)

// verifier checks the run of a cluster against the exchange's journal, the owners of the symbols as reported
// by the nodes, and the nodes' databases.
type verifier struct {
	*checkertest.Checker
	client   *binance.Client            // uses the same account as the nodes
	initial  map[string]decimal.Decimal // free balances of the account before the first order
	symbols  []exchange.Symbol          // of the exchange
	traded   []exchange.Symbol          // the same, as the nodes know them
	recorded int                        // number of journal entries passed to the checker
	reported int                        // number of violations reported to the test
}

const (
	// commission is the share of each fill that the exchange charges.
	commission = "0.0001"
	// clockUncertainty is the tolerance when times from different processes are compared.
	clockUncertainty = time.Millisecond
	// cancelDelay is how long after its answer OKX executes a cancellation.
	cancelDelay = 30 * time.Millisecond
	// storedWithin is the maximum time, on a busy machine, until the owner has stored an order update and
	// sent it to the cluster.
	storedWithin = 3 * time.Second
)

// newVerifier reads the rules and balances of the exchange at the address.
func (c *cluster) newVerifier(url string) {
	c.t.Helper()
	config := binance.At(url)
	config.APIKey, config.Secret = binanceserver.DefaultAPIKey, binanceserver.DefaultAPISecret
	client, err := binance.New(config, slog.New(slog.DiscardHandler))
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(client.Close)
	info, err := client.ExchangeInfo(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	rules := checkertest.DefaultConfig(info.Symbols)
	rules.ClockUncertainty = clockUncertainty
	if c.okx {
		rules.OKX, rules.Symbols, rules.ClockUncertainty = true, nil, clockUncertainty+cancelDelay
		for _, s := range info.Symbols {
			rules.Symbols = append(rules.Symbols, okxserver.Instrument(s))
		}
	}
	j, err := checkertest.New(rules)
	if err != nil {
		c.t.Fatal(err)
	}
	c.verifier = verifier{Checker: j, client: client, symbols: info.Symbols, initial: make(map[string]decimal.Decimal)}
	c.verifier.traded = rules.Symbols
	for _, b := range c.balances() {
		c.verifier.initial[b.Asset] = b.Free
	}
}

func (c *cluster) balances() []exchange.Balance {
	c.t.Helper()
	account, err := c.verifier.client.Account(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	return account.Balances
}

// entries returns the journal written so far.
func (c *cluster) entries() []sim.JournalEntry {
	c.t.Helper()
	f, err := os.Open(c.journal)
	if err != nil {
		c.t.Fatal(err)
	}
	defer f.Close()
	entries, err := checkertest.ReadJournal(f)
	if err != nil {
		c.t.Fatal(err)
	}
	if c.okx {
		journal := checkertest.NewOKXJournal(c.verifier.symbols)
		for i := range entries {
			entries[i] = journal.Translate(entries[i])
		}
	}
	return entries
}

// ordersOf returns the orders that the exchange accepted from the node after the time.
func (c *cluster) ordersOf(node string, after time.Time) []sim.JournalEntry {
	c.t.Helper()
	return slices.DeleteFunc(c.entries(), func(e sim.JournalEntry) bool {
		sender, _ := checkertest.ParseUserAgent(e.UserAgent)
		return e.Event != sim.JournalOrder || sender != node || e.Time <= exchange.MicrosOf(after)
	})
}

// checkJournal passes the new journal entries to the checker and reports violations.
func (c *cluster) checkJournal() {
	c.t.Helper()
	entries := c.entries()
	c.collectOwnership() // must follow the read, so that the owners at the time of every entry are known
	for _, e := range entries[c.verifier.recorded:] {
		c.verifier.RecordEntry(e)
	}
	c.verifier.recorded = len(entries)
	c.reportViolations()
}

// maxReported is the number of violations of a rule that are reported in full.
const maxReported = 5

// reportViolations fails the test if the checker has found new violations, and logs them.
func (c *cluster) reportViolations() {
	c.t.Helper()
	found := c.verifier.Violations()
	count := make(map[checkertest.Rule]int)
	for _, v := range found[c.verifier.reported:] {
		if count[v.Rule]++; count[v.Rule] <= maxReported {
			c.t.Errorf("violation: %s", v)
		}
	}
	for _, rule := range slices.Sorted(maps.Keys(count)) {
		if more := count[rule] - maxReported; more > 0 {
			c.t.Errorf("violation: %d more of %s", more, rule)
		}
	}
	c.verifier.reported = len(found)
}

// stores reads the databases of all nodes, running or not. It adds those that the test has destroyed.
func (c *cluster) stores() []checkertest.Database {
	c.t.Helper()
	stores := slices.Clone(c.destroyed)
	for _, name := range slices.Sorted(maps.Keys(c.members)) {
		s, err := checkertest.ReadDatabase(c.t.Context(), name, c.members[name].database())
		if err != nil {
			c.t.Fatal(err)
		}
		stores = append(stores, s)
	}
	return stores
}

func (m *member) database() string { return filepath.Join(m.dir, "hedgehog.db") }

// awaitOrders waits until the outcome of recent orders, including those of earlier owners, is stored by the
// owner of each symbol and in the replicated log. A new owner reads these orders from the exchange while it
// already trades.
func (c *cluster) awaitOrders() {
	c.t.Helper()
	// By client order id: whether the order's state is final.
	done, final := make(map[string]bool), make(map[string]bool)
	counts := make(map[string]int) // by symbol
	for _, e := range slices.Backward(c.entries()) {
		done[e.ClientOrderID] = done[e.ClientOrderID] || e.Event != sim.JournalReject && e.Status.Done()
		if e.Event == sim.JournalOrder && counts[e.Symbol] < checkertest.RecentOrders {
			counts[e.Symbol]++
			final[e.ClientOrderID] = done[e.ClientOrderID]
		}
	}
	limit := timeout
	if c.okx {
		limit = 3 * time.Minute // at OKX's rate limits, reading 1,000 orders takes half a minute or more
	}
	var missing []string
	defer func() {
		if len(missing) > 0 {
			c.t.Logf("%d orders are not stored in their final state by their owner, such as %v", len(missing), missing[:min(len(missing), 20)])
		}
	}()
	eventuallyWithin(c.t, limit, 200*time.Millisecond, "the owners to store all orders", func() bool {
		stored := make(map[string]bool)
		for symbol, owner := range c.owners() {
			if m := c.members[owner]; m == nil || m.down {
				return false
			}
			db, err := checkertest.ReadDatabase(c.t.Context(), owner, c.members[owner].database())
			if err != nil {
				c.t.Fatal(err)
			}
			for _, o := range db.Orders {
				if o.Symbol == symbol {
					stored[o.ClientID] = o.Status.Done()
				}
			}
			for _, p := range db.Positions {
				if p.Symbol == symbol && slices.ContainsFunc(p.Orders, func(o strategy.Order) bool {
					_, accepted := final[o.ClientID]
					return accepted && (o.State == strategy.Pending || o.State == strategy.Unknown)
				}) {
					return false
				}
			}
		}
		missing = missing[:0]
		for id, done := range final {
			if isDone, ok := stored[id]; !ok || done && !isDone {
				missing = append(missing, id)
			}
		}
		return len(missing) == 0
	})
}

// checkOrders compares the orders and positions stored by running nodes with the journal.
func (c *cluster) checkOrders() {
	c.t.Helper()
	var settled exchange.Micros
	var stores []checkertest.Database
	for owners := map[string]string(nil); !maps.Equal(owners, c.owners()); { // a new owner reads the orders first
		owners = c.owners()
		c.awaitOrders()
		settled, stores = exchange.MicrosOf(time.Now().Add(-storedWithin)), c.stores()
		c.checkJournal()
	}
	c.verifier.CheckDatabases(checkertest.FinalState{Databases: stores, Settled: settled})
	c.reportViolations()
}

// checkBalances compares the balances with the journal. Because trading continues, it reads the
// balances before and after the journal until both are the same.
func (c *cluster) checkBalances() {
	c.t.Helper()
	eventuallyEvery(c.t, 50*time.Millisecond, "a moment without a fill", func() bool {
		before := c.balances()
		c.checkJournal()
		after := c.balances()
		if !slices.EqualFunc(before, after, func(a, b exchange.Balance) bool {
			return a.Asset == b.Asset && a.Free.Equal(b.Free) && a.Locked.Equal(b.Locked)
		}) {
			return false
		}
		c.verifier.CheckBalances(c.verifier.initial, after)
		return true
	})
	c.reportViolations()
}

// checkTrades checks that the trades stored by all nodes together have no gaps. If the replayed symbol is
// traded, its trades must be exactly those of the dump.
func (c *cluster) checkTrades() {
	c.t.Helper()
	stores := c.stores()
	collected := make(map[string]checkertest.TradeRange)
	for _, s := range c.symbols {
		collected[s] = checkertest.TradeRange{}
	}
	c.verifier.CheckDatabases(checkertest.FinalState{Databases: stores, Trades: collected})
	c.reportViolations()
	if slices.Contains(c.symbols, symbol) {
		checkSame(c.t, "replayed trade", storedOf(symbol, stores), readDump(c.t, exchangetest.FirstDay.File(c.t)))
	}
}

// storedOf returns the symbol's trades of all stores, sorted and without duplicates.
func storedOf(symbol string, stores []checkertest.Database) []trade {
	byID := make(map[int64]trade)
	for _, s := range stores {
		for _, e := range s.Trades[symbol] {
			byID[e.ID] = trade{e.ID, int64(e.TradeTime), e.Price.String(), e.Quantity.String(), e.BuyerIsMaker}
		}
	}
	trades := make([]trade, 0, len(byID))
	for _, id := range slices.Sorted(maps.Keys(byID)) {
		trades = append(trades, byID[id])
	}
	return trades
}

// checkCounts checks that there was any trading at all.
func checkCounts(t testing.TB, n checkertest.Counts) {
	t.Helper()
	if n.Orders == 0 || n.Cycles == 0 {
		t.Errorf("%d orders, %d full cycles: nothing was traded", n.Orders, n.Cycles)
	}
	t.Logf("%d orders, %d full cycles, %d refused", n.Orders, n.Cycles, n.Rejects)
}
