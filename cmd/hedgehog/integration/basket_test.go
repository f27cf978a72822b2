package integration_test

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

func trendBasket() api.Basket {
	d := decimal.RequireFromString
	book := strategy.DefaultSettings("trend")
	book.Status, book.Basket, book.Budget, book.StopLoss = strategy.On, true, d("500"), d("0.1")
	symbol := func(name string, rank int, reason string) api.BasketCandidate {
		return api.BasketCandidate{Symbol: name, Rank: rank, Volume: d("1200000.4"), Reason: reason}
	}
	b := api.Basket{
		Name: "trend", Status: api.BasketOn, Quote: "USDT", Top: 2, Without: []string{"WBTC"}, Hold: 2, Open: 2, Full: true,
		Budget: d("1000"), Used: d("999.4"), Book: book, Profit: d("-3.456"), NextChoiceUS: 1_767_225_600_000_000,
		Members: []api.BasketMember{
			{BasketCandidate: symbol("BTCUSDT", 1, ""), State: api.MemberOpen, Positions: 1, Used: d("499.7"), Profit: d("2")},
			{BasketCandidate: symbol("ETHUSDT", 2, ""), State: api.MemberWaiting},
			{BasketCandidate: symbol("XRPUSDT", 9, "not among the top 2"), State: api.MemberLeaving, Positions: 1, Used: d("499.7"), Profit: d("-5.456")},
		},
	}
	for i, base := range []string{"SOL", "BNB", "ADA", "TRX", "DOT", "LTC"} {
		b.Others = append(b.Others, symbol(base+"USDT", i+3, "not among the top 2"))
	}
	b.Others = append(b.Others, symbol("WBTCUSDT", 0, "left out by you"))
	return b
}

func TestBasketShowsWhoWaitsAndWhoIsNotIn(t *testing.T) {
	node := commandtest.NewNode(t)
	node.Answers["/api/v1/baskets"] = []api.Basket{trendBasket()}
	commandtest.CheckGolden(t, "basket/all", programtest.MustRun(t, "basket", "--node", node.URL))
	commandtest.CheckGolden(t, "basket/all", programtest.MustRun(t, "portfolio", "list", "--node", node.URL))
	commandtest.CheckGolden(t, "basket/one", programtest.MustRun(t, "basket", "trend", "--node", node.URL))
	if got := programtest.MustRun(t, "basket", "--json", "--node", node.URL); !strings.Contains(got, `"state": "waiting"`) {
		t.Errorf("JSON: %s", got)
	}
	programtest.CheckFailureContains(t, programtest.Run(t.Context(), "basket", "grid", "--node", node.URL), program.ExitFailure, `no basket or portfolio "grid"`)
}

func TestStartSendsOnlyWhatIsGivenAndWaitsForTheMembers(t *testing.T) {
	for _, tt := range []struct {
		args []string
		want string
	}{
		{strings.Fields("trend"), `{}`},
		{strings.Fields("trend --budget 1000 --top 50 --hold 0 --quote usdc --without wbtc,paxg/usdc --stop-loss 5% --set fast=5"),
			`{"quote":"USDC","top":50,"hold":0,"without":["WBTC","PAXGUSDC"],"trading":{"budget":"1000","params":{"fast":"5"},"stop_loss":"0.05"}}`},
		{[]string{"trend", "--without", ""}, `{"without":[]}`},
		{strings.Fields("dca --book trend"), `{"trading":{"strategy":"dca"}}`},
		{strings.Fields("trend@3"), `{"trading":{"strategy":"trend@3"}}`},
	} {
		node, choosing := commandtest.NewNode(t), api.Basket{Name: "trend", Choosing: true}
		node.Answers["POST /api/v1/baskets/{name}/start"] = choosing
		node.Answers["/api/v1/baskets"] = commandtest.InTurn([]api.Basket{choosing}, []api.Basket{trendBasket()})
		r := programtest.Run(t.Context(), append([]string{"basket", "start", "--node", node.URL}, tt.args...)...)
		if want := []string{"POST /api/v1/baskets/trend/start " + tt.want}; !slices.Equal(node.Changes, want) || r.Code != program.ExitOK || !strings.Contains(r.Stdout, "BTCUSDT") {
			t.Errorf("%q sends %q and ends with %+v, want %q and the members", tt.args, node.Changes, r, want)
		}
	}
}

