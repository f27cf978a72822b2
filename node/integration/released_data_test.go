package integration_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/node"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/releasedtest"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

var record = flag.String("record", "", "record the data of this release in storage/releasedtest/testdata/`NAME`.tar.zst")

var allReleases = flag.Bool("all-releases", false, "trade on with the data of all releases, not only of the oldest and the newest")

// chosenReleases returns the oldest and the newest of the recorded releases, or all with -all-releases.
func chosenReleases(t *testing.T, without ...string) []string {
	t.Helper()
	names := slices.DeleteFunc(releasedtest.Names(t), func(name string) bool { return slices.Contains(without, name) })
	if *allReleases {
		return names
	}
	return []string{names[0], names[len(names)-1]}
}

// release015 is the first recording with releasedAccounts, and the last one without orders and fills in its backups.
const release015 = "39122b1"

// releasesBefore returns the recorded releases that precede one.
func releasesBefore(t *testing.T, name string) []string {
	t.Helper()
	names := releasedtest.Names(t)
	return names[:slices.Index(names, name)]
}

// isAfter015 reports whether a recording is that of release 0.16 or a later one.
func isAfter015(t *testing.T, name string) bool {
	t.Helper()
	return slices.Contains(releasesBefore(t, name), release015)
}

// TestReleasedDataGoesOn opens what each release has stored. Nothing may be missing. Then a node trades on with it: the
// orders that were open at the exchange still belong to their positions, and books that are on buy again.
func TestReleasedDataGoesOn(t *testing.T) {
	if testing.Short() {
		t.Skip("trades on with the data of each release")
	}
	if *record != "" {
		recordData(t, *record)
	}
	for _, name := range chosenReleases(t) {
		t.Run(name, func(t *testing.T) {
			dir := releasedtest.Unpack(t, name)
			last := checkReleasedDatabase(t, dir)
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(time.Until(last.Time().Add(time.Hour)))
				goOn(t, dir, false)
			})
			checkArchives(t, dir)
			if isAfter015(t, name) {
				checkSavedWarnings(t, dir)
			}
		})
	}
}

// positionsFile has all fields of a node's positions, as JSON. Releases before 0.14 have none.
const positionsFile = "positions.json"

// recordDatabase describes the database of the node in dir, for checkReleasedDatabase.
func recordDatabase(t *testing.T, dir string) {
	t.Helper()
	stored, _ := readStored(t, dir)
	writeFile(t, filepath.Join(dir, "stored.txt"), stored)
	writeFile(t, filepath.Join(dir, positionsFile), readPositions(t, dir))
}

// checkReleasedDatabase checks that the database of the node in dir lacks nothing that its release has described.
// It returns the time of the last order.
func checkReleasedDatabase(t *testing.T, dir string) (last exchange.Micros) {
	t.Helper()
	stored, last := readStored(t, dir)
	for i, want := range strings.Split(readText(t, filepath.Join(dir, "stored.txt")), "\n") {
		if got := strings.Split(stored, "\n"); i >= len(got) || got[i] != want {
			t.Fatalf("stored:\n%s\nwant line %d to be\n%s", stored, i+1, want)
		}
	}
	if path := filepath.Join(dir, positionsFile); isRecorded(t, path) {
		for _, d := range lostContent("positions", parseContent(readPositions(t, dir)), parseContent(readText(t, path))) {
			t.Error(d)
		}
	}
	return last
}

