package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/exchange/registry"
	"hedgehog/exchange/verify"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// needsReport reports whether real money can be allowed only after "hedgehog exchange verify".
func (s *setup) needsReport() bool {
	return s.exchange().RealFutures() && (s.newAccount || !s.before.Account.RealMoneyAllowed)
}

// askLeverage asks for the limit of the leverage.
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
}

// describeLeverage says how much can be lost within the limits.
func (s *setup) describeLeverage(l *limits) {
	all := l.merge(s.before.Limits)
	for _, warning := range append(registry.FuturesWarnings(s.node.Exchange), all.LeverageWarnings()...) {
		s.Sayf("  warning: %s", warning)
	}
}

// perpetual returns the exchange's name for the perpetual of a pair such as BTCUSDT.
func (s *setup) perpetual(pair string) string {
	pair = strings.TrimSuffix(strings.ToUpper(pair), exchange.PerpetualSuffix)
	if registry.AtOKX(s.node.Exchange) {
		pair = human.Hyphenate(pair)
	}
	return pair + exchange.PerpetualSuffix
}

func (s *setup) marginAsset() string { return registry.MarginAsset(s.node.Exchange) }

// checkSymbol returns the symbol of the first check.
func (s *setup) checkSymbol() string { return s.perpetual("BTC" + s.marginAsset()) }

func (s *setup) estimateCost(symbol string) (cost verify.Cost, err error) {
	err = s.withClient(s.plan, func(ctx context.Context, client exchange.Client) (err error) {
		cost, err = verify.EstimateCost(ctx, client, symbol)
		return err
	})
	return cost, cmp.Or(s.Err, err)
}

// announceBalance says how much money the check needs, so that the user can transfer it during the other questions.
func (s *setup) announceBalance() {
	cost, err := s.estimateCost(s.checkSymbol())
	if err != nil {
		return // attemptCheck reports it
	}
	s.Sayf("  After the last question, a check with real orders needs %s %s free in the futures wallet.", cost.Balance(), s.marginAsset())
}

// announceReport says what the check can cost.
func (s *setup) announceReport() {
	s.Sayf("\nHedgehog first checks how your account behaves.")
	cost, err := s.estimateCost(s.checkSymbol())
	if err != nil {
		return // attemptCheck reports it, or asks again with the cost
	}
	s.Sayf("%s\n", cost.Warning())
	s.checkCost = cost
}

// passCheck repeats the check until it passes, or the user does without real money or ends the dialogue.
func (s *setup) passCheck() {
	const again, otherSymbol, save, quit = 0, 1, 2, 3
	symbol := s.checkSymbol()
	for s.Err == nil {
		err := s.attemptCheck(symbol)
		if err == nil {
			return
		}
		s.Fail(s.c.Err())
		s.checkCost = verify.Cost{} // a confirmation is for one attempt
		s.Sayf("\nReal futures need a passed check: %v.", err)
		switch s.Choose("Next", again, "try again", "try another symbol", "apply the answers without allowing real money", "quit") {
		case otherSymbol:
			symbol = s.perpetual(s.Text("Symbol", s.perpetual("ETH"+s.marginAsset())))
		case save:
			s.permission = nil
			s.Sayf("To repeat the check later, run setup again and choose the limits.")
			return
		case quit:
			s.Fail(errors.New("real futures need a passed check"))
		}
	}
}

// attemptCheck is makeReport after a confirmation, unless the user has already accepted the cost.
func (s *setup) attemptCheck(symbol string) error {
	cost, err := s.estimateCost(symbol)
	if err != nil {
		return err
	}
	if !s.checkCost.Covers(cost) {
		s.Sayf("\n%s", cost.Warning())
		confirmed := s.Yes("Start the check?")
		if !confirmed {
			return errors.New("it was not started")
		}
	}
	return s.makeReport(symbol)
}

// makeReport checks the account with real orders, saves the report, and adds its result to the plan.
func (s *setup) makeReport(symbol string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	n := s.node
	check := exec.CommandContext(s.c.Context, self, "exchange", "verify", "--orders", "--json", "--yes", "--exchange", n.Exchange,
		"--rest-url="+n.RESTURL, "--stream-url="+n.StreamURL, "--ws-api-url="+n.APIURL,
		fmt.Sprint("--exchange-ipv4=", n.ExchangeIPv4), symbol)
	check.Env = append(os.Environ(), command.ConfigVariable+"=",
		"HEDGEHOG_API_KEY="+string(n.APIKey), "HEDGEHOG_API_SECRET="+string(n.APISecret), "HEDGEHOG_API_PASSPHRASE="+string(n.APIPassphrase))
	check.Stderr = os.Stderr
	// The check closes its position after one signal. A second one, from the terminal, would kill it.
	check.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	check.Cancel = func() error { return check.Process.Signal(syscall.SIGTERM) }
	output, failure := check.Output()
	report, isReport := api.ParseReport(output)
	if isReport {
		if err := make(formerFiles).replace(s.reportFile(), string(output)); err != nil {
			return err
		}
		s.Sayf("The report is in %s.", s.reportFile())
	}
	if s.c.Err() != nil || report.ReportResult != "passed" {
		return errors.New("see above why this one has failed")
	}
	if failure != nil { // during the questions for dca and grids
		s.Sayf("  warning: the check has passed, but then ended with the error above. Look for its position and orders in %s.", symbol)
	}
	report.Unverified = s.permission.Unverified
	s.permission = &report
	return nil
}

func (s *setup) reportFile() string { return s.besideConfig("report.json") }
