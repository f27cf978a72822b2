package integration_test

import (
	"cmp"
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

// The price peaks at 0.6 while no node runs, which puts the trailing stop at 0.54.
func TestResizeKeepsAHighThatIsNotReadYet(t *testing.T) {
	signal := func(weight string) step {
		body := `{"request_id":"` + weight + `","symbol":"XRP","weight":` + weight + `}`
		return steps{userSends("POST /baskets/model/signals", body), timePasses(20 * time.Second)}.run
	}
	for name, tt := range map[string]struct {
		change steps
		size   string
		stops  int
	}{
		"once":          {steps{signal("0.5")}, "0", 0},
		"twice":         {steps{signal("0.8"), signal("0.5")}, "0", 0},
		"reopened late": {steps{userHalts, signal("0.5"), routeBecomes(routeOpen), timePasses(time.Minute), userResumes}, "0", 0},
		"taken over":    {steps{signal("0.5"), nodeStops("n1"), nodeStarts("n1")}, "0", 0},
		"taken over while closed": {steps{userHalts, signal("0.5"), nodeStops("n1"), routeBecomes(routeOpen), nodeStarts("n1"),
			timePasses(time.Minute), userResumes}, "0", 0},
		"afresh": {steps{signal("0"), signal("0.5")}, "", 1},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startProblemRun(t, problemCase{futures: true})
				steps{
					userSends("POST /baskets/model/start", `{"weights":{"`+future+`":1},"trading":{"budget":"100.25","leverage":5,"trailing_stop":"0.1"}}`),
					exchangeHas("1000", 1), timePasses(time.Minute), nodeStops("n1"), priceMoves("0.6"), timePasses(time.Minute),
					priceMoves("0.56"), timePasses(time.Minute), routeBecomes(routeNoCandles), nodeStarts("n1"), tt.change.run,
					routeBecomes(routeOpen), timePasses(3 * time.Minute),
				}.run(r)
				held, _ := r.contracts.state(future)
				if held == "0" || held == "1000" {
					t.Fatalf("%s contracts, want a smaller position", held)
				}
				steps{priceMoves("0.53"), timePasses(10 * time.Second), exchangeHas(cmp.Or(tt.size, held), tt.stops)}.run(r)
			})
		})
	}
}
