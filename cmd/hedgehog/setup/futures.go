package setup

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"syscall"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// needsReport reports whether real money can be allowed only after "hedgehog exchange verify".
func (s *setup) needsReport() bool {
	return s.exchange().RealFutures() && (s.newAccount || !s.before.Account.RealMoneyAllowed)
}

// askLeverage asks for the limit of the leverage, and says how much can be lost.
func (s *setup) askLeverage(l *limits) {
	present := strategy.DefaultRealLeverage
	if !s.newAccount {
		present = s.before.Limits.LeverageAt(strategy.RealMoney)
	}
	s.Repeat(func() error {
		n, err := strconv.Atoi(s.Text("Highest leverage", strconv.Itoa(present)))
		if err != nil || n < 1 || n > strategy.MaxLeverage {
			return fmt.Errorf("want a number from 1 to %d", strategy.MaxLeverage)
		}
		l.leverage = &n
		return nil
	})
	all := l.merge(s.before.Limits)
	for _, warning := range all.LeverageWarnings() {
		s.Sayf("  warning: %s", warning)
	}
}

// announceReport ends the dialogue if the node would refuse real futures in spite of a report, which costs money.
func (s *setup) announceReport() {
	if obstacle := s.node.Alerts.Obstacle(api.Critical, api.Warning); obstacle != "" {
		s.Fail(fmt.Errorf("a node with real futures must send alerts, but %s", obstacle))
	}
	s.Sayf("\nHedgehog first checks how your account behaves, with about 16 small REAL positions in BTCUSDT.P, most without a stop.\n" +
		"Limits and halts do not apply to them. Expect a few USDT in fees, and losses if the price falls.\n" +
		"No strategy may trade that symbol meanwhile.\n")
}

// makeReport checks the account with real orders, saves the report, and adds its result to the plan.
func (s *setup) makeReport() error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	n := s.node
	check := exec.CommandContext(s.c.Context, self, "exchange", "verify", "--orders", "--json", "--yes", "--exchange", n.Exchange,
		"--rest-url="+n.RESTURL, "--stream-url="+n.StreamURL, "--ws-api-url="+n.APIURL, fmt.Sprint("--exchange-ipv4=", n.ExchangeIPv4))
	check.Env = append(os.Environ(), command.ConfigVariable+"=",
		"HEDGEHOG_API_KEY="+string(n.APIKey), "HEDGEHOG_API_SECRET="+string(n.APISecret))
	check.Stderr = os.Stderr
	// The check closes its position after one signal. A second one, from the terminal, would kill it.
	check.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	check.Cancel = func() error { return check.Process.Signal(syscall.SIGTERM) }
	output, failure := check.Output()
	var report struct{ Account, Result string }
	if json.Unmarshal(output, &report) == nil {
		if err := make(formerFiles).replace(s.reportFile(), string(output)); err != nil {
			return err
		}
		s.Sayf("The report is in %s.", s.reportFile())
	}
	if failure != nil || report.Result != "passed" {
		return errors.New("real futures need a passed check, so no setting was changed; after an incomplete check, run setup again")
	}
	s.permission.ReportAccount, s.permission.ReportResult = report.Account, report.Result
	return nil
}

func (s *setup) reportFile() string { return s.besideConfig("report.json") }
