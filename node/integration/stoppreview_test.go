package integration_test

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/strategy/builtin"
)

// fallingMarket is an exchange whose price the test moves, with the totals of its journal.
type fallingMarket struct {
	*testExchange
	price float64

	mu                   sync.Mutex // guards what follows
	journal              []sim.JournalEntry
	paid, received, held float64
	sold, ordered        exchange.Micros // the time of the first sale, and of the first buy order after it
}

func newFallingMarket(t *testing.T) *fallingMarket {
	m := &fallingMarket{price: 2}
	config := sim.DefaultConfig(exchangetest.RealMarket(t, "XRPUSDT"))
	config.OnJournalEntry = m.record
	m.testExchange = serveExchange(t, config)
	return m
}

func (m *fallingMarket) record(e sim.JournalEntry) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.journal = append(m.journal, e)
	quantity, value, fee := e.Quantity.InexactFloat64(), e.Quantity.Mul(e.Price).InexactFloat64(), e.Commission.InexactFloat64()
	switch {
	case e.Event == sim.JournalFill && e.Side == exchange.Buy:
		m.paid, m.held = m.paid+value, m.held+quantity-fee
	case e.Event == sim.JournalFill:
		m.received, m.held = m.received+value-fee, m.held-quantity
		if m.sold == 0 {
			m.sold = e.Time
		}
	case e.Event == sim.JournalOrder && e.Side == exchange.Buy && m.sold != 0 && m.ordered == 0:
		m.ordered = e.Time
	}
}

// move multiplies the price by a factor and trades at each interval, until done returns true. It fails after an hour.
func (m *fallingMarket) move(t *testing.T, interval time.Duration, factor func() float64, done func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Hour); time.Now().Before(end); {
		m.price *= factor()
		m.trade(t, nextTradeID(m.testExchange), fmt.Sprintf("%.4f", m.price))
		time.Sleep(interval)
		m.mu.Lock()
		over := done()
		m.mu.Unlock()
		if over {
			return
		}
	}
	t.Fatalf("the price has moved to %.4f without the expected trades", m.price)
}

// after returns a function that reports whether a time has passed.
func after(d time.Duration) func() bool {
	end := time.Now().Add(d)
	return func() bool { return time.Now().After(end) }
}

// The start form shows this loss, and says that naive, dca and grid buy again after the pause, and the others at their next signal.
func TestThePreviewOfAStopEqualsTheJournalAfterASteadyFall(t *testing.T) {
	signals := map[string]string{"trend": `{"minutes":"1","fast":"2","slow":"3"}`, "reversion": `{"minutes":"1","period":"2"}`}
	waves := func() float64 { return 1 + math.Copysign(0.0002, float64(time.Now().Minute()%6)-2.5) }
	for _, d := range builtin.Definitions() {
		if d.NeedsPerpetual() { // see TestTheRiskOfADealIsWhatItsStopCosts, and the tests of grid.OutlookOf
			continue
		}
		for _, stop := range []string{`"stop_loss":"5%"`, `"stop_loss":"15%"`, `"trailing_stop":"3%"`} {
			t.Run(d.Name+" "+stop, func(t *testing.T) {
				inVirtualTime(t, func(t *testing.T) {
					m := newFallingMarket(t)
					params, waits := signals[d.Name]
					if waits {
						m.move(t, 10*time.Second, waves, after(25*time.Minute))
					} else {
						params = "{}"
						m.trade(t, 1, "2")
					}
					n := startNode(t, func(c *node.Config) { c.Exchange = m.url })
					n.mustChange(t, "XRPUSDT", api.Change{Streaming: ptr(true)})
					trading := fmt.Appendf(nil, `{"strategy":%q,"budget":"800","params":%s,"pause":"3m",%s}`, d.Name, params, stop)
					preview, err := n.PreviewStop(t.Context(), api.StopPreviewRequest{Symbol: "XRPUSDT", Trading: trading})
					if err != nil {
						t.Fatal(err)
					}
					if d.Name == "grid" { // only that of an earlier release has these stops
						n.storeBook(t, d.Name, strings.NewReplacer("15%", "0.15", "5%", "0.05", "3%", "0.03").Replace(stop), "XRPUSDT")
					}
					started, err := n.Start(t.Context(), api.StartRequest{Symbols: []string{"XRPUSDT"}, Trading: trading})
					if err != nil || len(started.Failed) > 0 {
						t.Fatalf("start: %v, %v", started.Failed, err)
					}
					waitForStream(t, n)
					if waits {
						m.move(t, 10*time.Second, waves, func() bool { return m.paid > 0 })
					}
					const step = 0.0005 // by which a stop can slip
					m.move(t, 100*time.Millisecond, func() float64 { return 1 - step }, func() bool { return m.sold != 0 && m.held*m.price < 5 })

					m.mu.Lock()
					paid, loss := m.paid, m.paid-m.received-m.held*m.price
					m.mu.Unlock()
					t.Logf("preview %+v; the journal has a loss of %.2f of %.2f", preview, loss, paid)
					if math.Abs(preview.Loss.InexactFloat64()-loss) > 2*step*paid || math.Abs(preview.Invested.InexactFloat64()-paid) > 2 {
						t.Error("the preview differs from the journal")
					}

					m.move(t, 5*time.Second, func() float64 { return 1 }, after(4*time.Minute))
					m.mu.Lock()
					defer m.mu.Unlock()
					if waits && m.ordered != 0 || !waits && m.ordered < m.sold+3*exchange.Minute {
						t.Errorf("the stop has sold at %v, and the next buy order is at %v", m.sold, m.ordered)
					}
				})
			})
		}
	}
}

func TestThePreviewOfAStopRefusesWhatItCannotRun(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m := newExchange(t)
		m.trade(t, 1, "2")
		n := startNode(t, func(c *node.Config) { c.Exchange = m.url })
		n.mustChange(t, "XRPUSDT", api.Change{Streaming: ptr(true)})
		for _, tt := range []struct{ symbol, trading, want string }{
			{"NOPE", `{}`, "NOPE"},
			{"XRPUSDT", `{"strategy":"mine@1"}`, "want one of dca"},
			{"XRPUSDT", `{"stop_loss":"2"}`, "stop_loss"},
			{"XRPUSDT", `{"strategy":"trend","budget":"1","stop_loss":"5%"}`, "budget 1"},
			{"XRPUSDT", `{"strategy":"dca","params":{"color":"1"}}`, "color"},
		} {
			_, err := n.PreviewStop(t.Context(), api.StopPreviewRequest{Symbol: tt.symbol, Trading: json.RawMessage(tt.trading)})
			status := statusOf(t, err)
			if !slices.Contains([]int{http.StatusBadRequest, http.StatusNotFound}, status) || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("%s %s: status %d, %v; want a refusal with %q", tt.symbol, tt.trading, status, err, tt.want)
			}
		}
	})
}
