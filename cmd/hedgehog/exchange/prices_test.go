package exchange_test

import (
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/storage/releasedtest"
)

// pricesOf runs an exchange, and returns the kinds of prices that it publishes, by symbol.
func pricesOf(t *testing.T, args ...string) map[string]exchange.PriceKind {
	t.Helper()
	x := programtest.Start(t, append([]string{"exchange", "--listen", "127.0.0.1:0", "--symbols", "XRPUSDT"}, args...)...)
	defer x.Stop()
	url := x.Await("simulated exchange listening")["url"].(string)
	info, err := wire.ParseExchangeInfo(get(t, url+"/api/v3/exchangeInfo"))
	if err != nil {
		t.Fatal(err)
	}
	kinds := make(map[string]exchange.PriceKind)
	for _, s := range info.Symbols {
		kinds[s.Name] = s.Generated
	}
	if okx := string(get(t, url+"/api/v5/public/instruments?instType=SPOT")); !strings.Contains(okx, `"generatedPrices":"`+string(kinds["XRPUSDT"])) {
		t.Errorf("OKX's protocol has %s, want the kind %s", okx, kinds["XRPUSDT"])
	}
	return kinds
}

func TestExchangePublishesItsKindOfPrices(t *testing.T) {
	dump := commandtest.WriteFile(t, "XRPETH-trades-2019-10-11.csv", commandtest.FewTrades)
	if kinds := pricesOf(t, "--replay", dump); kinds["XRPUSDT"] != exchange.Lively || kinds["XRPETH"] != "" {
		t.Errorf("kinds %v, want lively prices, but none for the replay", kinds)
	}
}

func TestDataDirectoryKeepsItsPrices(t *testing.T) {
	fresh := t.TempDir()
	pricesOf(t, "--data-dir", fresh, "--prices", "realistic")
	released := filepath.Join(releasedtest.Unpack(t, "520b5db"), "exchange")
	for dir, want := range map[string]exchange.PriceKind{fresh: exchange.Realistic, released: exchange.Classic} {
		if got := pricesOf(t, "--data-dir", dir)["XRPUSDT"]; got != want {
			t.Errorf("%s prices, want %s", got, want)
		}
		r := programtest.Run(t.Context(), "exchange", "--listen", "127.0.0.1:0", "--data-dir", dir, "--prices", "lively")
		programtest.CheckFailureContains(t, r, program.ExitUsage, "has "+string(want)+" prices")
	}
	r := programtest.Run(t.Context(), "exchange", "--prices", "wild")
	programtest.CheckFailureContains(t, r, program.ExitUsage, `--prices "wild": want lively, realistic or classic`)
}
