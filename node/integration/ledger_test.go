package integration_test

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/strategy/script"
	"hedgehog/strategy/trader"
)

var ledgerSeeds = flag.Uint64("ledger-seeds", 2, "number of histories of TestProfitAndExportsEqualTheJournal")

// The books of a ledgerRun. ownTrades stands for the user's orders at the exchange.
const manualBook, portfolioBook, scriptBook, ownTrades = "manual", "folio", "scale", "OWN TRADE"

// ledgerRun is a node whose books share XRP. The market trades every second, and orders fill in parts of that size.
type ledgerRun struct {
	*testing.T
	node   *testNode
	engine *sim.Engine
	orders int // of the user

	mu       sync.Mutex // the engine takes it while it is locked itself
	price    exchange.Units
	quantity exchange.Units
	closes   map[exchange.Micros]float64 // by the end of their minute
	fills    []sim.JournalEntry
}

func startLedgerRun(t *testing.T) *ledgerRun {
	r := &ledgerRun{T: t, price: 0.5e8, quantity: 30e8, closes: make(map[exchange.Micros]float64)}
	config := sim.DefaultConfig(exchangetest.RealMarket(t, "XRPUSDT", "XRPETH", "BNBUSDT"))
	config.PartialFills = true
	config.Balances = map[string]decimal.Decimal{"USDT": decimal.New(100_000, 0), "ETH": decimal.New(10, 0), "BNB": decimal.New(10, 0)}
	config.OnJournalEntry = func(e sim.JournalEntry) {
		r.mu.Lock()
		defer r.mu.Unlock()
		if e.Event == sim.JournalFill {
			r.fills = append(r.fills, e)
		}
	}
	m := serveExchange(t, config)
	r.engine = m.engine
	var market sync.WaitGroup
	t.Cleanup(market.Wait)
	market.Go(func() {
		for id := int64(1); exchange.Sleep(t.Context(), time.Second) == nil; id++ {
			r.trade(id)
		}
	})
	time.Sleep(1500 * time.Millisecond) // the user acts between trades
	r.node = startNodeIn(t, environment(t), func(c *node.Config) { c.Exchange = m.url })
	return r
}

func (r *ledgerRun) now() exchange.Micros { return exchange.MicrosOf(r.engine.Now()) }

func (r *ledgerRun) must(_ any, err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *ledgerRun) trade(id int64) {
	now := r.now()
	r.mu.Lock()
	price, quantity := r.price, r.quantity
	r.closes[exchange.CandleStart(now, 1)+exchange.Minute] = price.Decimal().InexactFloat64()
	r.mu.Unlock()
	for _, e := range []exchange.TradeEvent{{Symbol: "BNBUSDT", Price: 500e8}, {Symbol: "XRPETH", Price: 15e4}, {Symbol: "XRPUSDT", Price: price}} {
		e.ID, e.Quantity, e.TradeTime = id, quantity, now
		if err := r.engine.Trade(e); err != nil {
			r.Error(err)
		}
	}
}

// tradeAt lets XRP trade for some seconds at a price in cents, with a quantity in each trade.
func (r *ledgerRun) tradeAt(cents, quantity, seconds int) {
	r.mu.Lock()
	r.price, r.quantity = exchange.Units(cents)*1e6, exchange.Units(quantity)*1e8
	r.mu.Unlock()
	time.Sleep(time.Duration(seconds) * time.Second)
}

// buy places a manual market order.
func (r *ledgerRun) buy(symbol string, quantity int64) {
	r.Helper()
	r.must(r.node.PlaceOrder(r.Context(), api.ManualOrder{Symbol: symbol, Side: exchange.Buy, Quantity: decimal.New(quantity, 0)}))
}

func (r *ledgerRun) setWeight(percent int64) {
	r.Helper()
	change := api.BasketChange{Weights: map[string]decimal.Decimal{"XRP": decimal.New(percent, -2)}, Trading: []byte(`{"budget":"1000"}`)}
	r.must(r.node.StartBasket(r.Context(), portfolioBook, change))
}

// atExchange places a market order of the user.
func (r *ledgerRun) atExchange(side exchange.Side, quantity decimal.Decimal) {
	r.Helper()
	r.orders++
	o := exchange.OrderRequest{Symbol: "XRPUSDT", ClientID: fmt.Sprint("web", r.orders), Side: side, Type: exchange.Market, Quantity: quantity}
	r.must(r.engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: o}))
}

func (r *ledgerRun) sellAllAtExchange() {
	r.Helper()
	r.atExchange(exchange.Sell, r.engine.Free("hedgehog", "XRP").Truncate(0))
}

func (r *ledgerRun) journal() []sim.JournalEntry {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.fills)
}

