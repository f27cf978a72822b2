package integration_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/node"
)

func TestWhyAndAlertsFollowADeal(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{configure: func(_ *problemRun, c *node.Config) { c.Alerts.Kinds = []string{"entry"} }})
		adds := func(fields string) {
			userSends("POST /positions/deal", `{"symbol":"XRPUSDT","book":"dca","number":0,`+fields+`}`)(r)
		}
		awaitEntry := func(reason string) {
			t.Helper()
			time.Sleep(2 * time.Minute)
			hasReason := func(line string) bool { return strings.HasSuffix(line, "Reason: "+reason) }
			if !r.received("ENTRY") || !slices.ContainsFunc(r.inbox, hasReason) {
				t.Fatalf("no entry because of %s: %q", reason, r.inbox)
			}
		}
		userSets("dca", `"status":"on","budget":"1000","pause":"1h","params":{"safety_orders":"3","profit_target":"0.02"}`)(r)
		r.awaitWhy("dca", `\n  position 0: target 2 %, 0 of 3 safety orders filled\n`)
		priceMoves("0.494")(r)
		awaitEntry("safety order 1 of 3")
		adds(`"spend":"100"`)
		awaitEntry("added funds")
		adds(`"spend":"50","price":"0.4"`)
		userSets("dca", `"budget":"500","params":{"profit_target":"0.03"}`)(r)
		const deal = `target 2 %, 1 of 3 safety orders filled, 9\d\.\d\d added, 50.00 to add at 0.4; `
		r.awaitWhy("dca", deal+`the settings now differ: target, budget\n`)

		userSets("dca", `"status":"shutdown"`)(r)
		r.awaitWhy("dca", `dca is finishing\n.*keeps its safety orders.*`+deal+`.*waits for 3 buy orders`)
		userSets("dca", `"status":"stopping"`)(r)
		time.Sleep(10 * time.Second) // until it is off
		r.awaitWhy("dca", `dca is stopped\n.*added, buys no more;`)
		userSets("dca", `"status":"shutdown"`)(r)
		r.awaitWhy("dca", `dca is stopped\n.*finishing its positions and opens no new ones.*buys no more;`)

		userSets("dca", `"status":"on"`)(r)
		priceMoves("0.52")(r)
		r.awaitWhy("dca", `\[pause].*buying is paused between two deals until 01:`)
	})
}

func TestWhyTellsATurnFromAFullBasket(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startTightRun(t, setup{nodes: 1}, 10000, map[string]string{"SOL": "100", "ETH": "100"})
		says := func(pattern string) {
			t.Helper()
			waitFor(t, pattern, func() (string, bool) {
				w, err := r.first().Why(t.Context(), "SOLUSDT")
				return fmt.Sprint(w.Text(time.UTC), err), strings.Contains(w.Text(time.UTC), pattern)
			})
		}
		r.send("POST /halt", `{"level":"halt"}`) // no turn passes meanwhile
		r.send("POST /baskets/deals/start", `{"symbols":["SOL","ETH"],"hold":1,"trading":{"strategy":"dca","budget":"1000"}}`)
		says("blocked: it waits for its turn")
		r.send("POST /halt", `{"level":""}`)
		says("blocked: its basket has its maximum of positions, or no budget left; the pairs take turns")
	})
}
