package e2e_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"hedgehog/node/api"
)

// A basket records no trades, and nothing is downloaded.
func TestCommandsShowTheResultsOfABasket(t *testing.T) {
	if testing.Short() {
		t.Skip("starts processes")
	}
	t.Parallel()
	dir := t.TempDir()
	n, script := startAged(t, "n1", filepath.Join(dir, "data")), filepath.Join(dir, "hold.star")
	check(t, os.WriteFile(script, []byte("timeframe = \"1h\"\nwarmup = 1\nentry = close > 0\nexit = False\n"), 0o600))
	at := func(line string, more ...string) string {
		return must(t, slices.Concat(strings.Fields(line), more, []string{"--node", n.url})...)
	}
	at("status --wait 60s")
	at("strategy add", script)
	at("basket start pairs --strategy hold --symbols ETH,SOL --budget 600 --hold 2 --stop-loss 15%")
	n.await("both purchases", func() bool {
		r, err := n.client.Results(t.Context(), api.ResultsQuery{Book: "pairs"})
		return err == nil && r.Live != nil && r.Live.Open == 2
	})
	const comparison = `(?s)The basket pairs with 600.*FIGURE +LIVE +BACKTEST.*SOLUSDT.*LIVE MINUS BACKTEST.*1m candles of ETHUSDT, SOLUSDT`
	for line, want := range map[string]string{
		"backtest ETHUSDT --compare-live --book pairs": comparison,
		"backtest pairs --compare-live":                comparison,
		"profit pairs":                                 `(?s)max drawdown.*0 closed, 0 won, 2 open\n.*ETHUSDT.*SOLUSDT.*drawdown come from 1m candles`,
		"profit --from 1d":                             `\nall +pairs `,
	} {
		if got := at(line); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("hedgehog %s printed\n%s\nwant %s", line, got, want)
		}
	}
}