// held returns what the books of XRPUSDT hold, and their realized profit.
func (r *ledgerRun) held() (quantity, realized float64) {
	books, err := r.node.Profit(r.Context(), "XRPUSDT")
	r.must(books, err)
	for _, b := range books {
		quantity, realized = quantity+b.Held.InexactFloat64(), realized+b.Realized.InexactFloat64()
	}
	return quantity, realized
}

// Each book took the free coins for its own, and booked only what it lacked beyond them.
func TestSaleElsewhereIsBookedWhollyAmongSeveralBooks(t *testing.T) {
	for name, c := range map[string]struct {
		manual     string // the symbol in which it buys 1,000 XRP, after the portfolio
		sold, left float64
	}{
		"more than one book holds":   {"XRPUSDT", 1400, 598},
		"less than either holds":     {"XRPUSDT", 400, 1598},
		"a book in another currency": {"XRPETH", 700, 299},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startLedgerRun(t)
				r.setWeight(50)
				r.tradeAt(50, 9000, 8)
				r.buy(c.manual, 1000)
				r.tradeAt(60, 9000, 2)
				r.atExchange(exchange.Sell, decimal.NewFromFloat(c.sold))
				r.tradeAt(60, 9000, 25)
				want := c.sold * (0.6*0.999 - 0.5/0.999)
				if held, realized := r.held(); math.Abs(held-c.left) > 0.01 || math.Abs(realized-want) > 0.01 {
					t.Errorf("the books hold %v and have realized %v, want %v and %v", held, realized, c.left, want)
				}
			})
		})
	}
}

func TestWithdrawalWasBookedAsAnEarlierSaleOfTheUsersOwnCoins(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r, quantity := startLedgerRun(t), decimal.New(999, 0)
		r.tradeAt(50, 9000, 2)
		r.buy("XRPUSDT", 1000)
		r.atExchange(exchange.Buy, decimal.New(1000, 0))
		r.tradeAt(80, 9000, 2)
		r.atExchange(exchange.Sell, quantity)
		r.tradeAt(50, 9000, 20)
		o := exchange.OrderRequest{Symbol: "XRPETH", ClientID: "away", Side: exchange.Sell, Type: exchange.Market, Quantity: quantity}
		r.must(r.engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: o}))
		r.tradeAt(50, 9000, 40)
		if _, realized := r.held(); math.Abs(realized) > 0.01 {
			t.Errorf("the book has realized %v, want nothing", realized)
		}
	})
}

// The older manual position took the second sale, and the newer one took it again.
func TestTwoSalesElsewhereAreEachBookedOnce(t *testing.T) {
	for _, pause := range []int{3, 8, 12} {
		t.Run(fmt.Sprint(pause, " seconds apart"), func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startLedgerRun(t)
				r.setWeight(50)
				r.tradeAt(50, 9000, 8)
				r.buy("XRPUSDT", 1000)
				r.tradeAt(52, 9000, 2)
				r.sellAllAtExchange()
				r.tradeAt(55, 9000, pause)
				r.buy("XRPUSDT", 1000)
				r.tradeAt(60, 9000, 1)
				r.sellAllAtExchange()
				r.tradeAt(60, 9000, 25)
				want := r.engine.Free("hedgehog", "USDT").InexactFloat64() - 100_000
				if held, realized := r.held(); held != 0 || math.Abs(realized-want) > 0.01 {
					t.Errorf("the books hold %v and have realized %v, want 0 and %v", held, realized, want)
				}
			})
		})
	}
}

func TestProfitAndExportsEqualTheJournal(t *testing.T) {
	script.InProcess = true // a process would stop virtual time; parallel tests wait until this one has ended
	t.Cleanup(func() { script.InProcess = false })
	for seed := range *ledgerSeeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startLedgerRun(t)
				early := r.playHistory(rand.New(rand.NewPCG(seed, 0)))
				l := r.readJournal()
				for end, want := range l.periods {
					got := r.report(end)
					if then, ok := early[end]; ok && !maps.Equal(got, then) {
						t.Errorf("the minute before %v has changed from\n%v to\n%v", end.Time(), then, got)
					}
					wantNear(t, fmt.Sprint("the minute before ", end.Time()), got, want)
				}
				r.checkExports(l)
			})
		})
	}
}