func TestBasketSettingsSendNoStart(t *testing.T) {
	node, b := commandtest.NewNode(t), trendBasket()
	b.Warnings = []string{"a stop is looser"}
	node.Answers["PATCH /api/v1/baskets/{name}"], node.Answers["/api/v1/baskets"] = b, []api.Basket{trendBasket()}
	commandtest.CheckGolden(t, "basket/one", programtest.MustRun(t, "basket", "settings", "trend", "--node", node.URL))
	r := programtest.Run(t.Context(), "basket", "settings", "trend", "--stop-loss", "5%", "--node", node.URL)
	if want := []string{`PATCH /api/v1/baskets/trend {"trading":{"stop_loss":"0.05"}}`}; !slices.Equal(node.Changes, want) || r.Stderr != "warning: a stop is looser\n" {
		t.Errorf("it sends %q and ends with %+v, want %q and the warning", node.Changes, r, want)
	}
}

func TestBasketStop(t *testing.T) {
	node := commandtest.NewNode(t)
	node.Answers["POST /api/v1/baskets/{name}/stop"] = api.Basket{Name: "trend", Status: api.BasketStopping}
	said := programtest.MustRun(t, "basket", "stop", "trend", "--node", node.URL)
	if !slices.Equal(node.Changes, []string{"POST /api/v1/baskets/trend/stop"}) || !strings.HasPrefix(said, "trend buys nothing more") {
		t.Errorf("it sends %q and says %q", node.Changes, said)
	}
	programtest.CheckFailureContains(t, programtest.Run(t.Context(), "basket", "stop", "--node", node.URL), program.ExitUsage, "want the name of one basket")
}

func TestBasketFinish(t *testing.T) {
	node := commandtest.NewNode(t)
	node.Answers["POST /api/v1/baskets/{name}/finish"] = api.Basket{Name: "deals", Status: api.BasketStopping}
	said := programtest.MustRun(t, "basket", "finish", "deals", "--node", node.URL)
	if !slices.Equal(node.Changes, []string{"POST /api/v1/baskets/deals/finish"}) || !strings.HasPrefix(said, "deals opens no position") {
		t.Errorf("it sends %q and says %q", node.Changes, said)
	}
}

func TestStatusShowsBaskets(t *testing.T) {
	node, b := commandtest.NewNode(t), trendBasket()
	node.Answers["/api/v1/baskets"] = []api.Basket{b}
	node.Status = []api.Status{{Symbols: []api.SymbolStatus{{Settings: api.Settings{Symbol: "BTCUSDT", Books: []strategy.Settings{b.Book}}}}}}
	if said := programtest.MustRun(t, "status", "--node", node.URL); !strings.Contains(said, "trend trading, 2 of 2 positions") {
		t.Errorf("status: %s", said)
	}
}

func TestBasketWithWeights(t *testing.T) {
	d := func(text string) *decimal.Decimal { return new(decimal.RequireFromString(text)) }
	book := strategy.DefaultSettings("core")
	book.StopLoss = *d("0.1")
	node := commandtest.NewNode(t)
	node.Answers["POST /api/v1/baskets/{name}/start"] = api.Basket{
		Name: "core", Status: api.BasketOn, Quote: "USDT", Budget: *d("5000"), Book: book, Profit: *d("71.5"), Cash: d("3.2"), Value: d("5111.5"),
		Added: *d("40"), Drift: *d("0.05"), Every: "month", Add: *d("20"), NextRebalanceUS: 1_767_225_600_000_000,
		Members: []api.BasketMember{
			{BasketCandidate: api.BasketCandidate{Symbol: "BTCUSDT"}, State: api.MemberOpen, Profit: *d("80"), Weight: d("0.6"), Share: d("0.6112"), Held: d("0.0312")},
			{BasketCandidate: api.BasketCandidate{Symbol: "ETHUSDT"}, State: api.MemberOpen, Profit: *d("-8.5"), Weight: d("0.4"), Share: d("0.3882"), Held: d("0.71")},
		},
	}
	start := []string{"basket", "start", "core", "--node", node.URL}
	flags := strings.Fields("--weights BTC=60%,ETH=0.4 --symbols SOL --drift 5% --every Month --add 20 --max-delay 1m")
	commandtest.CheckGolden(t, "basket/weights", programtest.MustRun(t, slices.Concat(start, flags)...))
	programtest.MustRun(t, append(start, "--symbols", "")...)
	want := []string{
		`POST /api/v1/baskets/core/start {"weights":{"BTC":"0.6","ETH":"0.4"},"symbols":["SOL"],"drift":"0.05","every":"month","add":"20","max_delay":"1m"}`,
		`POST /api/v1/baskets/core/start {"symbols":[]}`,
	}
	if !slices.Equal(node.Changes, want) {
		t.Errorf("it sends %q, want %q", node.Changes, want)
	}
	programtest.CheckFailureContains(t, programtest.Run(t.Context(), append(start, "--weights", "BTC=60")...), program.ExitUsage, "such as BTC=60%")
}

