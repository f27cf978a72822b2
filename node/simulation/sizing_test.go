package simulation_test

import (
	"context"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"os"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/storage/replicated"
)

const (
	sizingBudget    = 3000
	sizingRoundTrip = 250 * time.Millisecond
	// sizingRest is long enough for the orders of a signal, and for their alerts.
	sizingRest = 45 * time.Second
)

// sizingCase is a portfolio whose three symbols are on three nodes, and enter at once.
type sizingCase struct {
	name    string
	money   int64 // 0: ample
	limit   int64 // 0: none
	prepare func(*sizingRun)
	want    []float64 // what the entries cost, in the order of their fills
	alert   []string
}

var sizingCases = []sizingCase{
	{
		name: "one book finds too little", money: sizingBudget, prepare: func(r *sizingRun) { r.takeOut(500) },
		want: []float64{1000, 1000, 500}, alert: []string{"NOTICE", "account"},
	},
	{
		name: "three books see the same money", money: sizingBudget, prepare: func(r *sizingRun) { r.takeOut(2400) },
		want: []float64{600}, alert: []string{"NOTICE", "account"},
	},
	{
		name: "gains exceed the limit", limit: sizingBudget, prepare: (*sizingRun).gainAFifth,
		want: []float64{1200, 1200, 600}, alert: []string{"NOTICE", "limit"},
	},
	{
		name: "budgets exceed the limit", limit: sizingBudget, prepare: func(r *sizingRun) { r.startOther(500) },
		want: []float64{1000, 1000}, alert: []string{"WARNING", "limit"},
	},
}

func TestBooksOnThreeNodesShareWhatIsFree(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // like the workers
	var timeline io.Writer
	if *logged {
		timeline = os.Stdout
	}
	for _, p := range []protocolName{binanceSpot, okxSpot, binanceFutures, okxFutures, paperOKX} {
		for _, c := range sizingCases {
			t.Run(fmt.Sprint(p, "/", c.name), func(t *testing.T) {
				useProtocol(t, p)
				r := &sizingRun{sizingCase: c, entries: make(map[string]sizedEntry)}
				if failure := runWorld(t, 1, timeline, r.run).failure(); failure != "" {
					t.Fatal(failure)
				}
				r.check(t)
			})
		}
	}
}

type sizingRun struct {
	*matrixRun
	sizingCase
	signalled time.Duration

	journalMu sync.Mutex // guards the following fields
	price     float64
	entries   map[string]sizedEntry // by client id
	attempts  []time.Duration       // when buy orders have reached the exchange
}

type sizedEntry struct {
	at   time.Duration
	cost float64 // a perpetual's margin
}

func (r *sizingRun) run(w *world) error {
	r.matrixRun, r.price = &matrixRun{world: w}, 100
	w.line = exchangeLine{roundTrip: sizingRoundTrip, shared: true, bandwidth: 100e6}
	var rules []exchange.Symbol
	for _, symbol := range []string{"AAAUSDT", "BBBUSDT", "CCCUSDT", "OTHERUSDT"} {
		s, err := rulesOf(symbol)
		if err != nil {
			return err
		}
		s.Filters.StepSize, s.Filters.MinQuantity = decimal.New(1, -3), decimal.New(1, -3)
		rules = append(rules, s)
	}
	r.addMachines(3)
	r.market = &scriptedMarket{money: r.money, fees: &feeSource{}, unanswered: func(sentOrder, bool) {}, journal: r.record}
	if onPaper() {
		r.market.step = r.recordStep
	}
	if err := r.open(rules); err != nil {
		return err
	}
	if !onPaper() {
		r.recorder.endLog() // its rules expect the budgets of the usual seeds
	}
	return r.play(func() {
		r.repeatPrices()
		defer background(func(ctx context.Context) {
			for exchange.Sleep(ctx, tradeEvery+1) == nil {
				r.repeatPrices()
			}
		})()
		r.startPortfolio()
		r.prepare(r)
		r.signalled = r.now()
		r.signal("0.33333333")
		time.Sleep(sizingRest)
	})
}

func (r *sizingRun) repeatPrices() {
	r.journalMu.Lock()
	price := r.price
	r.journalMu.Unlock()
	for _, symbol := range r.symbols {
		r.trade(symbol, price)
	}
}

