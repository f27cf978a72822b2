package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
)

func TestDollarNameOfACoinMeansTheMember(t *testing.T) {
	const btc = "BTC-USDC.P"
	others := strings.Fields("BTC-USDT.P BTC-USDC BTC-EUR.P ETH-USDC.P CRVUSD-USDC.P ARB-USDT.P GOAT-USDT.P")
	for _, tt := range []struct{ members, names, want string }{
		{btc, "BTCUSD.UMJ2031 OKX:BTCUSD.UMJ2031 okx:btcusd.umj2031 BTCUSD.UM BTC-USD_UM_XPERP-310404", btc},
		{btc, "BTCUSD BTCUSDT BINANCE:BTCUSDT.P BTC-USDT-SWAP btc/usd BTC_USDG BTC/USDT:USDT BTCFDUSD BTCTUSD BTCBUSD", btc},
		{btc, "BTC BTCUSDC BTCUSDC.P", btc},
		{"BTCUSDT.P", "BTCUSD.UMJ2031 BTCUSDC.P BTCUSD", "BTCUSDT.P"},
		// Other coins and other currencies are no members.
		{btc, "ETHUSD.UMJ2031 ETHUSDT WBTCUSD BTCDOMUSDT BTCEUR BTCUSDTUSDT BTCUSD.UMJ USD.UMJ2031", ""},
		{"ETHBTC.P", "ETHUSD ETHUSDT", ""},
		// The name of a coin ends like a dollar, or like the start of one.
		{"CRV-USDC.P", "CRVUSD CRVUSDUSDT CRVUSDUSD.UMJ2031", ""},
		{"CRV-USDC.P", "CRVUSD.UMJ2031 CRV/USD CRVUSDT", "CRV-USDC.P"},
		{"CRV-USDC.P CRVUSD-USDC.P", "CRVUSD CRVUSDUSDT CRVUSDUSD.UMJ2031", "CRVUSD-USDC.P"},
		{"T-USDC.P B-USDC.P", "TUSD BUSD", ""},
		{"T-USDC.P", "TUSD.UMJ2031 TUSDT", "T-USDC.P"},
		{"AR-USDC.P DO-USDC.P GOA-USDC.P", "ARBUSD ARBUSD.UMJ2031 DOTUSD GOATUSD", ""},
		{"AR-USDC.P ARB-USDC.P", "ARBUSD.UMJ2031 ARB-USD ARBUSDT", "ARB-USDC.P"},
		// Two members fit.
		{"AR-USDC.P ARB-USDC.P", "ARBUSD", "can mean AR-USDC.P or ARB-USDC.P"},
		{"BTC-USDT.P " + btc, "BTCUSD.UMJ2031 BTCUSD", "can mean BTC-USDC.P or BTC-USDT.P"},
		{"BTC-USDT.P " + btc, "BTCUSDT BTC-USDT-SWAP", "BTC-USDT.P"},
	} {
		members := strings.Fields(tt.members)
		listed := slices.Concat(members, others)
		names := api.Names{Quote: "USDC", Perpetuals: members, Exists: func(symbol string) bool { return slices.Contains(listed, symbol) }}
		for name := range strings.FieldsSeq(tt.names) {
			for _, fields := range []string{`"symbol":%q,"position":"long"`, `"symbol":%q,"close_part":0.5`, `"weights":{%q:0.5}`} {
				fields = fmt.Sprintf(fields, name)
				symbol, err := resolveOne(t, names, fields)
				if !slices.Contains(members, symbol) {
					symbol = ""
				}
				refusedAsWanted := err != nil && strings.HasPrefix(tt.want, "can mean") && strings.Contains(err.Error(), tt.want)
				if !refusedAsWanted && (err != nil || symbol != tt.want) {
					t.Errorf("%s with the members %s: %q, %v; want %q", fields, members, symbol, err, tt.want)
				}
			}
		}
	}
}

// resolveOne returns the symbol of a signal that names one.
func resolveOne(t *testing.T, names api.Names, fields string) (string, error) {
	t.Helper()
	s, err := api.ReadSignal([]byte("{" + noon + "," + fields + "}"))
	if err != nil {
		t.Fatal(err)
	}
	r, err := s.Resolve(names, decimal.New(5, -1))
	return strings.Join(r.Symbols(), " "), err
}

func TestSpotPortfolioTellsDollarsApart(t *testing.T) {
	for _, name := range []string{"BTCUSD", "BTCUSDC", "BTCUSD.UMJ2031"} {
		if symbol, err := resolveOne(t, names(), `"weight":0.5,"symbol":"`+name+`"`); err != nil || symbol != name {
			t.Errorf("%s means %q, %v", name, symbol, err)
		}
	}
}

func TestDollarNamesInSeveralFields(t *testing.T) {
	for fields, want := range map[string]string{
		`"symbol":"BTCUSD.UMJ2031","ticker":"BTC","weight":0`:    `"BTCUSDT.P"`,
		`"symbol":"BTCUSD.UMJ2031","ticker":"ETH","weight":0`:    "contradicts",
		`"symbol":"BTCUSD.UMJ2031","ticker":"ETHUSD","weight":0`: "contradicts",
		`"symbol":"BTC","ticker":"ETHUSD.UMJ2031","weight":0`:    `"BTCUSDT.P"`, // as in release 0.14
		`"weights":{"BTC":0.1,"BTCUSD":0.1}`:                     "BTCUSDT.P has two weights",
	} {
		symbol, err := resolveOne(t, names("BTCUSDT.P", "ETH-USDT.P"), fields)
		checkRead(t, symbol, err, want)
	}
}
