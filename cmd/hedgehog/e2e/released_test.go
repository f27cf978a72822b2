package e2e_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

var releasedProgram = flag.String("released", "", "test clusters of new nodes and of nodes that run the released program `FILE`")

// TestReleasedAndNewNodesWorkTogether upgrades one of two released nodes that trade with a new one. Before and after,
// both kinds lead the cluster, answer for each other, and take over each other's symbols. Then it upgrades the
// other one. No node may ever report a difference between the replicas.
func TestReleasedAndNewNodesWorkTogether(t *testing.T) {
	if *releasedProgram == "" {
		t.Skip("make upgrade-check runs it, with the program of a release")
	}
	c := openMarket(t, simulatedSymbols)
	c.placeNode = func(m *member) {
		m.bind, m.http = commandtest.NodeAddress(t), commandtest.NodeAddress(t)
		if m.name != "n3" {
			m.at = runs(*releasedProgram)
		}
	}
	c.startCluster("n1", "n2", "n3")
	stopWatching := c.watchReplicas()
	c.trade()
	released, current := c.members["n2"], c.members["n3"]
	c.checkSignals(released, current)
	c.use(released, current)
	c.use(current, released)
	c.failOver("n1", "n3") // from a released node to the new one

	c.members["n1"].at = environment{}
	c.start("n1")
	c.awaitMembers(3)
	c.use(released, current)
	c.use(current, released)
	c.failOver("n3", "n2") // from a new node to the released one
	c.start("n3")
	c.awaitMembers(3)
	c.awaitTrading(c.symbols...)

	c.stop("n2")
	c.members["n2"].at = environment{}
	c.start("n2")
	c.awaitMembers(3)
	c.awaitTrading(c.symbols...)
	time.Sleep(25 * time.Second) // nodes compare their replicas every ten seconds
	stopWatching()
	c.awaitTrading(c.symbols...)
	c.finish()
}

// checkSignals checks that both kinds of nodes take signals and request ids, and know those that the other has taken.
func (c *cluster) checkSignals(released, current *member) {
	c.t.Helper()
	c.ask(released, "basket", "start", "core", "--budget", "100", "--symbols", c.symbols[0])
	for i, first := range []*member{released, current} {
		second, id := []*member{current, released}[i], "from-"+first.name
		var answers [2]api.SignalAnswer
		var bought [2]strategy.Position
		for j, m := range []*member{first, second} {
			signal := c.ask(m, "signal", "core", c.symbols[0], "flat", "--request-id", id, "--json")
			position := c.ask(m, "buy", c.symbols[0], "--spend", "50", "--request-id", id, "--json")
			if err := errors.Join(json.Unmarshal(signal, &answers[j]), json.Unmarshal(position, &bought[j])); err != nil {
				c.t.Fatal(err)
			}
		}
		if !answers[1].Duplicate || answers[1].Number != answers[0].Number || bought[1].Number != bought[0].Number {
			c.t.Errorf("%s repeats what %s has done: signals %+v, positions %d and %d", second.name, first.name, answers, bought[0].Number, bought[1].Number)
		}
		c.ask(second, "position", "close", fmt.Sprintf("%s/%s/%d", c.symbols[0], bought[0].Book, bought[0].Number))
	}
}

// ask runs a command that talks to the node. Released nodes are asked by the new program, and new ones by the
// released program. It tries again like a user, since a symbol can be without its trader for a moment on a busy
// machine. What the releases do not agree on fails each time.
func (c *cluster) ask(m *member, args ...string) (stdout []byte) {
	c.t.Helper()
	var stderr bytes.Buffer
	defer func() {
		if c.t.Failed() {
			c.t.Logf("hedgehog %s, at %s: %s", strings.Join(args, " "), m.name, &stderr)
		}
	}()
	eventuallyEvery(c.t, 200*time.Millisecond, "hedgehog "+args[0]+" to succeed", func() (ok bool) {
		command := program(c.t.Context(), c.t, append(slices.Clone(args), "--node", m.url)...)
		if m.at.start == nil {
			command.Path, command.Args[0] = *releasedProgram, *releasedProgram
		}
		stderr.Reset()
		command.Stderr = &stderr
		var err error
		stdout, err = command.Output()
		return err == nil || args[0] == "halt" && c.namesOnlyUnsentOrders(stderr.String())
	})
	return stdout
}

// namesOnlyUnsentOrders reports whether halt has taken effect, and warns only of orders that the journal lacks. A killed node
// can leave these. They could still arrive, so halt has to exit with 1 for an hour.
func (c *cluster) namesOnlyUnsentOrders(stderr string) bool {
	c.t.Helper()
	_, list, _ := strings.Cut(stderr, "trading is halted, but buy orders may still be filled:")
	doubt := regexp.MustCompile(`(?m)^hedgehog:   The buy order (\S+) of \S+ (has no answer, and may still arrive|is not at the exchange)`)
	unsent := doubt.FindAllStringSubmatch(list, -1)
	for _, e := range c.entries() {
		if slices.ContainsFunc(unsent, func(m []string) bool { return m[1] == e.ClientOrderID && e.Event != sim.JournalReject }) {
			return false
		}
	}
	c.t.Logf("halt warns of %d unsent orders", len(unsent))
	return len(unsent) > 0 && len(unsent) == strings.Count(list, "hedgehog:   ")
}

