package e2e_test

import (
	"bytes"
	"fmt"
	"maps"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/node/api"
	"hedgehog/node/api/access"
	"hedgehog/strategy"
)

// setupFiles matches the files that setup writes.
const setupFiles = `hedgehog\.(yaml|api-.*|.*token|heartbeat-url)$`

var (
	binanceKey = []turn{{`API key \(hidden`, setupKey}, {"Its secret", setupKey + "-secret"}}
	okxKey     = slices.Concat(binanceKey, []turn{{"Its passphrase", setupKey + "-passphrase"}})
	liveBudget = []turn{{`Asset \[USDT\]`, ""}, {"Invest at most", "500"}}
	liveLimits = slices.Concat(liveBudget, []turn{{`lets dca place all.*daily loss of \[35\]`, ""}})
	liveWords  = []turn{{"Type REAL MONEY", "REAL MONEY"}}

	reportTrades = turn{"Report each", "1"}
)

func (s *services) alertTurns() []turn {
	return []turn{{"bot's token", setupBotToken}, sendCode, reportTrades, {"ping URL", s.heartbeat}}
}

// buyOnce buys the symbol as soon as the node is ready.
func (ts *terminals) buyOnce(symbol string) {
	ts.t.Helper()
	ts.expect("hedgehog status --wait 25s", 0)
	ts.expect("hedgehog trade start "+symbol+" --strategy dca --budget 400 --set profit_target=20%", 0)
	ts.awaitPosition()
}

// goLive runs the dialogues for play money and for real money, buys, and halts.
func (s *services) goLive(ts *terminals, exchange, symbol string, account []turn) (token string) {
	d := s.setup(ts, turn{"Exchange", exchange}, turn{"Money", ""})
	d.answer(s.alertTurns()...)
	d.await("PAPER.*ssh -N -L")
	token = strings.TrimSpace(d.finish(0, `hh_\S+\s`))
	ts.start("hedgehog node")
	ts.buyOnce(symbol)

	before := filesBelow(s.t, ts.home, setupFiles)
	turns := slices.Concat([]turn{{"PAPER.*chat 42.*Change", "1"}, {"Exchange", ""}, {"Money", "3"}}, account, liveLimits)
	d = s.setup(ts, turns...)
	d.answer(turn{"limits stay.*20 losing trades within an hour.*archives.*1 open position.*Type REAL MONEY", "yes"},
		turn{"or no to quit.*Type", "no"})
	d.finish(1, "nothing was changed")
	if !maps.Equal(filesBelow(s.t, ts.home, setupFiles), before) {
		s.t.Fatal("files have changed without a confirmation")
	}

	d = s.setup(ts, slices.Concat(turns, []turn{{"Type REAL MONEY", "REAL MONY"}}, liveWords)...)
	d.await("Stop your node")
	ts.nodes["a"].end(os.Interrupt)
	d.finish(0, "REAL MONEY.*USDT: budget 500, daily loss 35.*are stopped.*dca on "+symbol+": budget 400")
	ts.start("hedgehog node")
	ts.buyOnce(symbol)
	s.awaitFill("BUY")
	s.awaitMessage("(?s)REAL MONEY.*" + symbol + "/dca/.*bought")
	ts.expect("hedgehog halt --reason holiday", 0)
	s.awaitMessage("(?s)REAL MONEY.*holiday")
	s.setup(ts, turn{"Change", "1"}, turn{"Exchange", ""}, turn{"Money", "1"}).finish(1, "1 open position with REAL MONEY")

	ts.nodes["a"].end(os.Interrupt)
	checkNoSetupSecret(s.t, "the log", strings.Join(ts.nodes["a"].lines(), "\n"))
	for path, content := range filesBelow(s.t, ts.home, `share/hedgehog/|\.yaml$`) {
		checkNoSetupSecret(s.t, path, content)
	}
	for path := range filesBelow(s.t, ts.home, setupFiles) {
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
			s.t.Errorf("%s is not private: %v", path, err)
		}
	}
	return token
}

