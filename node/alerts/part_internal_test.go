package alerts

import (
	"strings"
	"testing"
	"testing/synctest"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

func gridPosition(symbol string, held int64) *strategy.Position {
	return &strategy.Position{Symbol: symbol, Book: "grid", Number: 3, Held: decimal.New(held, 0)}
}

func TestAPartIsSoldOnce(t *testing.T) {
	for _, tt := range []struct{ command, question, keep, answer string }{
		{"/close XRPUSDT grid 3 25%", "sells 10 of position 3", "30", "(strategy grid) to 30\nit buys nothing more"},
		{"/close_XRPUSDT_grid_3 0.1", "It keeps 39.9,", "39.9", "to 39.9"},
		{"/close xrp grid 3 100%", "sells 40 of position 3", "0", "sell order"},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.cluster.positions, w.cluster.saleWarnings = []*strategy.Position{gridPosition("XRPUSDT", 40)}, []string{"it buys nothing more"}
			defer w.lead()()
			question := w.ask(tt.command)
			if !strings.Contains(question, tt.question) || len(w.cluster.closed) > 0 {
				t.Fatalf("%s: question %q, requests %v", tt.command, question, w.cluster.closed)
			}
			answer, again := w.ask(confirmationIn(question)), w.ask(confirmationIn(question))
			if !strings.Contains(answer, tt.answer) || !strings.Contains(again, "Nothing done") {
				t.Errorf("%s: answers %q and %q", tt.command, answer, again)
			}
			if got := w.cluster.closed; len(got) != 1 || got[0].Keep.String() != tt.keep {
				t.Errorf("%s: requests %v, want one that keeps %s", tt.command, got, tt.keep)
			}
		})
	}
}

func TestAMistypedPartOffersNoSale(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.cluster.positions = []*strategy.Position{gridPosition("XRPUSDT", 40), gridPosition("XRPBTC", 40)}
		defer w.lead()()
		commands := []string{"/close XRPUSDT 50%", "/close XRPUSDT grid 0.5", "/close xrp grid 3 50%", "/close_XRPUSDT_grid_3_"}
		for _, quantity := range []string{"0", "0%", "-1", "101%", "50", "half", "0,5", "%", "5 %", "1e999999999"} {
			commands = append(commands, "/close XRPUSDT grid 3 "+quantity)
		}
		for _, command := range commands {
			if got := w.ask(command); !strings.HasPrefix(got, head+"Nothing done") {
				t.Errorf("%s: %q", command, got)
			}
		}
	})
}

func TestAPartIsNotSoldIfThePositionHasTradedSinceTheQuestion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.cluster.positions = []*strategy.Position{gridPosition("XRPUSDT", 40)}
		defer w.lead()()
		question := w.ask("/close XRPUSDT grid 3 10")
		w.cluster.set(func() { w.cluster.positions = []*strategy.Position{gridPosition("XRPUSDT", 80)} })
		if got := w.ask(confirmationIn(question)); !strings.Contains(got, "has traded since") || len(w.cluster.closed) > 0 {
			t.Errorf("answer %q, requests %v", got, w.cluster.closed)
		}
	})
}
