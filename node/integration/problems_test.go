package integration_test

import (
	"bytes"
	"cmp"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cluster/gossip"
	"hedgehog/exchange"
	"hedgehog/exchange/binance"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/strategy"
)

// problemCase is a fault with the alerts that it must cause.
type problemCase struct {
	previous string // the node that announces the previous release, if any

	alerts    string        // their beginnings, separated by commas: severity, kind, and symbol or node
	within    time.Duration // after the cause; a minute by default
	never     string        // the beginning of a false alert
	nodes     int           // 1 by default
	others    []string      // further symbols of the exchange, at the price of XRPUSDT
	history   time.Duration // since the symbols' first trades; 0: they begin with the run
	configure func(*problemRun, *node.Config)
	// perpetuals selects paper trading at OKX, which also lists XRP-USDT.P.
	perpetuals bool
	// okx selects an account at OKX, where XRPUSDT is XRP-USDT.
	okx bool
	// futures selects an account at Binance's futures, which lists XRPUSDT.P. With okx, it is at OKX's.
	futures bool
	// adds allows entries that add to a futures position, and orders that rest beside its stop.
	adds bool
	// distance is the round trip to the exchange.
	distance time.Duration
	// commission is the account's rate, if it is not the usual one.
	commission string

	given, cause, fix steps
	useless           steps // tried before the fix
}

const otherClustersOrder = "k3f9a-1-x7b2qz-2s-0-b0-1"

var (
	userBuys      = userSends("POST /orders", `{"symbol":"XRPUSDT","side":"BUY","quantity":"101"}`)
	userSellsAll  = userSends("POST /orders", `{"symbol":"XRPUSDT","side":"SELL"}`)
	userHalts     = userSends("POST /halt", `{"level":"halt"}`)
	userResumes   = userSends("POST /halt", `{"level":""}`)
	userSaves     = userSends("POST /baskets/save/start", `{"weights":{"XRP":"1"},"every":"day","add":"20","trading":{"budget":"20"}}`)
	withStopLoss  = steps{userBuys, userSets("manual", `"stop_loss":"0.05"`)}                         // it rests at the exchange
	withTrailing  = steps{userBuys, userTakesStopSlots, userSets("manual", `"trailing_stop":"0.05"`)} // a node watches it
	withPortfolio = steps{userSends("POST /baskets/core/start", `{"symbols":["XRP"],"trading":{"budget":"100","stop_loss":"0.05"}}`)}
)

func userTakesStopSlots(r *problemRun) { r.exchange.takeStopSlots(r.t, "XRPUSDT", 2) }