func (r *sizingRun) startPortfolio() {
	r.configure = func(c *node.Config) {
		c.Profile = "lan"
		alertByTelegram(c)
	}
	r.formCluster()
	for i, name := range r.names {
		r.insist(http.MethodPost, "/cluster/pin", fields{"symbols": r.symbols[i : i+1], "node": name}, nil)
		r.await(name+" has its symbol", func() bool { return r.recorder.ownerOf(r.symbols[i]) == name })
	}
	r.limitBudget(r.limit)
	r.insist(http.MethodPost, "/baskets/"+modelName+"/start", fields{"symbols": r.symbols[:3], "trading": chartSettings(sizingBudget)}, nil)
	time.Sleep(restartBound)
}

func (r *sizingRun) signal(weight string) {
	weights := fields{r.symbols[0]: weight, r.symbols[1]: weight, r.symbols[2]: weight}
	r.insist(http.MethodPost, "/baskets/"+modelName+"/signals", fields{"request_id": fmt.Sprint(int64(r.now())), "weights": weights}, nil)
	time.Sleep(chartRest)
}

// takeOut makes the free balance smaller. A paper account has no withdrawals.
func (r *sizingRun) takeOut(amount int64) {
	if onPaper() {
		r.startOther(amount)
		return
	}
	r.withdraw(amount)
	time.Sleep(time.Second)
}

// startOther starts a second portfolio, which invests its budget at once.
func (r *sizingRun) startOther(budget int64) {
	r.insist(http.MethodPost, "/baskets/other/start", fields{"weights": fields{r.symbols[3]: "1"}, "trading": chartSettings(budget)}, nil)
	time.Sleep(restartBound)
}

func (r *sizingRun) gainAFifth() {
	r.signal("0.33333333")
	r.journalMu.Lock()
	r.price += 20 / chartLeverage()
	r.journalMu.Unlock()
	time.Sleep(chartRest)
	r.signal("0")
}

func (r *sizingRun) record(e sim.JournalEntry) {
	if e.Side != exchange.Buy {
		return
	}
	r.journalMu.Lock()
	defer r.journalMu.Unlock()
	r.attempts = append(r.attempts, r.now())
	if _, known := r.entries[e.ClientOrderID]; !known && e.Event == sim.JournalFill {
		r.entries[e.ClientOrderID] = sizedEntry{r.now(), e.Quantity.InexactFloat64() * r.price / chartLeverage()}
	}
}

// recordStep takes the place of the journal: a paper order exists only in the log.
func (r *sizingRun) recordStep(s *replicated.StepChange) {
	for _, p := range s.Positions {
		for _, o := range p.Orders {
			if o.Status == exchange.Filled {
				r.record(sim.JournalEntry{Event: sim.JournalFill, ClientOrderID: o.ClientID, Side: o.Side, Quantity: o.ExecutedQuantity})
			}
		}
	}
}

func (r *sizingRun) check(t *testing.T) {
	entries := slices.SortedFunc(maps.Values(r.entries), func(a, b sizedEntry) int { return int(a.at - b.at) })
	entries = slices.DeleteFunc(entries, func(e sizedEntry) bool { return e.at < r.signalled })
	near := func(e sizedEntry, want float64) bool { return math.Abs(e.cost-want) < 0.015*want }
	if !slices.EqualFunc(entries, r.want, near) {
		t.Fatalf("entries %v, want the costs %v", entries, r.want)
	}
	var spent, free float64
	for i, e := range entries {
		spent += e.cost
		free += r.want[i]
		if spent > free {
			t.Errorf("entries %v, want at most %v", entries, r.want)
		}
	}
	if !r.hasAlert(r.signalled, r.alert...) || r.hasAlert(0, "got only") || r.hasAlert(0, "opened nothing") {
		t.Errorf("alerts %v, want one with %q, and none that blames the portfolio's cash or the symbol's rules", r.alerts, r.alert)
	}
	first := slices.IndexFunc(r.attempts, func(at time.Duration) bool { return at >= r.signalled })
	delay := float64(entries[len(entries)-1].at-r.attempts[first]) / float64(sizingRoundTrip)
	t.Logf("the last entry is %.2f round trips after the first order", delay)
	want := 2.0 // the refusal, and the read of the account
	if onFutures() {
		want += 4 // that read has two requests, and a new position needs two rounds of checks and its stop first
	}
	if delay > want*1.1+0.2 { // for the line's jitter and the log
		t.Errorf("the cut entry is %.2f round trips late, want %v", delay, want)
	}
}