// isRecorded reports whether a release's recording has a file.
func isRecorded(t *testing.T, path string) bool {
	t.Helper()
	_, err := os.Stat(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	return err == nil
}

// readPositions returns the positions of the node in dir as JSON.
func readPositions(t *testing.T, dir string) string {
	t.Helper()
	db := orFail(storage.OpenReadOnly(t.Context(), filepath.Join(dir, "data", "hedgehog.db")))(t)
	defer func() { _ = db.Close() }()
	return string(orFail(json.Marshal(storagetest.Positions(t, db, "")))(t))
}

// readStored describes the database of the node in dir, and returns the time of its last order.
func readStored(t *testing.T, dir string) (stored string, last exchange.Micros) {
	t.Helper()
	return readDataDir(t, filepath.Join(dir, "data"))
}

// readDataDir is readStored for a data directory.
func readDataDir(t *testing.T, dataDir string) (stored string, last exchange.Micros) {
	t.Helper()
	db, err := storage.Open(t.Context(), filepath.Join(dataDir, "hedgehog.db"))
	if err != nil {
		t.Fatal(err)
	}
	stored, last = describeStored(t, db), lastOrder(t, db)
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	return stored, last
}

// seriesScript buys unless the price falls, and sells at a target that rests at the exchange.
const seriesScript = `timeframe = "1m"
warmup = 3
entry = close >= ta.sma(close, param("period", 3, low = 2, high = 3))
exit = False
target = close * 1.01
trail = position.price * 0.8
exits(take_profit = 0.05, take_profit_unless = close > 0)
`

// recordData stores the data directory of this release, after some trading.
func recordData(t *testing.T, name string) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		recordFormerAccounts(t, dir)
		n, stop := startSolitaryNodeWith(t, dir, func(c *node.Config, env *node.Environment) {
			copyOften(c, env)
			c.NewAccount = true
		}, releasedSymbols...)
		defer stop()
		sleepUntilMinute()
		var created struct{ Token string }
		if err := json.Unmarshal([]byte(n.change(t, "", http.MethodPost, "/api/v1/tokens", `{"name":"ops","role":"admin"}`)), &created); err != nil {
			t.Fatal(err)
		}
		token := created.Token
		writeFile(t, filepath.Join(dir, "token"), token+"\n")
		n.change(t, token, http.MethodPost, "/api/v1/strategies", `{"name":"idle","source":"timeframe = \"1m\"\ndef decide(m): pass"}`)
		n.change(t, token, http.MethodPost, "/api/v1/strategies", `{"name":"average","source":`+strconv.Quote(seriesScript)+`}`)
		n.setLimits(t, token, 0)
		for _, change := range []string{
			`BTCUSDT {"collect_trade_events":true,"collect_orders":true,"collect_ohlc":true,"aggregating":true}`,
			`BTCUSDT {"streaming":true,"book":"naive","trading":{"status":"on","params":{"profit_target":"0.003"}}}`,
			`ETHUSDT {"streaming":true,"book":"dca","trading":{"strategy":"dca","status":"on","stop_loss":"0.3"}}`,
			`SOLUSDT {"book":"idle","trading":{"strategy":"idle"}}`,
			`SOLUSDT {"streaming":true,"book":"average","trading":{"strategy":"average","status":"on","budget":"100","params":{"period":"2"}}}`,
		} {
			symbol, body, _ := strings.Cut(change, " ")
			n.change(t, token, http.MethodPatch, "/api/v1/symbols/"+symbol, body)
		}
		for _, price := range []string{"1000", "999", "1020", "1020", "1020", "1010"} { // buys, sells, and buys again
			units := exchange.MustParseUnits(price)
			n.tradeAt(t, map[string]exchange.Units{"BTCUSDT": units, "ETHUSDT": units})
			n.tradeAt(t, portfolioPrices)
			time.Sleep(time.Minute) // for a candle
		}
		n.change(t, token, http.MethodPost, "/api/v1/baskets/top/start", `{"top":2,"hold":1,"without":["BTC"],"trading":{"strategy":"trend","budget":"100"}}`)
		n.change(t, token, http.MethodPost, "/api/v1/baskets/top/stop", "")
		n.change(t, token, http.MethodPost, "/api/v1/baskets/core/start", portfolioSettings)
		n.recordSecret(t, token, filepath.Join(dir, formerSecretFile))
		n.recordSecret(t, token, filepath.Join(dir, secretFile))
		n.signal(t, token, linkSignal)
		n.checkHeldXRP(t, 0)
		n.signal(t, token, doneSignal)
		n.checkHeldXRP(t, 300)
		n.recordOwnExits(t, token)
		n.recordCutPurchase(t, token)
		n.recordBacktests(t, token, dir)
		n.change(t, token, http.MethodPost, "/api/v1/halt", `{"level":"halt"}`)
		n.signal(t, token, waitingSignal)
		n.checkHeldXRP(t, 300)
		time.Sleep(3 * time.Minute) // for a backup and a snapshot
	})
	keepLatestBackup(t, dir)
	recordDatabase(t, dir)
	recordFutures(t, filepath.Join(dir, futuresDir))
	for _, a := range releasedAccounts {
		a.record(t, filepath.Join(dir, a.dir))
	}
	if t.Failed() {
		t.FailNow()
	}
	releasedtest.Pack(t, dir, filepath.Join("..", "..", "storage", "releasedtest"), name)
}

// setLimits sets all risk limits, with a reserve in USDT. The account begins with 100,000.
func (s *solitaryNode) setLimits(t *testing.T, token string, reserve int) {
	t.Helper()
	const limits = `{"assets":{"USDT":{"budget":"20000","daily_loss":"300","reserve":"%d"}},"distance":"0.5","brake":30,"leverage":4}`
	s.change(t, token, http.MethodPut, "/api/v1/limits", fmt.Sprintf(limits, reserve))
}