var problemCases = map[string]problemCase{
	"loss": {alerts: "CRITICAL: limit USDT", given: steps{userBuys, userSends("PUT /limits", `{"assets":{"USDT":{"daily_loss":"5"}}}`)},
		cause: steps{priceMoves("0.4")}, fix: steps{userResumes}},
	"price leaves a grid's range": {alerts: "NOTICE: out of range XRPUSDT", within: 3 * time.Minute,
		given: steps{userSets("grid", `"strategy":"grid","status":"on","budget":"200","params":{"lower":"0.45","upper":"0.55"}`)},
		cause: steps{priceMoves("0.6")}, fix: steps{priceMoves("0.54")}},
	"round trips": {alerts: "CRITICAL: brake XRPUSDT", given: steps{userSends("PUT /limits", `{"brake":2}`), userBuys, userSellsAll},
		cause: steps{userBuys, userSellsAll}, useless: steps{userSends("PUT /limits", `{"brake":9}`)}, fix: steps{userResumes}},
	"gap against a short position": {alerts: "CRITICAL: liquidation XRP-USDT.P", within: 10 * time.Second, never: "CRITICAL: not sold", perpetuals: true,
		given: steps{userOpens(true, `"stop_loss":"0.05"`)}, cause: steps{priceMoves("0.7")}, fix: steps{anHourPasses}},
	"contracts added manually": {alerts: "CRITICAL: position differs XRPUSDT.P", never: "CRITICAL: unprotected", futures: true,
		given: steps{strategyGoesLong}, cause: steps{userTrades("500")}, fix: steps{userTrades("-1500")}},
	"real account is left": {alerts: "CRITICAL: former account", configure: asRealExchange,
		given: steps{userBounds("USDT"), userSends("POST /allow-real-money", `{}`), userBuys}, cause: steps{userSwitchesToPaper}, fix: steps{anHourPasses}},
	"late funding": {alerts: "WARNING: figures differ XRPUSDT.P", within: 4 * time.Minute, never: "CRITICAL", futures: true,
		given: steps{strategyGoesLong, timePasses(12 * time.Minute)},
		cause: steps{incomeLags(time.Hour), fundingIsPaid("0.02")}, fix: steps{noFaults}},
	"refused list of income": {alerts: "WARNING: funding unknown n1", within: 3 * time.Minute, futures: true,
		given: steps{incomeIsRefused}, cause: steps{strategyGoesLong}, fix: steps{noFaults}},
	"announced delisting": {alerts: "WARNING: delisting XRPUSDT.P", within: 6 * time.Minute, futures: true, given: steps{strategyGoesLong},
		cause: steps{rulesChange(func(s *exchange.Symbol) { s.Delisting = exchange.MicrosOf(time.Now().Add(48 * time.Hour)) })},
		fix:   steps{priceMoves("0.46")}},
	"delisted perpetual": {alerts: "WARNING: forced close XRPUSDT.P", futures: true, given: steps{strategyGoesLong},
		cause: steps{func(r *problemRun) { r.must(r.exchange.engine.Settle(future)) }}, fix: steps{anHourPasses}},
	"price jumps during an entry": {alerts: "WARNING: large entry XRPUSDT.P", futures: true, given: steps{timePasses(time.Minute)},
		cause: steps{entryFillsAt("0.52")}, fix: steps{priceMoves("0.46")}},
	"new account": {alerts: "NOTICE: real money not allowed", within: 3 * time.Minute, configure: asRealExchange,
		fix: steps{userBounds("USDT"), userSends("POST /allow-real-money", `{}`)}},
	"real money without safeguards": {alerts: "NOTICE: no loss limit, NOTICE: no heartbeat n1", within: 3 * time.Minute, configure: asRealExchange,
		useless: steps{userSends("PUT /limits", `{"assets":{"USDT":{"budget":"500"}}}`)}, fix: steps{userBounds("USDT"), n2Joins}},

	"stop sells without a quorum": {alerts: "CRITICAL: no leader, CRITICAL: orders differ XRPUSDT", never: "CRITICAL: not sold", nodes: 3,
		given: append(steps{foreignOrder("savings", exchange.Buy, "0.51")}, withStopLoss...),
		cause: steps{nodeStops("n3"), nodeStops("n2"), priceMoves("0.45")}, fix: steps{nodeStarts("n2")}},
	"node stays down after an outage": {alerts: "WARNING: node down n3", nodes: 3, cause: steps{restartWithoutN3}, fix: steps{nodeStarts("n3")}},
	"follower that cannot call": {alerts: "CRITICAL: isolated n2, WARNING: network n2", never: "CRITICAL: no leader", nodes: 3,
		configure: onLAN,
		cause:     steps{func(r *problemRun) { r.faults["n2"].callsFail.Store(true) }},
		fix:       steps{func(r *problemRun) { r.faults["n2"].callsFail.Store(false) }}},
	"downgraded node": {alerts: "WARNING: node refused n3", nodes: 3, cause: steps{n3IsDowngraded}, fix: steps{nodeStops("n3"), nodeStarts("n3")}},
	"edited database": {alerts: "CRITICAL: replica n3", nodes: 3, given: steps{userBuys},
		cause: steps{func(r *problemRun) { r.useUpRebuilds("n3"); r.tamper("n3", otherBudget("777")) }},
		fix:   steps{nodeStops("n3"), func(r *problemRun) { r.reset("n3") }, nodeStarts("n3")}},
	"rebuilt database": {alerts: "WARNING: rebuilt n3", nodes: 3, given: steps{userBuys},
		cause: steps{func(r *problemRun) { r.tamper("n3", otherBudget("777")) }},
		fix:   steps{func(r *problemRun) { r.must(os.RemoveAll(filepath.Join(r.dirs["n3"], "differed"))) }}},
	"stalling node": {alerts: "WARNING: unstable node n2", nodes: 2, configure: onLAN,
		cause: steps{n2Stalls, n2Stalls, n2Stalls, n2Stalls}, fix: steps{nodeStops("n2"), nodeStarts("n2")}},
	"hanging trader": {alerts: "CRITICAL: stuck n1", within: 20 * time.Second, given: withTrailing,
		cause: steps{tradersHang(true)}, fix: steps{tradersHang(false)}},
	"moved data directory": {alerts: "CRITICAL: data directory n1", within: 15 * time.Second,
		cause: steps{directoryMoves("", ".moved")}, fix: steps{directoryMoves(".moved", "")}},
	"lost entries": {alerts: "WARNING: behind n3", nodes: 3, cause: steps{entriesAreLost(true)}, fix: steps{entriesAreLost(false)}},
	"restart loop": {alerts: "WARNING: restarts n3", nodes: 3, given: slices.Repeat(steps{nodeStops("n3"), nodeStarts("n3")}, 5),
		cause: steps{nodeStops("n3"), nodeStarts("n3")}, fix: steps{timePasses(8 * time.Minute)}},
	"unassigned symbol": {alerts: "CRITICAL: symbol without node XRPUSDT, CRITICAL: unprotected XRPUSDT", within: 2 * time.Minute, given: withTrailing,
		cause:   steps{userSends("POST /cluster/assign", `{"symbols":["XRPUSDT"],"unassign":true}`)},
		useless: steps{nodeStops("n1"), nodeStarts("n1")},
		fix:     steps{userSends("POST /cluster/assign", `{"symbols":["XRPUSDT"]}`)}},
	"old copy of the data": {alerts: "WARNING: rolled back, NOTICE: searching for coins", given: steps{userBuys},
		cause: steps{func(r *problemRun) { rollBack := r.copyData(); withStopLoss.run(r); rollBack() }}, fix: steps{anHourPasses}},
	"stop-loss newer than the data": {alerts: "WARNING: lost stop XRPUSDT", within: 2 * time.Minute, given: steps{userBuys},
		cause: steps{func(r *problemRun) { rollBack := r.copyData(); withStopLoss.run(r); rollBack() }},
		fix:   steps{userSets("manual", `"stop_loss":"0.05"`)}},

	"wrong clock": {alerts: "WARNING: clock n1", never: "WARNING: api key",
		cause: steps{nodeStops("n1"), clockIsAhead(5 * time.Second), nodeStarts("n1")}, fix: steps{clockIsAhead(0)}},
	"full disk": {alerts: "WARNING: disk n1",
		cause: steps{func(r *problemRun) { r.faults["n1"].diskIsShort.Store(true) }},
		fix:   steps{func(r *problemRun) { r.faults["n1"].diskIsShort.Store(false) }}},
	"slow commits": {alerts: "WARNING: overload n1", configure: onLAN,
		cause: steps{commitsTake(600 * time.Millisecond), userSets("naive", `"status":"on","budget":"100","buy_timeout":"1s"`)}, fix: steps{commitsTake(0)}},
	"failing disk": {alerts: "CRITICAL: database n1", given: steps{func(r *problemRun) { r.collect("XRPUSDT") }},
		cause: steps{func(r *problemRun) { r.faults["n1"].writesFail.Store(true) }},
		fix:   steps{func(r *problemRun) { r.faults["n1"].writesFail.Store(false) }}},
	"backup directory replaced by a file": {alerts: "WARNING: backup n1",
		configure: func(r *problemRun, c *node.Config) { c.BackupDir, c.BackupEvery = r.backups, 20*time.Second },
		cause:     steps{func(r *problemRun) { r.must(os.RemoveAll(r.backups)); writeFile(r.t, r.backups, "") }, userBuys},
		fix:       steps{func(r *problemRun) { r.must(os.Remove(r.backups)) }}},
	"hung backup directory": {alerts: "WARNING: backup n1", configure: withOutputs,
		cause: steps{outputHangs("backups"), userBuys}, fix: steps{outputHangs("")}},
	"expiring certificate": {alerts: "WARNING: certificate n2", nodes: 2, configure: withCertificate,
		cause: steps{nodeStops("n2"), certificateLasts("n2", 13), func(r *problemRun) { r.open("n2", "n1") }},
		fix:   steps{certificateLasts("n2", 90)}},
	"failed renewal": {alerts: "WARNING: certificate n2", nodes: 2, configure: withCertificate,
		given: steps{nodeStops("n2"), certificateLasts("n2", 60), func(r *problemRun) { r.open("n2", "n1") }},
		cause: steps{func(r *problemRun) { r.must(os.Remove(filepath.Join(r.dirs["n2"], "key.pem"))) }},
		fix:   steps{certificateLasts("n2", 90)}},
	"unread log": {alerts: "WARNING: log n1", cause: steps{outputHangs("log"), userBuys}, fix: steps{outputHangs("")}},
	"silent heartbeat service": {alerts: "WARNING: alerts n1", within: 3 * time.Minute, configure: withOutputs,
		cause: steps{outputHangs("heartbeat.invalid")}, fix: steps{outputHangs("")}},

	"rejected key": {alerts: "CRITICAL: api key n1", cause: steps{routeBecomes(routeRejected)}, fix: steps{routeBecomes(routeOpen)}},
	"blocked websockets": {alerts: "WARNING: stream n1, CRITICAL: silent symbol XRPUSDT", given: withTrailing,
		cause: steps{routeBecomes(routeNoStreams)}, fix: steps{routeBecomes(routeOpen)}},
	"unreachable exchange": {alerts: "CRITICAL: exchange n1", never: "CRITICAL: silent symbol", given: withTrailing,
		cause: steps{routeBecomes(routeRefused)}, fix: steps{routeBecomes(routeOpen)}},
	"exit in a halted market": {alerts: "NOTICE: market halted XRPUSDT, CRITICAL: not sold XRPUSDT", given: steps{userBuys},
		cause: steps{marketBecomes("BREAK"), userSets("manual", `"max_age":"1s"`)}, fix: steps{marketBecomes(exchange.StatusTrading)}},
	"another cluster offers the coins": {alerts: "CRITICAL: another cluster XRPUSDT, CRITICAL: coins differ XRPUSDT", given: withTrailing,
		cause: steps{foreignOrder(otherClustersOrder, exchange.Sell, "0.6")}, fix: steps{foreignCancel(otherClustersOrder)}},

	"stop edited at the exchange": {alerts: "WARNING: order edited XRPUSDT", never: "CRITICAL",
		given: onSpot(false, buysCoins, setsStop).given, cause: steps{smallerStop.apply}, fix: steps{anHourPasses}},
	"stop price is reached": {alerts: "WARNING: ended XRPUSDT", never: "CRITICAL",
		given: steps{userSets("dca", `"status":"on","budget":"500","stop_price":"0.4"`), timePasses(time.Minute)},
		cause: steps{priceMoves("0.39")}, fix: steps{userSets("dca", `"status":"on","stop_price":"0.3"`)}},
	"sale at the exchange": {alerts: "WARNING: sold elsewhere XRPUSDT", given: withTrailing,
		cause: steps{foreignOrder("web", exchange.Sell, "0.45")}, fix: steps{userBuys}},
	"sale of savings at the exchange": {alerts: "WARNING: sold elsewhere XRPUSDT", never: "CRITICAL",
		given: steps{foreignOrder("savings", exchange.Buy, "0.51"), foreignOrder("more", exchange.Buy, "0.51"), withTrailing.run}, cause: steps{foreignOrder("web", exchange.Sell, "0.45")},
		fix: steps{userSends("POST /positions/close", `{"symbol":"XRPUSDT","book":"manual","number":0,"release":true}`), userBuys}},

	"no money above the reserve": {alerts: "WARNING: order refused XRPUSDT", given: steps{userSends("PUT /limits", `{"assets":{"USDT":{"reserve":"99999"}}}`)},
		cause: steps{userSets("naive", `"status":"on","budget":"100"`)}, fix: steps{userSends("PUT /limits", `{}`)}},
	"little money above the reserve": {alerts: "NOTICE: short of money XRPUSDT", never: "WARNING: order refused",
		given: steps{userBuys, userSends("PUT /limits", `{"assets":{"USDT":{"reserve":"99900"}}}`), timePasses(time.Minute)},
		cause: steps{userSets("naive", `"status":"on","budget":"500"`)}, fix: steps{anHourPasses}},
	"losses take half of a budget": {alerts: "NOTICE: half of budget lost XRPUSDT", never: "WARNING",
		given: steps{userStartsDips("strategy")}, cause: steps{dipsSellsAt("0.2")}, fix: steps{userSets("dips", `"budget":"700"`)}},
	"losses use up a budget": {alerts: "WARNING: budget used up XRPUSDT.P", never: "WARNING: order refused", futures: true,
		within: 15 * time.Minute, given: steps{strategyGoesLong}, cause: steps{priceMoves("0.3"), timePasses(time.Minute), priceMoves("0.5")},
		useless: steps{userSends("PATCH /symbols/"+future, `{"trading":{"budget":"100.25"}}`)},
		fix:     steps{userSends("PATCH /symbols/"+future, `{"trading":{"budget":"200"}}`)}},
	"new symbol": {alerts: "NOTICE: waiting for candles XRPUSDT",
		cause: steps{userSets("trend", `"strategy":"trend","status":"on","params":{"minutes":"1","fast":"2","slow":"3"}`)}, fix: steps{anHourPasses}},
	"stopped without exits": {alerts: "WARNING: exits off XRPUSDT", given: withStopLoss,
		cause: steps{userSets("manual", `"status":"stopping"`), userSets("manual", `"exits_off":true`)}, fix: steps{userSets("manual", `"exits_off":false`)}},

	"only new symbols for a basket": {alerts: "WARNING: basket",
		cause: steps{userSends("POST /baskets/naive/start", `{"top":1,"hold":1,"trading":{"budget":"100"}}`)}, fix: steps{userSends("POST /baskets/naive/stop", `{}`)}},
	"wrong signal and stop-loss": {alerts: "WARNING: signal refused, NOTICE: basket exit", given: withPortfolio,
		cause: steps{userSignalsAnotherSymbol, userGoesLong, priceMoves("0.45")}, fix: steps{anHourPasses}},
	"savings plan after an emergency sale": {alerts: "NOTICE: no weights", given: steps{userSaves, timePasses(10 * time.Second)},
		cause: steps{userSends("POST /halt", `{"level":"sell"}`)}, useless: steps{userResumes, anHourPasses}, fix: steps{userSaves}},
	"signal for another bot": {alerts: "WARNING: signal refused", given: withPortfolio,
		cause: steps{coreRefuses(`"position":"long","stop_loss":2`)}, fix: steps{anHourPasses}},
	"ignored stop for an open position": {alerts: "WARNING: signal fields", given: withPortfolio,
		cause: steps{coreGets(`"position":"long"`), coreGets(`"position":"long","stop_loss":2`)}, fix: steps{anHourPasses}},
	"signal with a looser stop": {alerts: "NOTICE: stop loosened", given: withPortfolio,
		cause: steps{coreGets(`"position":"long","own_stop":0.48`), coreGets(`"own_stop":0.46`)}, fix: steps{anHourPasses}},
	"signal during a halt": {alerts: "WARNING: signal waits", within: 3 * time.Minute, given: withPortfolio,
		cause: steps{userHalts, userGoesLong}, fix: steps{userResumes}},
	"halt beyond the buy timeout": {alerts: "CRITICAL: halted, WARNING: signal expired", given: withPortfolio,
		cause: steps{userSends("POST /baskets/core/start", `{"trading":{"buy_timeout":"10s"}}`), userHalts, userGoesLong},
		fix:   steps{userResumes, userGoesLong, anHourPasses}},
}

