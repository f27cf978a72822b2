package integration_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"hedgehog/cluster/gossip"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/strategy"
)

// previousRelease makes a node announce strategy.Oldest.
type previousRelease struct{ member.Gossip }

func (g previousRelease) SetMeta(m gossip.Meta) error {
	m.Commands = int(strategy.Oldest)
	return g.Gossip.SetMeta(m)
}

type gossipOpener = func(gossip.Config, *slog.Logger) (member.Gossip, error)

func asPreviousRelease(open gossipOpener) gossipOpener {
	return func(config gossip.Config, log *slog.Logger) (member.Gossip, error) {
		config.Meta.Commands = int(strategy.Oldest)
		g, err := open(config, log)
		return previousRelease{g}, err
	}
}

// startBesidePreviousRelease starts the node "old" with the previous release, and n1 with this one.
func startBesidePreviousRelease(t *testing.T) (*testCluster, *problemRun) {
	return addPreviousRelease(t, startCluster(t, newExchangeWithPast(t, "ETHUSDT", "SOLUSDT")))
}

// addPreviousRelease is startBesidePreviousRelease for a cluster without nodes.
func addPreviousRelease(t *testing.T, c *testCluster) (*testCluster, *problemRun) {
	open := c.env.OpenGossip
	c.env.OpenGossip = asPreviousRelease(open)
	c.startAll("old")
	c.env.OpenGossip = open
	c.dirs["n1"] = t.TempDir()
	c.start("n1")
	c.waitForNodes(2)
	return c, &problemRun{faultyCluster: &faultyCluster{testCluster: c}}
}

// withAdditions runs a test as if the previous release lacked some strategies and settings.
// Parallel tests begin only after its caller has ended.
func withAdditions(t *testing.T, run func(*testing.T, func(*testing.T)), test func(*testing.T)) {
	actual := strategy.Additions
	t.Cleanup(func() { strategy.Additions = actual })
	strategy.Additions = []strategy.Addition{{Version: strategy.Newest, Strategy: "dca", Name: "safety_orders", Above: decimal.New(20, 0)}}
	for _, name := range []string{"grid-long", "grid-short"} {
		strategy.Additions = append(strategy.Additions, strategy.Addition{Version: strategy.Newest, Strategy: name})
	}
	for owner, names := range map[string]string{
		"dca": "trail first_scale rsi_below rsi_period rsi_minutes", "grid": "buy_above spacing trail_up", "": "stop_price take_profit_price",
	} {
		for name := range strings.FieldsSeq(names) {
			strategy.Additions = append(strategy.Additions, strategy.Addition{Version: strategy.Newest, Strategy: owner, Name: name})
		}
	}
	t.Run("as additions", func(t *testing.T) { run(t, test) })
}

func TestNewParametersWaitForTheLastNode(t *testing.T) {
	withAdditions(t, withScriptsInVirtualTime, func(t *testing.T) {
		c, r := startBesidePreviousRelease(t)
		requests := [][2]string{
			{"POST /symbols/start", `{"symbols":["ETHUSDT"],"trading":{"strategy":"dca","budget":"900","params":{%s}}}`},
			{"POST /symbols/start", `{"symbols":["ETHUSDT"],"dry_run":true,"trading":{"params":{%s}}}`},
			{"PATCH /symbols/ETHUSDT", `{"trading":{"params":{%s}}}`},
			{"POST /baskets/deals/start", `{"symbols":["SOLUSDT"],"trading":{"strategy":"dca","budget":"900","params":{%s}}}`},
			{"PATCH /baskets/deals", `{"trading":{"params":{%s}}}`},
		}
		const defaults = `"trail":"0","first_scale":"1","rsi_below":"0","rsi_period":"14","rsi_minutes":"15",` +
			`"safety_orders":"20","step_scale":"1","volume_scale":"1"`
		additions := map[string]string{
			"trail": `"trail":"0.002"`, "first_scale": `"first_scale":"2"`, "rsi_below": `"rsi_below":"30"`,
			"safety_orders above 20": `"safety_orders":"21"`,
		}
		for _, request := range requests {
			r.request(request[0], fmt.Sprintf(request[1], defaults), http.StatusOK)
			for name, param := range additions {
				answer := r.request(request[0], fmt.Sprintf(request[1], param), http.StatusConflict)
				wantTexts(t, string(answer), name+" is new in this release", "upgrade node old")
			}
		}
		for _, symbol := range []string{"ETHUSDT", "SOLUSDT"} {
			s, err := c.nodes["n1"].Symbol(t.Context(), symbol)
			if err != nil || len(s.Books) != 1 || len(s.Books[0].Params) != 3 {
				t.Fatalf("%s has %+v, %v; want only the three released parameters", symbol, s.Books, err)
			}
		}
		const script = "timeframe, warmup = '1m', 2\ntrail_by = param('trail', 0.1, low = 0.0, high = 1.0)\nentry, exit = close < trail_by, False"
		c.nodes["n1"].mustAddScript(t, api.NewScript{Name: "mine", Source: script})
		r.request("PATCH /symbols/ETHUSDT", `{"book":"mine","trading":{"params":{"trail":"0.002"}}}`, http.StatusOK)
		r.request("PATCH /symbols/ETHUSDT", `{"book":"mine","remove_book":true}`, http.StatusOK)

		c.stop("old")
		c.start("old") // with this release
		c.waitForNodes(2)
		time.Sleep(10 * time.Second)
		for _, request := range requests {
			r.request(request[0], fmt.Sprintf(request[1], additions["trail"]), http.StatusOK)
		}
	})
}