// recordOwnExits gives two positions their own stop and target, and sells a part of each: by requests, and by signals.
func (s *solitaryNode) recordOwnExits(t *testing.T, token string) {
	t.Helper()
	for _, request := range []string{
		`positions/exits {"symbol":"SOLUSDT","book":"average","number":0,"own_stop":"85","own_target":"102"}`,
		`positions/close {"symbol":"SOLUSDT","book":"average","number":0,"keep":"0.5"}`,
		`baskets/core/signals {"request_id":"prices","symbol":"SOL","own_stop":85,"own_target":120,"stop_loss":80}`,
		`baskets/core/signals {"request_id":"part","symbol":"SOL","close_part":0.75}`,
	} {
		path, body, _ := strings.Cut(request, " ")
		s.change(t, token, http.MethodPost, "/api/v1/"+path, body)
		s.tradeAt(t, portfolioPrices)
	}
}

// answersFile has the node's answers about stored files, as a JSON object by path. Early releases have none.
const answersFile = "answers.json"

// recordBacktests runs backtests that the node keeps, and writes answersFile. The grid gets a warning, since the price leaves its range.
func (s *solitaryNode) recordBacktests(t *testing.T, token, dir string) {
	t.Helper()
	answers := make(map[string]json.RawMessage)
	for _, request := range []string{
		`{"symbol":"BTCUSDT","book":"naive"}`,
		`{"symbol":"BTCUSDT","settings":{"strategy":"grid","budget":"400","params":{"lower":"960","upper":"1005","levels":"4"}}}`,
	} {
		var started struct{ ID string }
		if err := json.Unmarshal([]byte(s.change(t, token, http.MethodPost, "/api/v1/backtests", request)), &started); err != nil {
			t.Fatal(err)
		}
		for _, path := range []string{"/api/v1/backtests/" + started.ID, "/api/v1/backtests/" + started.ID + "/chart"} {
			answers[path] = json.RawMessage(s.change(t, token, http.MethodGet, path, ""))
		}
	}
	text, err := json.Marshal(answers)
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(dir, answersFile), string(text))
}

// checkAnswers checks that the node still gives the answers in answersFile.
func (s *solitaryNode) checkAnswers(t *testing.T, token, dir string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, answersFile))
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	var answers map[string]json.RawMessage
	if err := errors.Join(err, json.Unmarshal(text, &answers)); err != nil {
		t.Fatal(err)
	}
	for path, was := range answers {
		is := parseContent(s.change(t, token, http.MethodGet, path, ""))
		for _, d := range lostContent(path, is, withoutRepeatedParams(parseContent(string(was)))) {
			t.Error(d)
		}
	}
}

// checkSavedWarnings checks that the node in dir has saved a backtest with a list of warnings, and none with their former text.
func checkSavedWarnings(t *testing.T, dir string) {
	t.Helper()
	var saved strings.Builder
	for _, path := range orFail(filepath.Glob(filepath.Join(dir, "data", "backtests", "*.json")))(t) {
		saved.WriteString(readText(t, path))
	}
	if all := saved.String(); !strings.Contains(all, `"warnings":[{`) || strings.Contains(all, `"warning":`) {
		t.Errorf("saved %s, want warnings only as a list", all)
	}
}

// withoutRepeatedParams removes the parameters of naive from a backtest's settings. Until release 0.15, the API added them there
// for clients of 0.1. What is stored is in the field params.
func withoutRepeatedParams(answer any) any {
	backtest, _ := answer.(map[string]any)
	settings, _ := backtest["settings"].(map[string]any)
	for _, name := range []string{"chunks", "buy_down_interval", "profit_target", "rebuy_interval"} {
		delete(settings, name)
	}
	return answer
}

// releasedSymbols are the symbols that the recorded nodes know.
var releasedSymbols = []string{"BTCUSDT", "ETHUSDT", "SOLUSDT", "XRPUSDT"}

// lastOrder returns the time of the last order.
func lastOrder(t *testing.T, db *storage.DB) exchange.Micros {
	t.Helper()
	orders, err := db.Market.Orders(t.Context(), market.OrderFilter{Limit: 1})
	if err != nil || len(orders) == 0 {
		t.Fatalf("last order: %v, %v", orders, err)
	}
	return orders[0].Time
}