func userGoesLong(r *problemRun) {
	userSends("POST /baskets/core/signals", `{"symbol":"XRPUSDT","position":"long","time":"`+time.Now().Format(time.RFC3339)+`"}`)(r)
}

func userSignalsAnotherSymbol(r *problemRun) {
	r.request("POST /baskets/core/signals", `{"request_id":"btc","symbol":"BTCUSDT","position":"long"}`, http.StatusConflict)
}

// asRealExchange has the node take the simulated exchange for Binance.
func asRealExchange(_ *problemRun, c *node.Config) {
	at := binance.At(c.Exchange)
	c.Exchange, c.RESTURL, c.StreamURL, c.APIURL = "binance", at.RESTURL, at.StreamURL, at.APIURL
	c.APIKey, c.APISecret = binanceserver.DefaultAPIKey, binanceserver.DefaultAPISecret
}

func onLAN(_ *problemRun, c *node.Config) { c.Profile = "lan" }

func restartWithoutN3(r *problemRun) {
	r.stopAll()
	clear(r.nodes)
	r.start("n1")
	r.start("n2")
}

// n3IsDowngraded restarts n3 so that it announces the version of release 0.5.
func n3IsDowngraded(r *problemRun) {
	r.stop("n3")
	open := r.env.OpenGossip
	r.env.OpenGossip = func(c gossip.Config, log *slog.Logger) (member.Gossip, error) {
		c.Meta.Commands = int(strategy.V05)
		g, err := open(c, log)
		return fixedMeta{g}, err
	}
	r.open("n3", "n1")
}

