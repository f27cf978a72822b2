package node_test

import (
	"fmt"
	"testing"
	"time"

	"hedgehog/exchange/sim"
)

// Each case holds 1,000 XRP from 0.5 at leverage 5, with the margin stop at 0.45.
func TestLessNeverEnlargesAPerpetualOrLoosensItsStop(t *testing.T) {
	const trading = `"trading":{"budget":"100.25","leverage":5}`
	portfolio := userSends("POST /baskets/model/start", fmt.Sprintf(`{"weights":{%q:1},%s}`, future, trading))
	lower := func(settings string) step {
		return userSends("POST /baskets/model/start", `{"trading":{`+settings+`}}`)
	}
	signal := userSends("POST /baskets/model/signals", `{"request_id":"less","symbol":"XRP","weight":0.9}`)
	for name, tt := range map[string]struct {
		open, change step
		price, size  string
		fills        int
	}{
		"budget after a gain":   {portfolio, lower(`"budget":"90"`), "0.6", "1000", 3},
		"weight after a gain":   {portfolio, signal, "0.6", "900", 3},
		"leverage after a loss": {portfolio, steps{lower(`"leverage":4`), signal}.run, "0.48", "", 3},
		"single strategy": {userStarts(false, `"reinvest":true`),
			userSends("POST /symbols/start", `{"symbols":["`+future+`"],"trading":{"budget":"90","leverage":4}}`), "0.6", "1000", 1},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startProblemRun(t, problemCase{futures: true})
				tt.open(r)
				r.awaitPerpetual("be protected", isProtected)
				steps{exchangeHas("1000", 1), priceMoves(tt.price), timePasses(15 * time.Second), tt.change, timePasses(30 * time.Second)}.run(r)
				size, stops := r.contracts.state(future)
				if fills := len(r.contracts.of(sim.JournalFill)); fills != tt.fills || len(stops) != 1 || tt.size != "" && size != tt.size {
					t.Fatalf("%s contracts after %d fills, with the stops %v; want %s after %d", size, fills, stops, tt.size, tt.fills)
				}
				for _, o := range r.contracts.of(sim.JournalOrder) {
					if o.ClientOrderID == stops[0] && o.StopPrice.InexactFloat64() < 0.45 {
						t.Errorf("the stop has moved to %s", o.StopPrice)
					}
				}
			})
		})
	}
}
