package e2e_test

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
)

// The report is that of release 0.14 for the simulated account.
func TestTheAdviceLeadsFromAFormerReportToRealDCA(t *testing.T) {
	if testing.Short() {
		t.Skip("the check of the account takes minutes")
	}
	t.Parallel()
	former, err := filepath.Abs("testdata/report-0.14.json")
	check(t, err)
	s := newServices(t, "/private/ws", bitcoinPerpetual(t)...)
	ts, _ := s.server("a")
	ts.env = append(ts.env, "HEDGEHOG_EXCHANGE=binance-futures", "HEDGEHOG_API_KEY="+setupKey, "HEDGEHOG_API_SECRET="+setupKey+"-secret",
		"HEDGEHOG_TELEGRAM_TOKEN="+setupBotToken, "HEDGEHOG_TELEGRAM_CHAT=1")
	ts.start("hedgehog node")
	ts.expect("hedgehog status --wait 25s", 0)
	ts.expect("hedgehog limits set --asset USDT --budget 2000 --daily-loss 420", 0)
	tokenFile := filepath.Join(t.TempDir(), "admin.token")
	ts.expect("hedgehog token create admin --role admin --out "+tokenFile, 0)
	ts.env = append(ts.env, "HEDGEHOG_TOKEN_FILE="+tokenFile)
	eventually(t, "real money", func() bool { return ts.run("hedgehog trade allow-real-money --yes --report "+former).code == 0 })
	ts.expect("hedgehog trade allow-real-money --report "+former, 0, "are allowed", "dca and dca-short get no real money")

	const start = "hedgehog trade start BTCUSDT.P --strategy dca --budget 1500 --leverage 3"
	refused := ts.run(start)
	text := strings.Join(strings.Fields(refused.stderr), " ")
	advice := regexp.MustCompile(`run '(.+) > (\S+)' .* and then '(.+?)'`).FindStringSubmatch(text)
	if refused.code == 0 || advice == nil {
		t.Fatalf("exit code %d, and no advice in\n%s", refused.code, refused.stderr)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
	defer cancel()
	report, err := ts.command(ctx, advice[1]+" --yes").Output()
	if err != nil {
		t.Fatalf("%s: %v after\n%s", advice[1], err, report)
	}
	t.Logf("report: %s", report)
	path := commandtest.WriteFile(t, advice[2], string(report))
	ts.expect(strings.Replace(advice[3], advice[2], path, 1)+" --yes", 0)

	earlier, err := os.ReadFile(s.journal)
	check(t, err)
	ts.expect(start, 0)
	sale := regexp.MustCompile(`"event":"order","symbol":"BTCUSDT.P".*"type":"LIMIT"`)
	eventually(t, "dca's position with its sale", func() bool {
		journal, _ := os.ReadFile(s.journal) // it is tried again
		return sale.Match(journal[min(len(earlier), len(journal)):])
	})
}