type fixedMeta struct{ member.Gossip }

func (fixedMeta) SetMeta(gossip.Meta) error { return nil }

func clockIsAhead(d time.Duration) step {
	return func(r *problemRun) { r.faults["n1"].clockAhead.Store(int64(d)) }
}

func n2Stalls(r *problemRun) {
	r.faults["n2"].stalled.Store(true)
	time.Sleep(4 * time.Second)
	r.faults["n2"].stalled.Store(false)
}

func TestProblemIsReportedAndSolved(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a cluster for each fault")
	}
	for name, p := range problemCases {
		t.Run(name, func(t *testing.T) { inVirtualTime(t, p.test) })
	}
}

func (p problemCase) test(t *testing.T) {
	const settled = 40 * time.Second // a problem is reported as solved half a minute after its end
	r, alerts := startProblemRun(t, p), strings.Split(p.alerts, ", ")
	ended := func(alert string) bool {
		kind := regexp.MustCompile(`: ([a-z -]+)\b(?: |$)`).FindStringSubmatch(alert)[1]
		solved := "Solved" + alert[strings.Index(alert, ":"):]
		if told := r.received(solved+" (") || r.received(solved+", "); told || !api.IsEvent(kind) {
			if api.IsEvent(kind) {
				t.Errorf("the event %q is reported as solved", alert)
			}
			return told
		}
		return !bytes.Contains(r.request("GET /overview", "", http.StatusOK), []byte(`"kind":"`+kind+`"`))
	}
	p.given.run(r)
	if p.cause != nil && slices.ContainsFunc(alerts, r.received) {
		t.Fatal("an alert has arrived before its cause")
	}

	p.cause.run(r)
	deadline := time.Now().Add(cmp.Or(p.within, time.Minute))
	for _, alert := range alerts {
		r.await(alert+":", deadline)
	}
	p.useless.run(r)
	time.Sleep(settled)
	for _, alert := range alerts {
		if ended(alert) {
			t.Fatalf("%q is reported as solved while its cause lasts", alert)
		}
	}

	p.fix.run(r)
	deadline = time.Now().Add(2*time.Minute + settled)
	for _, alert := range alerts {
		for ; !ended(alert); time.Sleep(time.Second) {
			if time.Now().After(deadline) {
				t.Fatalf("%q has not ended by %s", alert, deadline.UTC().Format(time.TimeOnly))
			}
		}
	}
	if p.never != "" && r.received(p.never) {
		t.Errorf("false alert %q", p.never)
	}
}