func TestSetupLeadsToRealMoneyAtOKX(t *testing.T) {
	t.Parallel()
	s := newServices(t, "/ws/v5/private", "--symbols", "XRPUSDT")
	ts, _ := s.server("a")
	s.goLive(ts, "Okx", "XRP-USDT", append([]turn{{"Region", "2"}}, okxKey...))
	ts.expect("hedgehog exchange check-key", 0, "okx-eea")
	ts.expect("hedgehog exchange check-key --exchange paper-okx --json", 0, `"okx"`)

	// Other data directories do not get the account.
	ts.runOnce("hedgehog node --data-dir .hedgehog --exchange paper-okx", "paper-okx")
	for _, line := range []string{"hedgehog config show", "hedgehog config show --data-dir other"} {
		if o := ts.run(line); o.code != 0 || strings.Contains(o.stdout, "/hedgehog/hedgehog.yaml") {
			t.Errorf("%s: %+v", line, o)
		}
	}
}

func TestSetupLeadsToRealMoneyAtBinanceAndToACluster(t *testing.T) {
	t.Parallel()
	s := newServices(t, "/ws-api/v3", "--symbols", "XRPUSDT")
	first, address := s.server("a")
	token := s.goLive(first, "binance", "XRPUSDT", binanceKey)

	var invitation api.Invitation
	commandtest.MustDecode(t, first.run("hedgehog cluster init --json --address "+address).stdout, &invitation)
	first.start("hedgehog node")
	first.awaitVoters("a")
	var other *terminals
	for _, name := range []string{"b", "c"} {
		other, address = s.server(name)
		other.expect("hedgehog join "+invitation.Token+" --address "+address, 0, "hedgehog setup")
		d := s.setup(other, binanceKey...)
		d.answer(turn{"bot's token", setupBotToken}, turn{"another server", ""}, turn{"chat's id", fmt.Sprint(userChat)})
		code := strings.TrimPrefix(s.awaitMessage(`setup is \d+`), "setup is ")
		d.answer(turn{"The code", code}, turn{"Report each", "1"}, turn{"ping URL", ""}, turn{"Access token", token})
		d.finish(0, "Start the node")
		other.start("hedgehog node")
	}
	other.awaitVoters("a", "b", "c")
	s.setup(first, turn{"Change", "1"}).finish(1, "must change their account together")

	first.nodes["a"].kill()
	other.awaitVoters("b", "c")
	until(other, "a new owner", "hedgehog cluster symbols", func(all []api.ClusterSymbol) bool { return len(all) == 1 && all[0].Node != "a" })
	other.expect("hedgehog halt --sell --yes", 0, "XRPUSDT: sold")
	s.awaitFill("SELL")
}

