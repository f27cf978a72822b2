package basket

import (
	"fmt"
	"io"
	"slices"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/settings"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/strategy/gate"
)

// waitingBasket returns the basket with a name, if it waits for signals. It only chooses words, so it ignores errors.
func waitingBasket(c *cli.Context, node *api.Client, name string) (_ api.Basket, waits bool) {
	all, _ := node.Baskets(c.Context)
	i := slices.IndexFunc(all, func(b api.Basket) bool { return b.Name == name && b.OnSignal })
	if i < 0 {
		return api.Basket{}, false
	}
	return all[i], true
}

// direction returns that of a basket's deals.
func direction(b *api.Basket) string {
	if gate.NewBasket(b.Book.Strategy, b.Hold).Short {
		return api.Short
	}
	return api.Long
}

// exampleEntry returns the arguments of a signal that begins a deal.
func exampleEntry(b *api.Basket) string {
	if len(b.Members) == 0 {
		return "SYMBOL " + direction(b)
	}
	return b.Members[0].Symbol + " " + direction(b)
}

// requestedMinProfit returns --min-profit, or nil.
func requestedMinProfit(c *cli.Context, s *api.Signal) (*decimal.Decimal, error) {
	if !c.IsSet("min-profit") {
		return nil, nil
	}
	if s.Position != "flat" {
		return nil, errMinProfit(c)
	}
	profit, err := settings.ParsePercent(c.String("min-profit"))
	if err != nil {
		return nil, command.UsageErrorf(c, "--min-profit %v", err)
	}
	return &profit, nil
}

func errMinProfit(c *cli.Context) error {
	return command.UsageErrorf(c, "--min-profit needs an exit, such as BTC flat")
}

// describeStart says when the deals of a basket that waits for signals begin.
func describeStart(b *api.Basket) string {
	if b.MaxDelay == nil || *b.MaxDelay == 0 {
		return "on a signal"
	}
	return fmt.Sprintf("on a signal that is at most %s old", *b.MaxDelay)
}

// signalStates has the states of the symbols in a basket that waits for signals.
var signalStates = map[api.MemberSignal]string{
	api.AwaitsSignal: "waiting for a signal",
	api.HasEntry:     "entering",
	api.InDeal:       "in a deal",
	api.HasExit:      "closing on a signal",
}

// writeNextSteps says how a basket gets its signals.
func writeNextSteps(w io.Writer, b *api.Basket) {
	_, _ = fmt.Fprintf(w, "\nto begin a deal: hedgehog signal %s %s\n", b.Name, exampleEntry(b))
	if !b.HasSecret {
		_, _ = fmt.Fprintf(w, "to connect TradingView: hedgehog basket secret %s\n", b.Name)
	}
}

// writeWebhook writes what an alert of TradingView needs. It leaves out the secret, since w may be a log.
func writeWebhook(w io.Writer, b *api.Basket, s api.SignalSecret) {
	const start = `{"time": "{{timenow}}", "symbol": "{{ticker}}", `
	_, _ = fmt.Fprintf(w, "\nwebhook URL, with your host and this secret:\n  https://HOST/signals/%s/SECRET\n", b.Name)
	_, _ = fmt.Fprintf(w, "message that begins a deal:\n  %s\"action\": \"enter_%s\"}\n", start, direction(b))
	_, _ = fmt.Fprintf(w, "message that closes it, also at a loss:\n  %s\"action\": \"exit_%s\"}\n", start, direction(b))
	_, _ = fmt.Fprintf(w, "message of a chart's strategy, for both:\n  %s%s}\n", start,
		`"position": "{{strategy.market_position}}", "prev_market_position": "{{strategy.prev_market_position}}"`)
	switch {
	case s.Port == 0:
		_, _ = fmt.Fprintln(w, "warning: this node has no port for webhooks: open one with 'hedgehog setup', or with --signal-http")
	case !s.TLS:
		_, _ = fmt.Fprintf(w, "that needs a proxy with a certificate, which passes port 443 on to the node's port %d\n", s.Port)
	case s.Port != 443:
		_, _ = fmt.Fprintf(w, "TradingView sends this to port 443: forward that to the node's port %d\n", s.Port)
	}
}