// playHistory trades at random, until the user sells everything at the exchange. It returns the reports of the minutes as they were
// soon after their end.
func (r *ledgerRun) playHistory(random *rand.Rand) map[exchange.Micros]figures {
	const minutes = 6
	r.tradeAt(50, 9000, 70) // for the first candle
	source := fmt.Sprintf("timeframe, warmup = '1m', 1\ndef decide(m):\n    n = m.time // 60 - %d\n", int64(r.now()/exchange.Minute))
	for n := range minutes { // one position sells a part, and buys again
		call := fmt.Sprint("sell(quantity = ", 100+random.IntN(200))
		if n%2 == 0 {
			call = fmt.Sprint("buy(quantity = ", 400+random.IntN(400))
		}
		source += fmt.Sprintf("    if n == %d:\n        return %s, leg = %[1]d)\n", n, call)
	}
	r.must(r.node.AddScript(r.Context(), api.NewScript{Name: scriptBook, Source: source}))
	r.node.mustChange(r.T, "XRPUSDT", api.Change{Book: scriptBook, Trading: []byte(`{"status":"on","budget":"2000"}`)})
	r.buy("XRPUSDT", 4000)
	r.atExchange(exchange.Buy, decimal.New(2000, 0))
	r.tradeAt(50, 9000, 2)

	early, manual := make(map[exchange.Micros]figures), int64(3900) // what the manual book can sell at least
	for step := range 6 * minutes {
		cents, quantity := 45+random.IntN(11), 100+random.Int64N(300)
		r.tradeAt(cents, 30, 2)
		order := api.ManualOrder{Symbol: "XRPUSDT", Side: exchange.Buy, Quantity: decimal.New(quantity, 0)}
		switch n := random.IntN(8); {
		case n < 4:
			if n%2 == 1 && quantity < manual {
				order.Side, manual = exchange.Sell, manual-quantity
			}
			if n >= 2 {
				order.Price = decimal.New(int64(cents), -2).Add(decimal.New(int64(2*n-5), -3))
			}
			r.must(r.node.PlaceOrder(r.Context(), order))
		case n < 6:
			r.setWeight(10 + random.Int64N(80))
		case n == 6:
			r.atExchange([]exchange.Side{exchange.Buy, exchange.Sell}[random.IntN(2)], decimal.New(quantity/2, 0))
		default:
			r.engine.PayCommissionsInBNB(random.IntN(3) > 0)
		}
		r.tradeAt(cents, 30, 8)
		if step%6 == 2 {
			end := exchange.CandleStart(r.now(), 1)
			early[end] = r.report(end)
		}
	}
	r.tradeAt(44, 90_000, 3) // fills the limit orders
	r.tradeAt(56, 90_000, 3)
	r.atExchange(exchange.Sell, decimal.NewFromFloat(r.readJournal().balances[ownTrades+" XRP"]).Truncate(0))
	r.tradeAt(51, 90_000, 3)
	r.sellAllAtExchange()
	r.tradeAt(51, 90_000, 60)
	return early
}

// figures are amounts by book and name.
type figures map[string]float64

// ledgerTolerance allows for dust, which moves between the positions of a book. It is in USDT.
const ledgerTolerance = 0.1

func wantNear(t *testing.T, what string, got, want figures) {
	t.Helper()
	all := maps.Clone(got)
	maps.Copy(all, want)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		tolerance := 1e-6
		if strings.HasSuffix(name, "realized") || strings.HasSuffix(name, "profit") || strings.HasSuffix(name, "fees") {
			tolerance = ledgerTolerance
		}
		if math.Abs(got[name]-want[name]) > tolerance {
			t.Errorf("%s: %s is %v, the journal has %v", what, name, got[name], want[name])
		}
	}
}

// report returns the node's figures for the minute before a time.
func (r *ledgerRun) report(end exchange.Micros) figures {
	report, err := r.node.ProfitReport(r.Context(), api.ReportQuery{FromUS: end - exchange.Minute, ToUS: end})
	r.must(report, err)
	f := make(figures)
	for _, b := range report.Whole.Books {
		f[b.Book+" realized"], f[b.Book+" profit"] = b.Realized.InexactFloat64(), b.Profit.InexactFloat64()
		f[b.Book+" fees"], f[b.Book+" BNB"] = b.FeesPaid.InexactFloat64(), b.Fees["BNB"].InexactFloat64()
	}
	return f
}

// journalLedger is a ledger of average cost that knows only the exchange's journal.
type journalLedger struct {
	lots     map[lotOfBook]*holding
	periods  map[exchange.Micros]figures // by the end of their minute
	balances figures                     // the changes by book and asset, from its own orders
	realized figures                     // by book
}

type lotOfBook struct {
	book string
	lot  int
}

type holding struct{ quantity, cost float64 }

// lotOf returns the lot for which an order was placed.
func lotOf(clientID string) lotOfBook {
	id, err := trader.ParseOrderID(clientID)
	cluster, _, _ := strings.Cut(id.Prefix, "-")
	for _, book := range []string{manualBook, portfolioBook, scriptBook} {
		if err == nil && trader.SameBook(id.Prefix, trader.Prefix(cluster, 0, "XRPUSDT", book)) {
			return lotOfBook{book, id.Lot}
		}
	}
	return lotOfBook{book: ownTrades}
}

