//go:build linux

package e2e_test

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
)

func TestHaltEndsThePurchasesOfThreeNodes(t *testing.T) {
	c := openMarket(t, simulatedSymbols)
	c.startCluster("n1", "n2", "n3")
	c.trade()
	halt := run(t, "halt", "--node", c.any().url)
	if halt.code != 0 {
		t.Fatalf("hedgehog halt: exit code %d, %s", halt.code, halt.stderr)
	}
	halted := time.Now()
	c.awaitNewTrades(halted)
	resumed := time.Now()
	if late := append(c.buys(sim.JournalOrder, halted, resumed), c.buys(sim.JournalFill, halted, resumed)...); len(late) > 0 {
		t.Errorf("purchases during the halt: %+v", late)
	}
	c.command("resume", "--yes")
	eventually(t, "a buy order after the halt", func() bool { return len(c.buys(sim.JournalOrder, resumed, time.Now())) > 0 })
	c.finish()
}

// TestHaltHoldsEverywhereUntilResume halts trading while one node is paused and another is cut off from the
// cluster but can still reach the exchange.
func TestHaltHoldsEverywhereUntilResume(t *testing.T) {
	if testing.Short() {
		t.Skip("keeps the machine busy with five nodes")
	}
	needNamespaces(t)
	s := newSoak(t, 5, simulatedSymbols, 1)
	s.c.more = s.c.more[:2] // two more strategies are enough for several orders a second
	s.prices = zigzag(t, simulatedSymbols...)
	s.startAll()
	c := s.c
	c.trade()
	owners := c.awaitBalance(5)
	others := c.others(c.leader())
	paused, cut := others[0], others[1]
	c.pause(paused)
	reconnect := s.cutOff(append(s.routes([]string{cut}, s.names), s.routes(s.names, []string{cut})...))
	c.members[cut].down = true // send it no requests until it is reconnected
	began := time.Now()
	var answer struct {
		Halt     api.Halt         `json:"halt"`
		Canceled int              `json:"canceled_orders"`
		Open     []exchange.Order `json:"open_orders"`
	}
	// The command prints progress if it has to wait for a takeover, or for an order with an unknown outcome.
	progress := regexp.MustCompile(`(?m)^waiting for .*\n`)
	o := run(t, "halt", "--reason", "a test", "--json", "--node", c.members[c.leader()].url)
	err := json.Unmarshal([]byte(o.stdout), &answer)
	errs := progress.ReplaceAllString(o.stderr, "")
	complete := len(answer.Open) == 0 && o.code == 0 && errs == ""
	incomplete := len(answer.Open) > 0 && o.code == 1 && strings.Contains(errs, "may still be filled") && strings.Contains(errs, answer.Open[0].ClientID)
	if err != nil || !complete && !incomplete {
		t.Fatalf("hedgehog halt: exit code %d with %d open orders, errors %q, answer %v", o.code, len(answer.Open), o.stderr, err)
	}
	halted := time.Now()
	t.Logf("after %s, %d buy orders were cancelled, and %d may still be filled", halted.Sub(began), answer.Canceled, len(answer.Open))

	c.awaitTraders(append(symbolsOf(owners, paused), symbolsOf(owners, cut)...), began)
	c.resume(paused)
	reconnect()
	c.members[cut].down = false
	back := time.Now()
	c.awaitMembers(5)
	c.awaitBalance(5)
	c.awaitNewTrades(back)

	resumed := time.Now()
	at := answer.Halt.TimeUS.Time()
	if late := c.buys(sim.JournalOrder, at.Add(time.Second), resumed); len(late) > 0 {
		t.Errorf("%d buy orders were accepted later than a second after the halt, the first after %s: %+v", len(late), late[0].Time.Time().Sub(at), late[0])
	}
	for _, e := range c.buys(sim.JournalFill, halted.Add(time.Second), resumed) {
		if !slices.ContainsFunc(answer.Open, func(o exchange.Order) bool { return o.ClientID == e.ClientOrderID }) {
			t.Errorf("buy order %s was filled %s after the command had returned, which did not list it", e.ClientOrderID, e.Time.Time().Sub(halted))
		}
	}
	must(t, "resume", "--yes", "--node", c.members[c.leader()].url)
	eventuallyEvery(t, 50*time.Millisecond, "purchases of all symbols after the halt", func() bool {
		bought := make(map[string]bool)
		for _, e := range c.buys(sim.JournalOrder, resumed, time.Now()) {
			bought[e.Symbol] = true
		}
		return len(bought) == len(c.symbols)
	})
	c.checkJournal()
}

// buys returns the events of a kind about buy orders between two times.
func (c *cluster) buys(kind sim.JournalEvent, from, to time.Time) []sim.JournalEntry {
	c.t.Helper()
	return slices.DeleteFunc(c.entries(), func(e sim.JournalEntry) bool {
		return e.Event != kind || e.Side != exchange.Buy || e.Time <= exchange.MicrosOf(from) || e.Time > exchange.MicrosOf(to)
	})
}

// awaitNewTrades waits until the owner of each symbol has received a trade that was made more than two
// seconds after the given time. On each of the trades in between, a strategy could have decided to buy.
func (c *cluster) awaitNewTrades(after time.Time) {
	c.t.Helper()
	for _, symbol := range c.symbols {
		eventuallyEvery(c.t, 50*time.Millisecond, "new trades of "+symbol, func() bool {
			owner := c.members[c.owners()[symbol]]
			if owner == nil { // the symbol is moving
				return false
			}
			trades, err := owner.client.Trades(c.t.Context(), symbol, 1)
			return err == nil && len(trades) == 1 && trades[0].TradeTime.Time().After(after.Add(2*time.Second))
		})
	}
}
