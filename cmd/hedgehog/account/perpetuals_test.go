package account_test

import (
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// shortState returns a short position of 1000 XRP with its stop order.
func shortState(closed string, status exchange.Status, s strategy.OrderState) []api.Position {
	p := state(closed, "0", order(1, exchange.Buy, exchange.StopLoss, status, "1000", "0", s))
	p.Symbol, p.Book, p.Terms = "XRPETH.P", "trend", strategy.Terms{Short: true, Leverage: 5}
	p.Orders[0].Terms, p.StopPrice, p.ReplacedStop = p.Terms, number("1.1"), number("1.2")
	p.Funding, p.PositionValue, p.OpenMargin, p.LiquidationPrice = number("-2.5"), number("1020"), number("197.5"), number("1.175")
	return []api.Position{p}
}

func TestClosedPerpetualShowsItsTermsAndExitPrice(t *testing.T) {
	closed := shortState("1000", exchange.Filled, strategy.Closed)
	closed[0].Orders[0].ExecutedQuantity, closed[0].Orders[0].QuoteQuantity = number("1000"), number("1100")
	if got, want := command.FormatHeld(&closed[0].Position), "0 (was 1000 short 5×, exit at 1.1)"; got != want {
		t.Errorf("held %q, want %q", got, want)
	}
}

func TestCommandsKnowShortPositions(t *testing.T) {
	open, closed := shortState("0", exchange.New, strategy.Open), shortState("1000", exchange.Canceled, strategy.Closed)
	book := api.Profit{Symbol: "XRPETH.P", QuoteAsset: "ETH", Held: number("-1000"), MinSale: number("1"), Funding: number("-2.5")}
	for line, want := range map[string]string{
		"halt --sell --yes":               "buy orders cancelled: 0 XRPETH.P: closed 1000 XRP",
		"position close XRPETH.P/trend/3": "closed 1000 XRP",
		"trade positions":                 "holding 1000 short 5×",
		"status":                          "stop at 1.1; the margin stop has replaced the wider stop at 1.2; funding -2.50; value 1020.00, margin 197.50, liquidation at 1.175",
		"positions":                       "funding -2.50",
		"positions XRPETH.P":              "1020.00 197.50 1.175",
		"balance":                         "MARGIN ETH 0 0 0 200",
		"profit":                          "funding of -2.50 ETH",
	} {
		node := sellingNode(t)
		node.Status = []api.Status{{Symbols: []api.SymbolStatus{{OpenPositions: 1}}}}
		node.Answers[openPositions], node.Answers[openPositions+"XRPETH.P"], node.Answers["/api/v1/positions?buying=true"] = open, open, open
		node.Answers["/api/v1/positions?id=XRPETH.P%2Ftrend%2F3"] = commandtest.InTurn(open, closed)
		node.Answers["POST /api/v1/positions/close"] = open[0]
		node.Answers[allBooks] = commandtest.InTurn([]api.Profit{book}, []api.Profit{})
		node.Answers["/api/v1/balances"] = []api.Balance{{Asset: "ETH", Margin: number("200")}}
		if got := programtest.MustRun(t, strings.Fields(line)...); !strings.Contains(strings.Join(strings.Fields(got), " "), want) {
			t.Errorf("%s:\n%swant %q", line, got, want)
		}
	}
}