// goOn trades on with what is stored in dir, which may have been restored from a backup.
func goOn(t *testing.T, dir string, restored bool) {
	n, stop := startSolitaryNodeWith(t, dir, func(c *node.Config, _ *node.Environment) { c.SignalHTTP = signalAddress }, releasedSymbols...)
	defer stop()
	time.Sleep(2 * time.Minute) // a recovered cluster waits before it trades
	db, err := storage.OpenReadOnly(t.Context(), filepath.Join(dir, "data", "hedgehog.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	before := openPositions(t, db)
	prices := sellPrices(before)
	if len(prices) == 0 {
		t.Fatal("no position has a sell order")
	}
	n.tradeAt(t, prices)
	after := openPositions(t, db)
	for key, p := range before {
		if now := after[key]; now != nil && p.Last(exchange.Sell, 0).Live() {
			t.Errorf("position %v is open after the price has reached its sell order: %+v", key, now)
		}
	}

	token := strings.TrimSpace(readText(t, filepath.Join(dir, "token")))
	n.checkAnswers(t, token, dir)
	n.change(t, token, http.MethodPost, "/api/v1/halt", `{"level":""}`)
	settings, err := db.Replicated.AllSettings(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range settings {
		for _, b := range s.Books {
			if b.Status == strategy.On {
				n.change(t, token, http.MethodPatch, "/api/v1/symbols/"+s.Symbol, `{"streaming":true}`)
			}
		}
	}
	time.Sleep(10 * time.Minute) // nothing is bought for a while after a stop-loss
	for range 4 {                // a script needs candles
		n.tradeAt(t, prices)
		time.Sleep(time.Minute)
	}
	after = openPositions(t, db)
	for _, s := range settings {
		for _, b := range s.Books {
			buys := slices.ContainsFunc(slices.Collect(maps.Values(after)), func(p *strategy.Position) bool {
				return p.Symbol == s.Symbol && p.Book == b.Book && before[positionKey{p.Symbol, p.Book, p.Number}] == nil
			})
			if b.Book != "core" && buys != (b.Status == strategy.On) {
				t.Errorf("book %s of %s is %s and has a new position: %t", b.Book, s.Symbol, b.Status, buys)
			}
		}
	}
	stored := readText(t, filepath.Join(dir, "stored.txt"))
	if strings.Contains(stored, "\nbook BTCUSDT "+cutBook+": ") { // since release 0.14
		n.checkCutBook(t, db)
	}
	if strings.Contains(stored, "\nlink core ") { // since release 0.13
		n.repeatLink(t, token)
	}
	if strings.Contains(stored, "\nbasket core: ") { // since release 0.5
		n.continuePortfolio(t, token, restored)
	}
	if isRecorded(t, filepath.Join(dir, formerSecretFile)) { // since release 0.14
		n.checkSecrets(t, token, dir)
	}
}

// sellPrices returns a price for each symbol at which all positions are sold, by a stop-loss if one has any.
func sellPrices(open map[positionKey]*strategy.Position) map[string]exchange.Units {
	highest, stop := make(map[string]exchange.Units), make(map[string]exchange.Units)
	for _, p := range open {
		for _, o := range p.Orders {
			price, _ := exchange.UnitsOf(o.Price)
			stopPrice, _ := exchange.UnitsOf(o.StopPrice)
			if o.Side == exchange.Sell && o.Live() {
				highest[p.Symbol] = max(highest[p.Symbol], price+price/1000)
			}
			if o.Live() && stopPrice > 0 {
				stop[p.Symbol] = min(cmp.Or(stop[p.Symbol], stopPrice), stopPrice-stopPrice/1000)
			}
		}
	}
	maps.Copy(highest, stop)
	return highest
}

type positionKey struct {
	symbol, book string
	number       int64
}

func openPositions(t *testing.T, db *storage.DB) map[positionKey]*strategy.Position {
	t.Helper()
	all, err := db.Replicated.OpenPositions(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	open := make(map[positionKey]*strategy.Position)
	for _, p := range all {
		open[positionKey{p.Symbol, p.Book, p.Number}] = p
	}
	return open
}

// tradeAt makes a trade at each price, and waits for what follows.
func (s *solitaryNode) tradeAt(t *testing.T, prices map[string]exchange.Units) {
	t.Helper()
	for _, symbol := range slices.Sorted(maps.Keys(prices)) {
		s.trade(t, exchange.TradeEvent{Symbol: symbol, Price: prices[symbol], Quantity: 1e12})
	}
	time.Sleep(5 * time.Second)
}

// change sends a request that must succeed, waits for what follows, and returns the answer.
func (s *solitaryNode) change(t *testing.T, token, method, path, body string) string {
	t.Helper()
	transport := &http.Transport{DialContext: s.api.dial}
	defer transport.CloseIdleConnections()
	r, err := http.NewRequestWithContext(t.Context(), method, "http://127.0.0.1:8080"+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := (&http.Client{Transport: transport}).Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	want := http.StatusOK
	if method == http.MethodPost && path == "/api/v1/backtests" {
		want = http.StatusAccepted
	}
	if method == http.MethodDelete && strings.HasPrefix(path, "/api/v1/tokens/") {
		want = http.StatusNoContent
	}
	if err != nil || response.StatusCode != want {
		t.Fatalf("%s %s: status %d, %s, %v", method, path, response.StatusCode, answer, err)
	}
	time.Sleep(settleTime)
	return string(answer)
}

func writeFile(t *testing.T, path, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

func readText(t *testing.T, path string) string {
	t.Helper()
	return string(orFail(os.ReadFile(path))(t))
}