func TestSignalSendsWeights(t *testing.T) {
	for args, want := range map[string]string{
		"BTC=50% SOL=0.3": `"weights":{"BTC":"0.5","SOL":"0.3"}`,
		"BTC=50%,SOL=0%":  `"weights":{"BTC":"0.5","SOL":"0"}`,
		"BTC Long":        `"symbol":"BTC","position":"long"`,
		"BTC 25%":         `"symbol":"BTC","weight":"0.25"`,
		"BTC short":       `"symbol":"BTC","position":"short"`,
		"BTC -30%":        `"symbol":"BTC","weight":"-0.3"`,
		"ETH=-30%":        `"weights":{"ETH":"-0.3"}`,
		"short":           "",
		"BTC -30":         "",
		"flat":            `"weights":{}`,
		"BTC buy":         "",
		"BTC":             "",
		"BTC=1 BTC=0":     "",
		",":               "",
	} {
		node := commandtest.NewNode(t)
		node.Answers["POST /api/v1/baskets/{name}/signals"] = api.SignalAnswer{Record: portfolio.Record{Number: 3, Signal: portfolio.Signal{Whole: true}, Fate: portfolio.Accepted}}
		r := programtest.Run(t.Context(), append([]string{"signal", "model", "--node", node.URL, "--request-id", "a"}, strings.Fields(args)...)...)
		if want == "" && (r.Code != program.ExitUsage || len(node.Changes) > 0) || want != "" && (!strings.HasPrefix(r.Stdout, "signal 3 (flat) is accepted") ||
			!slices.Equal(node.Changes, []string{`POST /api/v1/baskets/model/signals {"request_id":"a",` + want + "}"})) {
			t.Errorf("%s sends %q and ends with %+v, want %s", args, node.Changes, r, want)
		}
	}
}

// Release 0.5 refuses each negative weight as wrong usage. Now only the node knows whether the portfolio can go short.
func TestRefusedNegativeWeightIsWrongUsage(t *testing.T) {
	for _, test := range []struct {
		args         string
		status, code int
	}{
		{"signal model SOL=-10%", http.StatusBadRequest, program.ExitUsage},
		{"signal model SOL -10%", http.StatusBadRequest, program.ExitUsage},
		{"basket start model --weights BTC=50%,SOL=-10%", http.StatusBadRequest, program.ExitUsage},
		{"signal model SOL=10%", http.StatusBadRequest, program.ExitFailure},
		{"basket start model --weights SOL=10%", http.StatusBadRequest, program.ExitFailure},
		{"signal hedge SOL=-10%", http.StatusConflict, program.ExitFailure},
	} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			commandtest.Answer(w, test.status, api.Problem{Error: "the reason"})
		}))
		r := programtest.Run(t.Context(), append(strings.Fields(test.args), "--node", node.URL)...)
		if node.Close(); r.Code != test.code || !strings.Contains(r.Stderr, "the reason") {
			t.Errorf("%s with status %d ends with %+v, want code %d", test.args, test.status, r, test.code)
		}
	}
}

func TestSignalIsRepeatedWithItsIDWhileThereIsNoLeader(t *testing.T) {
	node := commandtest.NewNode(t)
	node.Refusal = "the cluster has no leader"
	programtest.CheckFailureContains(t, programtest.Run(t.Context(), "signal", "model", "flat", "--node", node.URL), program.ExitFailure, "with --request-id ")
	if len(node.Changes) < 2 || len(slices.Compact(slices.Clone(node.Changes))) != 1 {
		t.Errorf("it sends %q, want the same several times", node.Changes)
	}
}

func TestSignalListsFates(t *testing.T) {
	of := func(symbol, amount string) map[string]decimal.Decimal {
		return map[string]decimal.Decimal{symbol: decimal.RequireFromString(amount)}
	}
	const at = 1_767_225_600_000_000
	node := commandtest.NewNode(t)
	node.Answers["/api/v1/baskets/model/signals?limit=20"] = []portfolio.Record{
		{Number: 3, Received: at, Fate: portfolio.Outdated, Reason: "BTCUSDT was set later", Signal: portfolio.Signal{Source: "token bot", Weights: of("BTCUSDT", "0.5")}},
		{Number: 2, Received: at, Fate: portfolio.Done, Traded: of("BTCUSDT", "-0.01"), Signal: portfolio.Signal{Source: "stop_loss", Weights: of("BTCUSDT", "0")}},
		{Number: 1, Received: at, Fate: portfolio.Done, Traded: of("BTCUSDT", "0.01"), Signal: portfolio.Signal{Source: "start", Weights: of("BTCUSDT", "0.5"), Whole: true}},
	}
	commandtest.CheckGolden(t, "basket/signals", programtest.MustRun(t, "signal", "model", "--node", node.URL))
}
