//go:build linux

package e2e_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/node/checkertest"
)

var (
	crashSize  = flag.Int("crash", 0, "how many deals TestCrashDuringFailover has, up to 100; 0: it is skipped")
	crashGrids = flag.Bool("grids", false, "TestCrashDuringFailover has 3 grids in place of each 10 deals")
)

// TestCrashDuringFailover kills the owner of many books just before all prices fall through all buy orders and stops. The exchange
// has its real rate limits. A single node is restarted instead. Besides the rules of checkertest.Crash, those of TestSoak for the
// journal, the balances and the stored orders apply.
func TestCrashDuringFailover(t *testing.T) {
	if *crashSize == 0 {
		t.Skip("make crash and make faults run it")
	}
	if *crashSize < 0 || *crashSize > 100 {
		t.Fatalf("-crash %d: want 1 to 100", *crashSize)
	}
	if *soakNodes != 1 {
		checkNodesFlag(t)
	}
	needNamespaces(t)
	load := checkertest.CrashDeals(*crashSize)
	if *crashGrids {
		load = checkertest.CrashGrids(*crashSize)
	}
	r := &crashSoak{soak: newSoak(t, *soakNodes, load.Names(), *soakSeed), crash: checkertest.Crash{CrashLoad: load, OKX: *soakOKX}}
	r.start()
	r.placeOrders()
	r.failOver()
	r.awaitSales()
	r.c.checkOrders()
	r.c.stopAll()
	r.c.checkBalances()
}

// crashSoak is a run of TestCrashDuringFailover.
type crashSoak struct {
	*soak
	crash  checkertest.Crash
	inbox  inbox
	victim string
	fall   time.Time // of the prices
}

// start starts the exchange and the nodes. The prices fall when the order limit has let all purchases pass.
func (r *crashSoak) start() {
	r.t.Helper()
	const startTime, binancePerSecond = 45 * time.Second, 4 // the limit allows 5, which a busy machine does not reach
	calm := startTime + time.Duration(r.crash.Symbols)*time.Second/2
	if !r.crash.OKX {
		calm += time.Duration(r.crash.Symbols*(r.crash.BuyOrders+1)) * time.Second / binancePerSecond
	}
	calm = calm.Truncate(time.Second)
	r.prices = crashPrices(r.t, r.c.symbols, calm)
	r.realLimits, r.distance = true, *soakDistance
	r.c.profile = "lan"
	r.c.placeNode = func(m *member) {
		r.placeNode(m)
		m.at.env = []string{"HEDGEHOG_ALERT_URLS=" + r.inbox.receiveAlerts(r.lan, m.name)}
	}
	r.startAll()
	r.fall = r.opened.Add(calm)
	r.crash.Rules = r.c.verifier.traded
}

// crashPrices returns the flags of an exchange with a trade a second in each symbol, whose prices fall after a time.
func crashPrices(t testing.TB, symbols []string, calm time.Duration) []string {
	t.Helper()
	start := time.Date(2019, time.October, 11, 0, 0, 0, 0, time.UTC)
	var dump []byte
	for at := time.Duration(0); at < calm+20*time.Minute; at += time.Second {
		price := checkertest.PriceBeforeCrash
		if at >= calm {
			price = checkertest.PriceAfterCrash
		}
		dump = fmt.Appendf(dump, "%d,%s,1000.0001,1,%d,True,True\n", 1+at/time.Second, price, start.Add(at).UnixMilli())
	}
	dir, flags := t.TempDir(), []string{"--times", "now", "--start", "now"}
	for _, symbol := range symbols {
		path := filepath.Join(dir, symbol+"-trades.csv")
		check(t, os.WriteFile(path, dump, 0o600))
		flags = append(flags, "--replay", path)
	}
	return flags
}