// use has a node lead the cluster, and does through it and through another one what needs both.
func (c *cluster) use(leader, follower *member) {
	c.t.Helper()
	if c.leader() != leader.name {
		c.ask(follower, "cluster", "transfer-leader", leader.name)
	}
	eventually(c.t, leader.name+" to lead", func() bool { return c.leader() == leader.name })
	for i, asked := range []*member{leader, follower} {
		other := []*member{follower, leader}[i]
		symbol := c.symbols[i]
		c.ask(asked, "cluster", "assign", symbol, "--node", other.name)
		c.ask(asked, "cluster", "pin", symbol, "--node", other.name, "--wait")
		c.awaitTrading(symbol)

		var bought strategy.Position // by the other node
		if err := json.Unmarshal(c.ask(asked, "buy", symbol, "--spend", "50", "--json"), &bought); err != nil {
			c.t.Fatal(err)
		}
		c.ask(asked, "position", "close", fmt.Sprintf("%s/%s/%d", symbol, bought.Book, bought.Number))

		budget := strconv.FormatInt(500+time.Now().UnixMilli()%400, 10)
		c.ask(asked, "trade", "settings", symbol, "--book", "naive", "--budget", budget)
		eventually(c.t, other.name+" to know the budget", func() bool {
			settings, err := other.client.Symbol(c.t.Context(), symbol)
			return err == nil && slices.ContainsFunc(settings.Books, func(b strategy.Settings) bool { return b.Book == "naive" && b.Budget.String() == budget })
		})

		c.ask(asked, "halt", "--cancel", "--yes")
		eventually(c.t, other.name+" to know the halt", func() bool {
			account, err := other.client.Account(c.t.Context())
			return err == nil && account.Halt.Level == strategy.HaltCancel
		})
		c.checkSameAnswers(asked, other)
		c.ask(other, "resume", "--yes")
		c.ask(asked, "cluster", "unpin", symbol)
	}
	c.awaitTrading(c.symbols...)
}

// checkSameAnswers checks that two nodes give the same answers, with what every node of the cluster has stored.
func (c *cluster) checkSameAnswers(a, b *member) {
	c.t.Helper()
	filled := 0
	for _, symbol := range c.symbols {
		var answers [2]string
		eventuallyEvery(c.t, 50*time.Millisecond, "the same orders, fills and candles of "+symbol, func() bool {
			for i, m := range []*member{a, b} {
				orders, err1 := m.client.Orders(c.t.Context(), symbol, false, 1000)
				fills, err2 := m.client.Fills(c.t.Context(), symbol, 1000)
				candles, err3 := m.client.Candles(c.t.Context(), symbol, 1, 100)
				if err1 != nil || err2 != nil || err3 != nil || len(orders) == 0 {
					return false
				}
				filled += len(fills)
				answers[i] = fmt.Sprintf("%+v %+v %+v", orders, fills, candles)
			}
			return answers[0] == answers[1]
		})
		eventuallyEvery(c.t, 50*time.Millisecond, "the same trades of "+symbol, func() bool {
			first, err1 := a.client.Trades(c.t.Context(), symbol, 1000)
			second, err2 := b.client.Trades(c.t.Context(), symbol, 1000)
			if err1 != nil || err2 != nil || len(first) == 0 || len(second) == 0 {
				return false
			}
			// The second answer begins and ends later, as trades have arrived meanwhile.
			first = slices.DeleteFunc(first, func(t exchange.TradeEvent) bool { return t.ID < second[0].ID })
			return len(first) > 0 && len(first) <= len(second) && slices.Equal(first, second[:len(first)])
		})
	}
	if filled == 0 {
		c.t.Error("no fills, though orders were placed by hand")
	}
	for _, m := range []*member{a, b} {
		eventually(c.t, m.name+" to show what runs on all nodes", func() bool {
			status, err := m.client.Status(c.t.Context())
			return err == nil && len(status.Symbols) == len(c.symbols) &&
				!slices.ContainsFunc(status.Symbols, func(s api.SymbolStatus) bool { return len(s.Parts) == 0 })
		})
	}
}

// failOver kills a node and waits until the node named to trades its symbols, as the third one is drained.
func (c *cluster) failOver(from, to string) {
	c.t.Helper()
	third := slices.DeleteFunc(c.others(from), func(name string) bool { return name == to })[0]
	c.ask(c.members[to], "cluster", "drain", third, "--wait")
	theirs := symbolsOf(c.owners(), from)
	if len(theirs) == 0 {
		c.t.Fatalf("%s owns no symbols", from)
	}
	c.kill(from)
	eventually(c.t, fmt.Sprintf("%s to own %v", to, theirs), func() bool {
		owned := symbolsOf(c.owners(), to)
		return !slices.ContainsFunc(theirs, func(symbol string) bool { return !slices.Contains(owned, symbol) })
	})
	c.awaitTrading(c.symbols...)
	c.ask(c.members[to], "cluster", "undrain", third)
}