// readJournal books the fills. The user sells their own coins first, and then those of all lots.
func (r *ledgerRun) readJournal() *journalLedger {
	l := &journalLedger{make(map[lotOfBook]*holding), make(map[exchange.Micros]figures), make(figures), make(figures)}
	fills, now := r.journal(), r.now()
	r.mu.Lock()
	defer r.mu.Unlock()
	for end := exchange.CandleStart(fills[0].Time, 1) + exchange.Minute; end-exchange.Minute < now; end += exchange.Minute {
		f := make(figures)
		for key, h := range l.lots {
			f[key.book+" profit"] -= h.quantity * r.closes[end-exchange.Minute]
		}
		for ; len(fills) > 0 && fills[0].Time < end; fills = fills[1:] {
			l.book(&fills[0], f)
		}
		for key, h := range l.lots {
			f[key.book+" profit"] += h.quantity * r.closes[end]
		}
		maps.DeleteFunc(f, func(name string, _ float64) bool { return strings.HasPrefix(name, ownTrades) })
		l.periods[end] = f
	}
	return l
}

func (l *journalLedger) book(e *sim.JournalEntry, f figures) {
	key, price, quantity := lotOf(e.ClientOrderID), e.Price.InexactFloat64(), e.Quantity.InexactFloat64()
	fee := figures{e.CommissionAsset: e.Commission.InexactFloat64()}
	bought := quantity
	if e.Side == exchange.Sell {
		bought = -quantity
	}
	for asset, change := range (figures{"XRP": bought, "USDT": -bought * price, "BNB": 0}) {
		l.balances[key.book+" "+asset] += change - fee[asset]
	}
	inBNB := fee["BNB"] * 500
	pay := func(book string, share float64) {
		f[book+" profit"] -= share * (bought*price + fee["USDT"] + inBNB)
		f[book+" fees"] += share * (fee["USDT"] + fee["XRP"]*price + inBNB)
		f[book+" realized"] -= share * inBNB // at once, also that of a purchase
		l.realized[book+" realized"] -= share * inBNB
		f[book+" BNB"] += share * fee["BNB"]
	}
	l.lots[key] = cmp.Or(l.lots[key], new(holding))
	if h := l.lots[key]; e.Side == exchange.Buy {
		h.quantity, h.cost = h.quantity+quantity-fee["XRP"], h.cost+price*quantity+fee["USDT"]
		pay(key.book, 1)
		return
	}
	sources := slices.SortedFunc(maps.Keys(l.lots), func(a, b lotOfBook) int {
		return cmp.Or(cmp.Compare(l.lots[a].quantity, l.lots[b].quantity), cmp.Compare(a.book, b.book), cmp.Compare(a.lot, b.lot))
	})
	left := quantity
	for _, from := range slices.Insert(sources, 0, key) { // a book's sale can include the dust of its other lots
		h := l.lots[from]
		if part := min(left, h.quantity); part > 0 && (from.book == key.book || key.book == ownTrades) {
			cost := h.cost * part / h.quantity
			realized := part*price - fee["USDT"]*part/quantity - cost
			h.quantity, h.cost, left = h.quantity-part, h.cost-cost, left-part
			f[from.book+" realized"] += realized
			l.realized[from.book+" realized"] += realized
			pay(from.book, part/quantity)
		}
	}
}

// checkExports compares the closed positions and the file for a tax program with the journal.
func (r *ledgerRun) checkExports(l *journalLedger) {
	number := func(text string) float64 { return decimal.RequireFromString(cmp.Or(text, "0")).InexactFloat64() }
	realized := figures{ownTrades + " realized": l.realized[ownTrades+" realized"]}
	for _, row := range r.export(api.ExportQuery{Kind: "equity"}) {
		realized[row["book"]+" realized"] += number(row["profit"])
	}
	wantNear(r.T, "closed positions", realized, l.realized)

	balances := make(figures)
	for _, row := range r.export(api.ExportQuery{Kind: "fills", Format: "koinly"}) {
		book := strings.TrimPrefix(row["Description"], "PLAY MONEY: ")
		for column, sign := range (figures{"Received": 1, "Sent": -1, "Fee": -1}) {
			balances[book+" "+row[column+" Currency"]] += sign * number(row[column+" Amount"])
		}
	}
	wantNear(r.T, "tax file", balances, l.balances)
}

// export returns the rows of a file, with their cells by column.
func (r *ledgerRun) export(q api.ExportQuery) (rows []map[string]string) {
	var file bytes.Buffer
	r.must(r.node.Export(r.Context(), q, &file))
	lines, err := csv.NewReader(&file).ReadAll()
	r.must(lines, err)
	for _, line := range lines[1:] {
		row := make(map[string]string)
		for i, name := range lines[0] {
			row[name] = line[i]
		}
		rows = append(rows, row)
	}
	return rows
}