// placeOrders starts the books on one node, and waits until the exchange has all their buy orders.
func (r *crashSoak) placeOrders() {
	r.t.Helper()
	r.victim = r.names[r.seed%uint64(len(r.names))]
	r.c.command(slices.Concat([]string{"stream", "start"}, r.c.symbols)...)
	r.c.command(slices.Concat([]string{"cluster", "pin", "--node", r.victim}, r.c.symbols)...)
	trading, err := json.Marshal(r.crash.Settings)
	check(r.t, err)
	began := time.Now()
	for _, symbol := range r.c.symbols {
		_, err := r.c.any().client.Change(r.t.Context(), symbol, api.Change{Book: r.crash.Settings.Book, Trading: trading})
		check(r.t, err)
	}
	orders := r.crash.Symbols * r.crash.BuyOrders
	eventuallyWithin(r.t, time.Until(r.fall)-2*time.Second, time.Second, "all buy orders to rest before the prices fall", func() bool {
		resting := slices.DeleteFunc(r.c.entries(), func(e sim.JournalEntry) bool {
			return e.Event != sim.JournalOrder || e.Side != exchange.Buy || e.Type == exchange.Market
		})
		return len(resting) >= orders
	})
	m := r.c.members[r.victim]
	r.t.Logf("%d buy orders rest after %.0f s, and %d attempts have failed; peak memory of %s: %s",
		orders, time.Since(began).Seconds(), len(m.logged("order not placed", began)), m.name, peakMemory(r.t, m))
	r.c.checkJournal()
}

// failOver kills the owner a second before the prices fall, and waits for the takeover.
func (r *crashSoak) failOver() {
	r.t.Helper()
	time.Sleep(time.Until(r.fall) - time.Second)
	r.crash.Orphans = symbolsOf(r.c.owners(), r.victim)
	r.c.kill(r.victim)
	killed := time.Now()
	if len(r.names) == 1 {
		time.Sleep(restartPause)
		r.c.start(r.victim)
	}
	r.crash.Takeover = r.fall // unless it comes later
	eventuallyEvery(r.t, 50*time.Millisecond, "a node to run one of the symbols again", func() bool {
		var started []logLine
		for _, m := range r.c.running() {
			started = append(started, m.logged("part started", killed)...)
		}
		if len(started) == 0 {
			return false
		}
		if first := slices.MinFunc(started, func(a, b logLine) int { return a.Time.Compare(b.Time) }); first.Time.After(r.fall) {
			r.crash.Takeover = first.Time
		}
		return true
	})
}

// awaitSales waits for the sales and checks them. It keeps waiting after their deadline, to report the delay.
func (r *crashSoak) awaitSales() {
	r.t.Helper()
	time.Sleep(time.Until(r.fall) + time.Second)
	for time.Since(r.crash.Takeover) < r.crash.Bound()+2*time.Minute && len(r.crash.Unsold(r.c.entries())) > 0 {
		time.Sleep(time.Second)
	}
	for _, m := range r.inbox.take() {
		if strings.HasPrefix(m.text, "CRITICAL: not sold") && r.crash.Alerted.IsZero() {
			r.crash.Alerted = m.at
		}
	}
	for _, m := range r.c.running() {
		r.crash.Refused += m.refusals(r.fall)
		r.t.Logf("peak memory of %s: %s", m.name, peakMemory(r.t, m))
	}
	result, violations := r.crash.Judge(r.c.entries())
	r.t.Log(result)
	for _, v := range violations {
		r.t.Errorf("violation: %s", v)
	}
}

// refusals returns how often the exchange has refused a request of the node for a rate limit since a time.
func (m *member) refusals(since time.Time) (count int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, text := range m.log {
		var line logLine
		_ = json.Unmarshal([]byte(text), &line) // other lines have no time
		if line.Time.After(since) && overLimit.MatchString(line.Msg) {
			count++
		}
	}
	return count
}

// overLimit matches what the clients log then.
var overLimit = regexp.MustCompile(`rate limited by the exchange|banned by the exchange|too many unfilled orders`)

// peakMemory returns the most memory that a node's process has had.
func peakMemory(t testing.TB, m *member) string {
	t.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", m.command.Process.Pid))
	check(t, err)
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	var kilobytes int
	_, err = fmt.Sscan(rest, &kilobytes)
	check(t, err)
	return fmt.Sprint(kilobytes>>10, " MB")
}