func TestEveryKindOfProblemHasACase(t *testing.T) {
	var tested []string
	kindOf := regexp.MustCompile(`: ([a-z -]+)\b(?: |,|$)`)
	for _, p := range problemCases {
		for _, m := range kindOf.FindAllStringSubmatch(p.alerts, -1) {
			tested = append(tested, m[1])
		}
	}
	declared, manual := declaredKinds(t), readText(t, "../../docs/operations/troubleshooting.md")
	for _, kind := range declared {
		if !slices.Contains(tested, kind) {
			t.Errorf("no test causes the problem %q: add a row to problemCases", kind)
		}
		if !strings.Contains(manual, "\n| `"+kind+"` |") {
			t.Errorf("docs/operations/troubleshooting.md does not explain the problem %q", kind)
		}
	}
	for _, kind := range tested {
		if !slices.Contains(declared, kind) {
			t.Errorf("declaredKinds does not find the problem %q", kind)
		}
	}
}

// declaredKinds returns the kinds of problems in the source. It fails for a kind that is not declared as a constant
// api.IssueName or NameKind, or as an audit.Kind, and for one that api.IssueKinds lacks.
func declaredKinds(t *testing.T) (kinds []string) {
	constant := regexp.MustCompile(`(?m)^(?:\t|const )(?:[iI]ssue[A-Z]\w*|\w+ *Kind) += "(.+?)"`)
	use := regexp.MustCompile(`(?:Severity: [^,]+,\s+Kind: +|\(api\.(?:Critical|Warning|Notice),\s+)([^,}]+)`)
	known := regexp.MustCompile(`^(kind|api\.Issue[A-Z]\w*|\w+Kind|string\((f\.Kind|audit\.\w+)\))$`)
	packages := make(map[string]string) // their sources, by directory
	for _, root := range []string{"..", "../../strategy/audit"} {
		err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
			if path == "../web" {
				return fs.SkipDir
			}
			if strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go") {
				packages[filepath.Dir(path)] += readText(t, path)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	packages["../api"] = readText(t, "../api/issuekinds.go")
	for dir, source := range packages {
		if !strings.Contains(source, "api.Issue{") && dir != "../api" && filepath.Base(dir) != "audit" {
			continue
		}
		for _, m := range constant.FindAllStringSubmatch(source, -1) {
			kinds = append(kinds, m[1])
		}
		for _, m := range use.FindAllStringSubmatch(source, -1) {
			if !known.MatchString(m[1]) {
				t.Errorf("%s: declare the kind %s as a constant api.IssueName", dir, m[1])
			}
		}
	}
	slices.Sort(kinds)
	if listed := slices.Sorted(slices.Values(api.IssueKinds())); !slices.Equal(listed, kinds) {
		t.Errorf("api.IssueKinds lists %q, want %q", listed, kinds)
	}
	return kinds
}