func TestSetupChangesNothingBeforeTheLastAnswer(t *testing.T) {
	t.Parallel()
	private, public := commandtest.Ed25519Key(t)
	s := newServices(t, "/ws-api/v3", "--symbols", "XRPUSDT", "--ed25519-key", setupKey+"-ed="+public)
	ts, _ := s.server("a")
	ts.expect("hedgehog setup", 2, "need a terminal", "hedgehog limits set")
	turns := slices.Concat([]turn{
		{"Exchange", "1"}, {"Money", "3"},
		binanceKey[0], {"Its secret", setupKey + "-wrong"},
		{`does not belong.*API key \(hidden`, setupKey + "-ed"}, {"Its secret", strings.TrimSpace(private)},
		{"bot's token", setupBotToken + "-wrong"},
	}, s.alertTurns(), liveLimits, liveWords)
	const ctrlC, ctrlD = "\x03", "\x04"
	for i, next := range turns {
		for _, key := range []string{ctrlC, ctrlD} {
			if next == sendCode && key == ctrlD { // the terminal is not read meanwhile
				continue
			}
			d := s.setup(ts, turns[:i]...)
			d.await(next.question)
			d.press(key)
			d.finish(1, "nothing was changed")
			if n := len(filesBelow(t, ts.home, "")) + len(filesBelow(t, ts.dir, "")); n > 0 {
				t.Fatalf("%q at %q leaves %d files", key, next.question, n)
			}
		}
	}

	d := s.setup(ts, turns[0])
	taken, err := new(net.ListenConfig).Listen(t.Context(), "tcp", strings.TrimPrefix(ts.node, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	d.answer(turns[1:]...)
	d.finish(1, "former settings are back")
	s.setup(ts).finish(1, "is in use")
	_ = taken.Close()
	if files := filesBelow(t, ts.home, setupFiles); len(files) > 0 {
		t.Fatalf("a failed start leaves %v", slices.Collect(maps.Keys(files)))
	}

	s.setup(ts, turns...).finish(0, "hh_")
	ts.start("hedgehog node")
	until(ts, "the permission", "hedgehog status", func(status struct{ Account api.Account }) bool {
		return status.Account.Money == strategy.RealMoney && status.Account.RealMoneyAllowed
	})
}

// A complete check takes minutes. This exchange lacks its symbol, so it fails at once.
func TestSetupNeedsAlertsAndAPassedCheckForRealFutures(t *testing.T) {
	t.Parallel()
	s := newServices(t, "/private/ws", "--symbols", "XRPUSDT.P")
	ts, _ := s.server("a")
	noAlerts := []turn{{"bot's token", ""}, {"ping URL", ""}}
	s.setup(ts, append([]turn{{"Exchange", "3"}, {"Money", ""}}, noAlerts...)...).finish(0, "paper-binance-futures")
	before := filesBelow(t, ts.home, setupFiles)

	account := append([]turn{{"Change", "1"}, {"Exchange", ""}, {"Money", "3"}}, binanceKey...)
	limits := slices.Concat(liveBudget, []turn{{`leverage \[3\]`, "0"}, {`leverage \[3\]`, "2"}, {`daily loss of \[85\]`, ""}})
	d := s.setup(ts, slices.Concat(account, noAlerts, limits)...)
	d.answer(turn{"must send alerts.*2 quit", "2"})
	d.finish(1, "must send alerts")

	d = s.setup(ts, slices.Concat(account, noAlerts, limits, []turn{{"1 set up alerts", ""}}, s.alertTurns())...)
	d.answer(turn{"Type REAL MONEY", "REAL MONEY"}, turn{"BTCUSDT.P.*4 quit", "4"})
	d.finish(1, "need a passed check")
	if !maps.Equal(filesBelow(t, ts.home, setupFiles), before) {
		t.Error("files have changed without a passed check")
	}
}

// The wallet is too small, so each check fails before its first order.
func TestSetupKeepsItsAnswersAfterAFailedCheck(t *testing.T) {
	t.Parallel()
	s := newServices(t, "/private/ws", "--symbols", "BTCUSDT.P,XRPUSDT.P", "--balance", "USDT=1", "--rate", "50")
	ts, _ := s.server("a")
	d := s.setup(ts, append([]turn{{"Exchange", "3"}, {"Money", "3"}}, binanceKey...)...)
	d.await(`needs \d+ USDT free`)
	d.answer(slices.Concat(s.alertTurns(), liveBudget, []turn{
		{`leverage \[3\]`, "2"},
		{`at leverage 2.*daily loss of \[85\]`, ""},
		{"only against a simulation.*worth 1000 USDT.*at most 20 positions.*Type REAL MONEY", "REAL MONEY"},
		{"Checking binance-futures with BTCUSDT.P.*need a passed check.*1 try again", ""},
		{"in BTCUSDT.P.*Start the check", ""},
		{"not started.*2 try another symbol", "2"},
		{"Symbol", "xrpusdt"},
		{"in XRPUSDT.P.*Start the check", "yes"},
		{"Checking binance-futures with XRPUSDT.P.*3 apply the answers", "3"},
	})...)
	d.finish(0, "Orders are not allowed yet.*budget 500.*at most 2.*Telegram chat")
}

func TestSetupOfAFuturesDemoAccountNeedsNoCheck(t *testing.T) {
	t.Parallel()
	s := newServices(t, "/private/ws", "--symbols", "XRPUSDT.P")
	ts, _ := s.server("a")
	turns := slices.Concat([]turn{{"Exchange", "3"}, {"Money", "2"}}, binanceKey, []turn{{"bot's token", ""}, {"ping URL", ""}})
	s.setup(ts, turns...).finish(0, "Hedgehog is set up.*binance-futures-demo")
	s.tradePerpetual(ts, "XRPUSDT.P")
}

func TestSetupLeadsToAProtectedPositionWithRealLeverage(t *testing.T) {
	if testing.Short() {
		t.Skip("the check of the account takes minutes")
	}
	t.Parallel()
	s := newServices(t, "/private/ws", append(bitcoinPerpetual(t), "--balance", "USDT=250")...)
	ts, _ := s.server("a")
	account := append([]turn{{"Exchange.*3 Binance's futures", "3"}, {"Money", "3"}}, binanceKey...)
	d := s.setup(ts, slices.Concat(account, s.alertTurns(), liveBudget, []turn{{`leverage \[3\]`, ""}, {`daily loss of \[120\]`, ""}})...)
	d.answer(turn{"not run Hedgehog against Binance's futures or TradingView.*worth 1500 USDT.*close nothing.*Type REAL MONEY", "REAL MONEY"})
	eventuallyWithin(t, 8*time.Minute, time.Second, "the report", func() bool {
		screen, ended := d.read()
		return ended || strings.Contains(screen, "The report is in")
	})
	d.finish(0, "Hedgehog is set up.*REAL MONEY.*Leverage +at most 3")
	s.awaitMessage("This is a test alert")
	s.tradePerpetual(ts, "BTCUSDT.P")
	ts.expect("hedgehog status --json", 0, `"safety_orders": "passed"`)
	if again := ts.run("hedgehog exchange verify --exchange binance-futures --orders"); !strings.Contains(again.stderr, "USDT in fees") {
		t.Errorf("another check does not find the key that setup has stored: %s", again.stderr)
	}
}

// tradePerpetual starts the node, opens a position after its stop, and closes it.
func (s *services) tradePerpetual(ts *terminals, symbol string) {
	earlier, err := os.ReadFile(s.journal) // the orders of the check
	check(s.t, err)
	inJournal := func(order string) {
		s.t.Helper()
		eventually(s.t, order, func() bool {
			journal, _ := os.ReadFile(s.journal)
			return regexp.MustCompile(order).Match(bytes.TrimPrefix(journal, earlier))
		})
	}
	ts.start("hedgehog node")
	ts.expect("hedgehog status --wait 25s", 0)
	ts.expect("hedgehog portfolio start hedge --budget 100 --symbols "+symbol+" --leverage 3 --stop-loss 10%", 0)
	ts.expect("hedgehog signal hedge "+symbol+"=100%", 0)
	inJournal(`"event":"order","symbol":"` + symbol + `".*"type":"STOP_LOSS"(?s:.*)"event":"fill","symbol":"` + symbol + `".*"side":"BUY"`)
	ts.expect("hedgehog halt --sell --yes", 0)
	inJournal(`"event":"fill","symbol":"` + symbol + `".*"side":"SELL"`)
}

func TestSetupOfARealNodeThatHasLostItsSecrets(t *testing.T) {
	t.Parallel()
	s := newServices(t, "/ws-api/v3", "--symbols", "XRPUSDT")
	ts, _ := s.server("a")
	d := s.setup(ts, slices.Concat([]turn{{"Exchange", "Binance"}, {"Money", "3"}}, binanceKey, s.alertTurns(), liveLimits, liveWords)...)
	token := strings.TrimSpace(d.finish(0, `hh_\S+\s`))
	for path := range filesBelow(t, ts.home, setupFiles) {
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}

	d = s.setup(ts, turn{"API key +MISSING.*Change", "4"}, turn{"Access token", access.NewToken().Text()})
	d.answer(turn{"does not know.*Access token", token})
	d.answer(binanceKey...)
	d.answer(liveLimits[0], turn{"Invest at most", "450"}, turn{`daily loss of \[35\]`, ""})
	d.await("Only a running node.*Waiting")
	ts.start("hedgehog node")
	d.finish(0, "API key +set.*budget 450")

	// A position opens after the last answer.
	d = s.setup(ts, turn{"Change", "1"}, turn{"Exchange", ""}, turn{"Money", "1"}, turn{"Type yes", "yes"})
	d.await("Stop your node")
	ts.buyOnce("XRPUSDT")
	ts.nodes["a"].end(os.Interrupt)
	d.finish(1, "1 open position with REAL MONEY.*nothing was changed")
	if !strings.Contains(strings.Join(ts.nodes["a"].lines(), "\n"), "starts with REAL MONEY") {
		t.Error("the node does not name real money")
	}
}

func TestSetupNamesTheStrategiesThatASwitchDeletes(t *testing.T) {
	t.Parallel()
	s := newServices(t, "/ws-api/v3", "--symbols", "XRPUSDT")
	ts, _ := s.server("a")
	ts.start("hedgehog node --exchange paper")
	ts.buyOnce("XRPUSDT")
	for i := range ts.env {
		ts.env[i] = strings.Replace(ts.env[i], "/ws-api/v3", "/ws/v5/private", 1)
	}
	d := s.setup(ts, turn{"Change", "1"}, turn{"Exchange", "2"}, turn{"Money", "1"})
	d.answer(turn{"DELETES.*lacks: XRPUSDT.*Type yes", "no"})
	d.finish(1, "nothing was changed")
}
