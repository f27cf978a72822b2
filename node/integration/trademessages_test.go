package integration_test

import (
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/alerts/telegramtest"
)

// poweredTransport reaches Telegram while its node has power.
type poweredTransport struct {
	handlerTransport
	site *site
	node string
}

func (p poweredTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if p.site.has(p.node, powerLost) {
		return nil, errors.New("no power")
	}
	return p.handlerTransport.RoundTrip(r)
}

// Each position of these strategies has one buy order and one sell order, so the exchange's journal has their numbers.
func TestEveryTradeIsReportedOnceThroughKillsOfTheLeader(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const token = "1:token"
		telegram, chats, symbols := telegramtest.New(token), []int64{1, 2}, threeSymbols[:2]
		s := startSite(t, 3, "lan", func(s *site, c *node.Config) {
			c.Alerts.Node, c.Alerts.TelegramToken, c.Alerts.TelegramChats, c.Alerts.Kinds = c.Name, token, chats, []string{"entry", "exit"}
			c.Alerts.TelegramURL, c.Alerts.Transport = "https://telegram.invalid", poweredTransport{handlerTransport{telegram}, s, c.Name}
		})
		walk := sim.DefaultWalk(symbols)
		walk.PerSecond = 2
		s.exchange.walkWith(t, walk)
		for _, symbol := range symbols {
			s.nodes["n1"].mustChange(t, symbol, allPartsWith(`"max_age":"2s","buy_timeout":"2s","pause":"0s"`))
		}
		for _, lead := range []time.Duration{23 * time.Second, 11 * time.Second} {
			time.Sleep(lead)
			leader := s.leader()
			s.inject(fault{kind: powerLost, node: leader})
			time.Sleep(12 * time.Second)
			s.stop(leader)
			s.heal()
			s.env = s.environmentOf(leader)
			s.start(leader)
			s.waitForNodes(3)
		}

		inbox := make(map[int64]string)
		ask := func(command, want string) string {
			t.Helper()
			before := len(inbox[1])
			telegram.Write(1, command)
			for time.Sleep(2 * time.Second); len(telegram.Sent) > 0; {
				m := <-telegram.Sent
				t.Logf("chat %d: %s", m.Chat, m.Text)
				inbox[m.Chat] += m.Text + "\n"
			}
			match := regexp.MustCompile(want).FindString(inbox[1][before:])
			if match == "" {
				t.Fatalf("%s: no answer with %s", command, want)
			}
			return match
		}
		for _, symbol := range symbols {
			ask(ask("/stop "+symbol, `/yes_\d+`), "Stopping strategy naive of "+symbol)
		}
		ask("/stop", "No strategy is running")
		time.Sleep(70 * time.Second) // the pause between two messages

		want := filledOrders(t, s.exchange.journal)
		if want[exchange.Sell] < 10 {
			t.Fatalf("only %d positions were closed", want[exchange.Sell])
		}
		ask("/profit", symbols[0]+`/naive: \S+ USDT realized`)
		ask("/daily", `7 days: \S+ USDT.*, `+strconv.Itoa(want[exchange.Sell])+" closed\nSat Jan 1: ")
		for _, chat := range chats {
			got := map[exchange.Side]int{exchange.Buy: reported(inbox[chat], "ENTRY", "entr"), exchange.Sell: reported(inbox[chat], "EXIT", "exit")}
			if !maps.Equal(got, want) {
				t.Errorf("chat %d has got %v, the journal has %v", chat, got, want)
			}
		}
	})
}

// filledOrders counts the orders of each side that have a fill in a journal.
func filledOrders(t *testing.T, path string) map[exchange.Side]int {
	journal, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	counts, seen := make(map[exchange.Side]int), make(map[string]bool)
	for line := range strings.Lines(string(journal)) {
		var e sim.JournalEntry
		if err := json.Unmarshal([]byte(line), &e); err != nil {
			t.Fatal(err)
		}
		if e.Event == sim.JournalFill && !seen[e.ClientOrderID] {
			seen[e.ClientOrderID] = true
			counts[e.Side]++
		}
	}
	return counts
}

// reported counts the lines that begin with a word, and adds the numbers before a noun in the totals of summaries.
func reported(messages, word, noun string) (count int) {
	for _, m := range regexp.MustCompile(`(?m)^`+word+` |^SUMMARY.*?(\d+) `+noun).FindAllStringSubmatch(messages, -1) {
		n, _ := strconv.Atoi(m[1])
		count += max(n, 1)
	}
	return count
}