func TestGridParametersAndEndPricesWaitForTheLastNode(t *testing.T) {
	withAdditions(t, inVirtualTime, func(t *testing.T) {
		c, r := startBesidePreviousRelease(t)
		const start = `"trading":{"strategy":"grid","budget":"900",%s}}`
		requests := [][2]string{
			{"POST /symbols/start", `{"symbols":["ETHUSDT"],` + start},
			{"POST /symbols/start", `{"symbols":["ETHUSDT"],"dry_run":true,"trading":{%s}}`},
			{"PATCH /symbols/ETHUSDT", `{"trading":{%s}}`},
			{"POST /baskets/grids/start", `{"symbols":["SOLUSDT"],` + start},
			{"PATCH /baskets/grids", `{"trading":{%s}}`},
		}
		const defaults = `"stop_price":"0","take_profit_price":"0","params":{"buy_above":"false","spacing":"arithmetic","trail_up":"0"}`
		additions := map[string]string{
			"buy_above": `"params":{"buy_above":"true"}`, "spacing": `"params":{"spacing":"geometric"}`, "trail_up": `"params":{"trail_up":"1"}`,
			"stop_price": `"stop_price":"0.01"`, "take_profit_price": `"take_profit_price":"900000"`,
		}
		for _, request := range requests {
			r.request(request[0], fmt.Sprintf(request[1], defaults), http.StatusOK)
			for name, setting := range additions {
				answer := r.request(request[0], fmt.Sprintf(request[1], setting), http.StatusConflict)
				wantTexts(t, string(answer), name+" is new in this release", "upgrade node old")
			}
		}
		for _, symbol := range []string{"ETHUSDT", "SOLUSDT"} {
			s, err := c.nodes["n1"].Symbol(t.Context(), symbol)
			if err != nil || len(s.Books) != 1 || len(s.Books[0].Params) != 0 {
				t.Fatalf("%s has %+v, %v; want no parameters", symbol, s.Books, err)
			}
		}

		c.stop("old")
		c.start("old") // with this release
		c.waitForNodes(2)
		time.Sleep(10 * time.Second)
		for _, name := range []string{"buy_above", "spacing", "stop_price", "take_profit_price"} {
			r.request("PATCH /symbols/ETHUSDT", `{"trading":{`+additions[name]+`}}`, http.StatusOK)
		}
	})
}

func TestNewStrategiesWaitForTheLastNode(t *testing.T) {
	withAdditions(t, inVirtualTime, func(t *testing.T) {
		c, r := startBesidePreviousRelease(t)
		const start = `{"symbols":["ETHUSDT"],"dry_run":%t,"trading":{"strategy":%q,"budget":"900","stop_price":"3%%"}}`
		wantAnswers := func(status int, text string) {
			for _, name := range []string{"grid-long", "grid-short"} {
				for _, dryRun := range []bool{true, false} {
					wantTexts(t, string(r.request("POST /symbols/start", fmt.Sprintf(start, dryRun, name), status)), name+text)
				}
			}
		}
		wantAnswers(http.StatusConflict, " is new in this release")
		c.stop("old")
		c.start("old") // with this release
		c.waitForNodes(2)
		time.Sleep(10 * time.Second)
		wantAnswers(http.StatusBadRequest, " needs a perpetual") // the next check
	})
}

func TestNewParameterIsRefusedUntilTheClusterIsUpgraded(t *testing.T) {
	withAdditions(t, inVirtualTime, func(t *testing.T) {
		r := startProblemRun(t, problemCase{configure: withOutputs})
		r.stopAtVersion(strategy.Oldest)
		r.must(os.RemoveAll(r.backups))
		writeFile(t, r.backups, "") // without a backup, the version stays that of the last release
		r.start("n1")
		r.await("WARNING: backup n1", time.Now().Add(time.Minute))
		const trailing = `{"strategy":"dca","budget":"1000","params":{"trail":"0.002"}}`
		change := api.BasketChange{Symbols: []string{"XRP"}, Trading: []byte(trailing)}
		_, err := r.nodes["n1"].StartBasket(t.Context(), "deals", change)
		all := orFail(r.nodes["n1"].Baskets(t.Context()))(t)
		if err == nil || !strings.Contains(err.Error(), "upgrade") || len(all) > 0 {
			t.Errorf("%v, and the baskets %+v; want a refusal until the upgrade", err, all)
		}
	})
}

func TestSettingsOfThePreviousReleaseWorkBesideIt(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		market := newExchangeWithPast(t, "SOLUSDT", "ETHUSDT.P", "SOLUSDT.P", "ADAUSDT.P")
		market.url = servePerpetuals(t, market.engine)
		_, r := addPreviousRelease(t, startClusterWith(t, market, onPaperOKX))
		r.request("POST /baskets/old/start", `{"symbols":["SOL-USDT.P"],"trading":{"strategy":"trend","budget":"200"}}`, http.StatusOK)
		r.request("POST /symbols/start", `{"symbols":["ADA-USDT.P"],"trading":{"strategy":"dca-short","budget":"200"}}`, http.StatusOK)
		r.request("PATCH /baskets/old", `{"trading":{"strategy":"dca"}}`, http.StatusOK)
		const trail = `{"symbols":["SOL-USDT"],"trading":{"strategy":"dca","budget":"200","params":{"trail":"0.002"}}}`
		r.request("POST /symbols/start", trail, http.StatusOK)
		const onSignal = `{"symbols":["ETH-USDT.P"],"on_signal":true,"trading":{"strategy":"dca","budget":"200"}}`
		r.request("POST /baskets/signalled/start", onSignal, http.StatusOK)
		const top = `{"top":2,"hold":1,"trading":{"strategy":"dca-short","budget":"200"}}`
		answer := r.request("POST /baskets/top/start", top, http.StatusBadRequest)
		wantTexts(t, string(answer), "--top chooses spot symbols, and dca-short sells short")
	})
}
