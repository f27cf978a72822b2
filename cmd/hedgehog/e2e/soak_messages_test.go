//go:build linux

package e2e_test

import (
	"cmp"
	"context"
	"io"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/node/checkertest"
)

// message is something that a user was told: an issue, a line of an alert, or the error of a command.
type message struct {
	at           time.Time
	source, text string
}

// The claims that the rule Truth is about.
var (
	nothingTrades = regexp.MustCompile(`(?i)\b(?:no node|nothing) (?:trades|can trade|is traded|is trading)|trading (?:has stopped|is stopped)|\bno node runs (\w+USDT)`)
	takesOver     = regexp.MustCompile(`(?i)\bnodes? (?:will )?takes? over`)
	noTakeover    = regexp.MustCompile(`(?i)\bno (?:\w+ )?node (?:will )?takes? over`)
	// A sentence with a condition claims nothing.
	conditional = regexp.MustCompile(`\bIf [^.]*`)
	subject     = regexp.MustCompile(`\bNode (n\d)\b`)
)

const (
	// newsTime is how far a message may be behind or ahead of the journal. It is longer than an election.
	newsTime = 3 * time.Second
	// takeoverTime is the shortest time without an order that shows that no node can take over.
	takeoverTime = 10 * time.Second
)

// refute returns how the accepted orders contradict the message, or "". The faults have ended at the given time.
func (m message) refute(orders []sim.JournalEntry, ended time.Time) string {
	m.text = conditional.ReplaceAllString(m.text, "")
	if claim := nothingTrades.FindStringSubmatch(m.text); claim != nil {
		has := func(from time.Duration) bool {
			return slices.ContainsFunc(between(orders, m.at.Add(from), m.at.Add(from+newsTime)), func(e sim.JournalEntry) bool {
				return claim[1] == "" || claim[1] == e.Symbol
			})
		}
		if has(-2*newsTime) && has(-newsTime) && has(0) {
			return "the journal has new orders"
		}
	}
	if takesOver.MatchString(m.text) && !noTakeover.MatchString(m.text) && ended.Sub(m.at) >= takeoverTime {
		about := subject.FindStringSubmatch(m.text)
		until := m.at.Add(min(ended.Sub(m.at), ruleTime))
		if !slices.ContainsFunc(between(orders, m.at.Add(leaseTime), until), func(e sim.JournalEntry) bool {
			sender, _ := checkertest.ParseUserAgent(e.UserAgent)
			return about == nil || sender != about[1]
		}) {
			return "no other node sends an order"
		}
	}
	return ""
}

// inbox collects messages. Its zero value is empty.
type inbox struct {
	mu       sync.Mutex
	messages []message // guarded by mu
}

func (in *inbox) add(source, text string) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.messages = append(in.messages, message{time.Now(), source, text})
}

// take removes all messages and returns them.
func (in *inbox) take() (messages []message) {
	in.mu.Lock()
	defer in.mu.Unlock()
	messages, in.messages = in.messages, nil
	return messages
}

// receiveAlerts receives alerts on the loopback device of a machine until the test ends, and returns the URL for them.
func (in *inbox) receiveAlerts(l *lan, machine string) string {
	l.t.Helper()
	const address = "127.0.0.1:9091"
	var listener net.Listener
	check(l.t, inNamespace(systemName(machine), func() (err error) {
		listener, err = new(net.ListenConfig).Listen(l.t.Context(), "tcp4", address)
		return err
	}))
	server := &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/"+heartbeat {
			in.add(heartbeat, "")
		}
		text, _ := io.ReadAll(r.Body) // the node may be killed at any time
		for line := range strings.Lines(string(text)) {
			in.add("an alert of "+machine, strings.TrimSpace(line))
		}
	})}
	l.closeAtEnd(server)
	l.running.Go(func() { _ = server.Serve(listener) }) // it ends with an error when it is closed
	return "generic+http://" + address + "/"
}

// watchIssues reads the overview of each node every second until stop is called. It adds the issues that a node has shown for newsTime.
func (in *inbox) watchIssues(ctx context.Context, clients map[string]*api.Client) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	for name, client := range clients {
		watching.Go(func() {
			var since map[[3]string]time.Time
			for exchange.Sleep(ctx, time.Second) == nil {
				overview, _ := client.Overview(ctx) // a node that is down shows nothing
				shown := make(map[[3]string]time.Time)
				for _, i := range overview.Issues {
					id := [3]string{i.Kind, i.Node, i.Symbol}
					if shown[id] = cmp.Or(since[id], time.Now()); time.Since(shown[id]) >= newsTime {
						in.add("the overview of "+name, i.Text)
					}
				}
				since = shown
			}
		})
	}
	return func() {
		cancel()
		watching.Wait()
	}
}

func TestJournalRefutesFalseMessages(t *testing.T) {
	const (
		stopped  = "No majority of the voters can be reached, so no node trades: start the missing ones."
		takeover = "Node n1 cannot store market data: too slow. Healthier nodes take over, if there are any."
	)
	at := time.Unix(1_700_000_000, 0)
	for _, test := range []struct {
		text, sender string
		first, last  int // the seconds after the message between which there are orders
		refuted      bool
	}{
		{stopped, "n2", -20, 20, true},
		{stopped, "n2", -20, -1, false},
		{stopped, "n2", -2, 20, false},
		{"the outcome is unknown: while the cluster has no leader, no node can trade", "n1", -20, 20, true},
		{"No node runs BTCUSDT: check it.", "n2", -20, 20, true},
		{"No node runs ETHUSDT: check it.", "n2", -20, 20, false},
		{"Node n1 is isolated. If the others are down, trading has stopped.", "n2", -20, 20, false},
		{takeover, "n2", -20, -5, true},
		{takeover, "n1", -20, 20, true},
		{takeover, "n2", 8, 20, false},
		{"Node n1 has no disk. No other node takes over.", "n2", -20, -5, false},
	} {
		var orders []sim.JournalEntry
		for s := test.first; s <= test.last; s++ {
			orders = append(orders, sim.JournalEntry{Time: exchange.MicrosOf(at.Add(time.Duration(s) * time.Second)), Symbol: "BTCUSDT", UserAgent: "hedgehog/1 (" + test.sender + ")"})
		}
		if why := (message{at: at, text: test.text}).refute(orders, at.Add(ruleTime)); (why != "") != test.refuted {
			t.Errorf("%+v: got %q", test, why)
		}
	}
}
