package backtest_test

import (
	"reflect"
	"strings"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
	"hedgehog/strategy/builtin/grid"
)

func mustRunPortfolio(t *testing.T, wallet string, tasks ...backtest.Task) backtest.Portfolio {
	t.Helper()
	p, err := backtest.RunPortfolio(t.Context(), d(wallet), tasks)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestBacktestsWithUnlimitedWalletAreIndependent(t *testing.T) {
	trades := exchangetest.Trades(exchangetest.FirstDay, exchangetest.SecondDay)[:10000]
	one, two := config(t, "XRPETH", "10"), backtest.DefaultConfig(mustSymbol(t, "XRPETH"), &grid.Definition)
	two.Settings.Budget = d("20")
	p := mustRunPortfolio(t, "0", backtest.Task{one, backtest.Memory(trades[5000:])}, backtest.Task{two, backtest.Memory(trades)})
	a, b := mustRun(t, one, backtest.Memory(trades[5000:])), mustRun(t, two, backtest.Memory(trades))
	for i, want := range []backtest.Result{a.Result, b.Result} {
		got := p.Results[i]
		got.Curve, want.Curve, got.Definition, want.Definition = nil, nil, nil, nil
		if !reflect.DeepEqual(got, want) {
			t.Errorf("result %d\n got %+v\nwant %+v", i, got, want)
		}
	}
	last := p.Curve[len(p.Curve)-1].Equity
	if want := a.Profit.Add(b.Profit); !p.Profit.Equal(want) || !last.Equal(want.Add(d("30"))) || !p.Wallet.Equal(d("30")) {
		t.Errorf("profit %s and final equity %s with a wallet of %s, want the profit %s with a wallet of 30", p.Profit, last, p.Wallet, want)
	}
	if p.Cycles != a.Cycles+b.Cycles || !p.Realized.Equal(a.Realized.Add(b.Realized)) || p.From != trades[0].Time || p.To != trades[len(trades)-1].Time {
		t.Errorf("portfolio %+v", p)
	}
	if single := b.MaxDrawdown; p.MaxDrawdown.IsZero() || p.MaxDrawdown.GreaterThan(single.Add(a.MaxDrawdown)) {
		t.Errorf("maximum drawdown %s, want at most the sum of %s and %s", p.MaxDrawdown, a.MaxDrawdown, single)
	}
}

func TestBacktestsShareWallet(t *testing.T) {
	first, second := backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), &holding), backtest.DefaultConfig(mustSymbol(t, "BTCUSDT"), &holding)
	first.Settings.Budget, second.Settings.Budget = d("100"), d("100")
	early := dailyTrades(t, 40, "0.5", "0.55")
	late := dailyTrades(t, 40, "8000", "8800")
	for i := range late {
		late[i].Time += 3_600_000_000
	}
	tasks := []backtest.Task{{second, backtest.Memory(late)}, {first, backtest.Memory(early)}}
	p := mustRunPortfolio(t, "109", tasks...)
	if bought, refused := p.Results[1], p.Results[0]; bought.Fills != 1 || refused.Fills != 0 || refused.Refused != 1 ||
		!strings.Contains(refused.LastRefusal, "the order needs 100 USDT, and the account has 9 left, which is less than a tenth") {
		t.Errorf("%d and %d fills, refused %q: want an order for the earlier trades only", bought.Fills, refused.Fills, refused.LastRefusal)
	}
	if reason := p.Results[0].LastRefusal; strings.Contains(reason, "deposit") {
		t.Errorf("a backtest advises a deposit: %s", reason)
	}
	p = mustRunPortfolio(t, "150", tasks...)
	const want = "the backtest's own account left too little money, which cut 1 purchase by more than a tenth"
	if cut := p.Results[0]; !cut.TakerVolume.Equal(d("50")) || cut.WarningText() != want || !strings.Contains(backtest.Cut(p.Results), want) {
		t.Errorf("the later trades buy for %s with the warning %q, want 50 and %q", cut.TakerVolume, cut.WarningText(), want)
	}
	if p.CAGR == nil || p.Sharpe == nil || !p.ProfitShare.Equal(p.Profit.DivRound(d("150"), 8)) {
		t.Errorf("CAGR %v, Sharpe ratio %v, profit %s of the wallet", p.CAGR, p.Sharpe, p.ProfitShare)
	}
	alone := mustRunPortfolio(t, "100", backtest.Task{first, backtest.Memory(early)})
	if one := mustRun(t, first, backtest.Memory(early)); !reflect.DeepEqual(alone.Annual, one.Annual) {
		t.Errorf("annual figures of a portfolio of one %+v, want %+v", alone.Annual, one.Annual)
	}
}

func TestPortfolioNeedsOneQuoteAsset(t *testing.T) {
	trades := backtest.Memory([]exchange.Trade(nil))
	_, err := backtest.RunPortfolio(t.Context(), d("0"), []backtest.Task{{config(t, "XRPUSDT", "100"), trades}, {config(t, "XRPETH", "10"), trades}})
	const want = "XRPUSDT is traded for USDT, but XRPETH for ETH: one wallet needs symbols with the same quote asset"
	if err == nil || err.Error() != want {
		t.Errorf("error %v, want %s", err, want)
	}
}
