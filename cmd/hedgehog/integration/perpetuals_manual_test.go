package integration_test

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/program/programtest"
)

func TestManualsExampleOfMarginFundingAndLiquidation(t *testing.T) {
	page := strings.NewReplacer("−", "-", ",", "").Replace(read(t, "docs/trading/perpetuals.md"))
	flags := regexp.MustCompile("A strategy with `(.+?)`").FindStringSubmatch(page)
	rows := regexp.MustCompile(`(?m)^\| (falls|rises|gaps) to (\S+) \| (.+) \|$`).FindAllStringSubmatch(page, -1)
	if flags == nil || len(rows) != 4 {
		t.Fatalf("found the flags %q and %d outcomes, want 4", flags, len(rows))
	}
	t.Chdir(t.TempDir())
	for _, row := range rows {
		candle := map[string]string{"falls": "100,100,P,P", "rises": "100,P,100,P", "gaps": "P,P,P,P"}[row[1]]
		for name, text := range map[string]string{
			"short.star":  "timeframe = \"1h\"\nwarmup = 1\nsell_short(entry = volume > 100, exit = False)\n",
			"funding.csv": "time,rate\n2024-01-01 08:00,-0.001\n",
			"prices.csv": "time,open,high,low,close,volume\n2024-01-01 06:00,100,100,100,100,300\n2024-01-01 07:00,100,100,100,100,100\n" +
				"2024-01-01 08:00," + strings.ReplaceAll(candle, "P", row[2]) + ",100\n",
		} {
			if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		var r struct {
			Profit, Fees, Funding float64 `json:",string"`
			Positions             []struct{ Reason string }
		}
		out := programtest.Run(t.Context(), strings.Fields("backtest BTCUSDT.P --strategy short.star --file prices.csv --file funding.csv --json "+flags[1])...)
		if err := json.Unmarshal([]byte(out.Stdout), &r); err != nil || len(r.Positions) != 1 {
			t.Fatalf("%s: %v in %+v", row[0], err, out)
		}
		reason := strings.ReplaceAll(r.Positions[0].Reason, "_", "-")
		if got := fmt.Sprintf("%s | %.2f | %.2f | %.2f | %.2f", reason, r.Profit+r.Fees-r.Funding, r.Funding, r.Fees, r.Profit); got != row[3] {
			t.Errorf("%s: the backtest gives %s", row[0], got)
		}
	}
}
