package program_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
)

func TestRefusalsByRelease06AskForAnUpgrade(t *testing.T) {
	for line, refusal := range map[string]string{
		"why XRPUSDT": "no such address: GET /api/v1/why",
		"trade settings XRPUSDT --trailing-from 5%": `invalid settings: change of settings: json: unknown field "trailing_from"`,
	} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			commandtest.Answer(w, http.StatusBadRequest, api.Problem{Error: refusal})
		}))
		t.Cleanup(node.Close)
		result := programtest.Run(t.Context(), strings.Fields(line+" --node "+node.URL)...)
		programtest.CheckFailureContains(t, result, program.ExitFailure, "upgrade it first")
	}
}

func TestPositionsUseTheSamePriceAsProfit(t *testing.T) {
	p := api.Position{Unrealized: new(decimal.New(50, 0))}
	p.Symbol, p.Held = "XRPUSDT", decimal.New(100, 0)
	answers := map[string]any{
		"/api/v1/positions": []api.Position{p},
		"/api/v1/profit":    []api.Profit{{Symbol: "ETHUSDT", LastPrice: new(decimal.New(2000, 0))}, {Symbol: "XRPUSDT", LastPrice: new(decimal.New(6, -1))}},
	}
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		commandtest.Answer(w, http.StatusOK, answers[r.URL.Path])
	}))
	defer node.Close()
	if got := programtest.MustRun(t, "trade", "positions", "--json", "--node", node.URL); !strings.Contains(got, `"unrealized": "60"`) {
		t.Errorf("got %s, want 100 coins without a cost valued at 0.6", got)
	}
}
