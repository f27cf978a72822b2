package alerts

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange/decimal"
	"hedgehog/node/api/hints"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
)

func TestOtherBotsCommandsGetHintsAndDoNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.store(opened(1))
		defer w.lead()()
		wanted := map[string]string{"/forceexit 1": "/close", "/stopentry": "/halt", "/cancel_open_order 1": "hedgehog order cancel"}
		help, named := w.ask("/help"), regexp.MustCompile(`/[a-z]+`)
		for _, h := range hints.All {
			for _, name := range named.FindAllString(h.Chat, -1) {
				if !strings.Contains(help, name+":") {
					t.Errorf("%s: there is no %s", h.Typed, name)
				}
				for typed := range strings.SplitSeq(h.Typed, ", ") {
					wanted["/"+strings.ReplaceAll(typed, "-", "_")] = h.Chat
				}
			}
		}
		for typed, want := range wanted {
			time.Sleep(time.Minute)
			if got := w.ask(typed); !strings.Contains(got, "Nothing done") || !strings.Contains(got, want) {
				t.Errorf("%s: %s, want %s", typed, got, want)
			}
		}
		if len(w.cluster.halts)+len(w.cluster.closed) > 0 {
			t.Error("a hint has changed something")
		}
	})
}

func TestStatusDescribesADeal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		p := opened(1)
		p.Deal = &strategy.Deal{ProfitTarget: decimal.New(2, -2)}
		w.cluster.progress = &dca.DealProgress{Filled: 1, SafetyOrders: 3, Buys: true}
		w.store(p)
		defer w.lead()()
		if got := w.ask("/status"); !strings.Contains(got, "; target 2 %, 1 of 3 safety orders filled") {
			t.Error(got)
		}
	})
}

func TestLongListsHaveTheLargestPositions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.cluster.price = new(decimal.New(5, -1))
		for n := range 32 {
			p := opened(n)
			p.Cost = decimal.New(int64(20+n), 0)
			w.store(p)
		}
		defer w.lead()()
		for _, command := range []string{"/status", "/close", "/close xrp"} {
			got := w.ask(command)
			listed := regexp.MustCompile(`grid[/_](\d+)`).FindAllStringSubmatch(got, -1)
			if listed[0][1] != "31" || !strings.Contains(got, fmt.Sprintf("\nand %d more: /close SYMBOL", 32-len(listed))) {
				t.Errorf("%s: %s", command, got)
			}
		}
	})
}
