package doctor

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/keycheck"
)

const (
	// exchangeTimeout is how long the exchange has to answer.
	exchangeTimeout = 10 * time.Second
	// maxClockOffset is the largest difference between the clocks without a problem.
	maxClockOffset = time.Second
)

// checkExchange checks the connection to the exchange, this machine's clock and, unless the node does
// that itself, the API key.
func (e *examination) checkExchange(ctx context.Context, running bool) {
	if e.config.Exchange == "" {
		return // the settings are invalid
	}
	x, err := e.config.ClientConfig()
	switch {
	case err != nil:
		e.problem("exchange", "%v", err)
		return
	case x.NewClient == nil:
		e.ok("exchange", "%s is part of the node", e.config.Exchange)
		return
	}
	client, err := x.NewClient(x.Config, slog.New(slog.DiscardHandler))
	if err != nil {
		e.problem("exchange", "%v", err)
		return
	}
	defer client.Close()
	clock, err := measureClock(ctx, client)
	switch {
	case errors.Is(err, exchange.ErrRestrictedLocation):
		e.problem("exchange", "%s", keycheck.LocationText(err))
		return
	case err != nil:
		e.problem("exchange", "%s does not answer at %s: check this machine's connection and firewall (%v)", e.config.Exchange, x.Config.RESTURL, err)
		return
	}
	if err := e.config.CheckRoundTrip(clock.RoundTrip()); err != nil && !x.Paper {
		e.problem("exchange", "%v", err)
	} else {
		e.ok("exchange", "%s answers in %d ms", e.config.Exchange, max(1, clock.RoundTrip().Milliseconds()))
	}
	now := time.Now()
	e.checkClock(now.Sub(clock.Exchange(now)), clock.MaxError(now))
	switch {
	case x.Paper:
		e.ok("api key", "play money needs none")
	case !running:
		e.checkKey(ctx, client)
	}
}

// measureClock requests the exchange's time three times, because the first request also has to connect.
func measureClock(ctx context.Context, client exchange.Client) (exchange.ClockEstimate, error) {
	var samples []exchange.ClockSample
	for range 3 {
		limited, cancel := context.WithTimeout(ctx, exchangeTimeout)
		sent := time.Now()
		there, err := client.ServerTime(limited)
		cancel()
		if err != nil {
			return exchange.ClockEstimate{}, err
		}
		samples = append(samples, exchange.ClockSample{Sent: sent, Received: time.Now(), Server: there})
	}
	return exchange.EstimateClock(samples...), nil
}

// checkClock checks how far this machine's clock is ahead of the exchange's, known with an uncertainty.
func (e *examination) checkClock(ahead, uncertainty time.Duration) {
	direction := "ahead of"
	if ahead < 0 {
		direction = "behind"
	}
	if ahead.Abs() > maxClockOffset+uncertainty {
		e.problem("clock", "this machine's clock is %s %s the exchange's: synchronize it with NTP, for example with 'timedatectl set-ntp true'", ahead.Abs().Round(time.Second), direction)
		return
	}
	e.ok("clock", "differs from the exchange's by less than %s", (maxClockOffset + uncertainty).Round(time.Second))
}

func (e *examination) checkKey(ctx context.Context, client exchange.Client) {
	ctx, cancel := context.WithTimeout(ctx, 3*exchangeTimeout) // it makes several requests
	defer cancel()
	report, err := keycheck.Check(ctx, client, keycheck.Options{AllowWithdrawals: e.config.AllowWithdrawals})
	if err != nil {
		e.problem("api key", "%v", err)
		return
	}
	for _, f := range report.Findings {
		if f.Severity == keycheck.Notice {
			e.note("api key", "%s", f.Text)
		} else {
			e.problem("api key", "%s", f.Text)
		}
	}
	if len(report.Findings) == 0 {
		e.ok("api key", "can trade")
	}
}
