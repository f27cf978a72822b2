package basket

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/strategy/gate"
	"hedgehog/strategy/portfolio"
)

// SignalCommand returns "hedgehog signal".
func SignalCommand() *cli.Command {
	return &cli.Command{
		Name:      "signal",
		Usage:     "send a signal to a portfolio or basket, or list its signals",
		ArgsUsage: "NAME [WEIGHTS | SYMBOL long|short|flat]",
		Description: "Weights are shares of the portfolio's value. With a list of them, the other symbols are sold and the rest is\n" +
			"cash. With one asset and long, flat or a share, only that is traded; long is 100% divided by the portfolio's\n" +
			"--hold. The command ends when the cluster has stored the signal, before its orders are placed. Without\n" +
			"weights, it lists the latest signals with their status.\n\n" +
			"For perpetuals, weights are margin, and short or a negative weight opens a short position. A changed weight\n" +
			"closes the position and opens another. In a spot portfolio, short is flat.\n\n" +
			"In a basket with --on-signal, a symbol with long begins a deal, or with short for dca-short. flat sells the deal\n" +
			"at the market price, also at a loss unless you give --min-profit. Examples:\n\n" +
			"  hedgehog signal deals BTC long\n" +
			"  hedgehog signal deals BTC flat --min-profit 1%\n" +
			"  hedgehog signal model BTC=50% SOL=30%\n" +
			"  hedgehog signal model BTC long\n" +
			"  hedgehog signal hedge BTC=50% ETH=-30%\n" +
			"  hedgehog signal model BTC 25% --request-id 2026-03-01\n" +
			"  hedgehog signal model flat\n" +
			"  hedgehog signal model",
		Flags: command.ClientFlags(
			&cli.StringFlag{Name: "request-id", Usage: "change nothing if a signal with `ID` was sent before, and show that", DefaultText: "a new one"},
			&cli.StringFlag{Name: "min-profit",
				Usage: "sell a basket's deal only if that earns at least `PERCENT` after fees; otherwise change nothing"},
			&cli.IntFlag{Name: "limit", Usage: "list at most `N` signals", Value: 20},
			command.DryRunFlag(),
			command.YesFlag(),
		),
		Action: func(c *cli.Context) error {
			if c.Args().First() == "" {
				return command.UsageErrorf(c, "want the name of a portfolio or basket, such as model")
			}
			if c.NArg() == 1 {
				return listSignals(c)
			}
			return sendSignal(c)
		},
	}
}

func listSignals(c *cli.Context) error {
	if c.IsSet("request-id") {
		return command.UsageErrorf(c, "--request-id needs a signal, such as BTC=50%%")
	}
	if c.IsSet("min-profit") {
		return errMinProfit(c)
	}
	node, err := command.Client(c)
	if err != nil {
		return err
	}
	all, err := node.Signals(c.Context, c.Args().First(), c.Int("limit"))
	if err != nil {
		return err
	}
	example, title := "ASSET=PERCENT", "WEIGHTS"
	if b, waits := waitingBasket(c, node, c.Args().First()); waits {
		example, title = exampleEntry(&b), "SIGNAL"
	}
	if slices.ContainsFunc(all, func(r portfolio.Record) bool { return r.Fate == portfolio.Accepted }) {
		defer command.WarnIfNothingIsBought(c, node)
	}
	return command.Print(c, all, func(w io.Writer) {
		if len(all) == 0 {
			fmt.Fprintf(w, "no signals; to send one: hedgehog signal %s %s\n", c.Args().First(), example)
			return
		}
		command.Row(w, "NUMBER", "RECEIVED", "FROM", title, "TRADED", "STATUS")
		for _, r := range all {
			command.Row(w, r.Number, r.Received.Time().In(command.Zone(c)).Format(time.DateTime), r.Source, formatWeights(r), cmp.Or(formatTraded(r), "-"), formatFate(r))
		}
	})
}

func sendSignal(c *cli.Context) error {
	s, err := parseSignal(c.Args().Tail())
	if err != nil {
		return command.UsageErrorf(c, "%v", err)
	}
	s.MinProfit, err = requestedMinProfit(c, &s)
	if err != nil {
		return err
	}
	node, err := command.Client(c)
	if err != nil {
		return err
	}
	name := c.Args().First()
	s.RequestID = cmp.Or(c.String("request-id"), rand.Text())
	a, err := command.Apply(c, node, func(node *api.Client) (api.SignalAnswer, error) { return send(c.Context, node, name, s) })
	if err != nil {
		if s.Weight != nil {
			s.Weights = map[string]decimal.Decimal{s.Symbol: *s.Weight}
		}
		return usageIfShort(c, err, s.Weights)
	}
	defer command.NameRealMoney(c, node)
	a.Duplicate = a.Duplicate && c.String("request-id") != "" // otherwise it is that of an attempt of this command
	if a.Fate == portfolio.Accepted && slices.ContainsFunc(slices.Collect(maps.Values(a.Weights)), func(w decimal.Decimal) bool { return !w.IsZero() }) {
		defer command.WarnIfNothingIsBought(c, node)
	}
	return command.Print(c, a, func(w io.Writer) {
		text := fmt.Sprintf("signal %d (%s) is %s", a.Number, formatWeights(a.Record), formatFate(a.Record))
		if a.Duplicate {
			text = "sent before: " + text
		}
		if a.Fate == portfolio.Accepted {
			text += "; to follow it: hedgehog signal " + name
		}
		fmt.Fprintln(w, text)
	})
}

// signalAttempts is how often a signal is sent while the cluster has no leader. The node waits 2.5 seconds each time.
const signalAttempts = 5

// send sends a signal that has an id. If it may have been stored, the error has the id.
func send(ctx context.Context, node *api.Client, basket string, s api.Signal) (api.SignalAnswer, error) {
	for attempt := 1; ; attempt++ {
		a, err := node.Signal(ctx, basket, s)
		refusal, answered := errors.AsType[*api.StatusError](err)
		if err == nil || answered && refusal.Status != http.StatusServiceUnavailable {
			return a, err
		}
		if !answered || attempt == signalAttempts {
			return a, fmt.Errorf("%w; with --request-id %s, the same command is not carried out twice", err, s.RequestID)
		}
	}
}

// parseSignal parses the arguments after the name of the basket.
func parseSignal(args []string) (s api.Signal, err error) {
	switch {
	case len(args) == 1 && human.Keyword(args[0]) == "flat":
		s.Weights = map[string]decimal.Decimal{}
	case len(args) == 1 && (human.Keyword(args[0]) == api.Long || human.Keyword(args[0]) == api.Short):
		err = fmt.Errorf("%s needs an asset, as in BTC %[1]s", human.Keyword(args[0]))
	case len(args) == 2 && !strings.Contains(args[0]+args[1], "="):
		s.Symbol = args[0]
		if weight, ok := parseWeight(args[1]); ok {
			s.Weight = &weight
		} else if s.Position = human.Keyword(args[1]); s.Position != api.Long && s.Position != api.Short && s.Position != "flat" {
			err = fmt.Errorf("%.50q: want long, short, flat, or -100%% to 100%%", args[1])
		}
	default:
		texts := slices.DeleteFunc(human.SplitList(strings.Join(args, ",")), func(text string) bool { return text == "" })
		if len(texts) == 0 { // an empty variable of a script must not sell everything
			return s, errors.New("want weights such as BTC=50%, or flat")
		}
		s.Weights, err = parseWeights(texts)
	}
	return s, err
}

// formatWeights formats the action of a signal, or its weights, part and prices: "BTCUSDT 50 %, SOLUSDT 30 %".
func formatWeights(r portfolio.Record) string {
	if r.Action != "" {
		return gate.Describe(&r)
	}
	var texts []string
	for _, symbol := range slices.Sorted(maps.Keys(r.Weights)) {
		texts = append(texts, symbol+" "+human.Percent(r.Weights[symbol]))
	}
	if r.Part.Sign() > 0 {
		texts = append(texts, r.Symbol+" close "+human.Percent(r.Part.Round(4)))
	} else if r.Symbol != "" {
		texts = append(texts, r.Symbol)
	}
	if r.IsLink() {
		texts = append(texts, r.From+" to "+r.To)
	}
	if r.Stop.Sign() > 0 {
		texts = append(texts, "stop "+r.Stop.String())
	}
	if r.Target.Sign() > 0 {
		texts = append(texts, "target "+r.Target.String())
	}
	if !r.Whole && len(texts) == 0 { // the signal could not be read
		return "-"
	}
	if !r.Whole {
		return "only " + strings.Join(texts, ", ")
	}
	return cmp.Or(strings.Join(texts, ", "), "flat")
}

// formatTraded formats what was traded for a signal: "BTCUSDT +0.01, SOLUSDT -3".
func formatTraded(r portfolio.Record) string {
	var texts []string
	for _, symbol := range slices.Sorted(maps.Keys(r.Traded)) {
		sign := ""
		if r.Traded[symbol].IsPositive() {
			sign = "+"
		}
		texts = append(texts, fmt.Sprint(symbol, " ", sign, r.Traded[symbol]))
	}
	return strings.Join(texts, ", ")
}

func formatFate(r portfolio.Record) string {
	if r.Reason == "" {
		return string(r.Fate)
	}
	return fmt.Sprintf("%s: %s", r.Fate, r.Reason)
}

func secretCommand() *cli.Command {
	return &cli.Command{
		Name:      "secret",
		Usage:     "replace and print the webhook secret of a portfolio or basket",
		ArgsUsage: "NAME",
		Description: "The secret lets programs and TradingView alerts send signals, and nothing else. It is printed once, and\n" +
			"the old one stops working. For a basket with --on-signal, the messages to paste into TradingView follow on\n" +
			"standard error. Example:\n\n" +
			"  hedgehog basket secret model",
		Flags: command.ClientFlags(),
		Action: func(c *cli.Context) error {
			name, err := requireName(c)
			if err != nil {
				return err
			}
			node, err := command.Client(c)
			if err != nil {
				return err
			}
			s, err := node.NewSecret(c.Context, name)
			if err != nil {
				return err
			}
			err = command.Print(c, s, func(w io.Writer) { fmt.Fprintln(w, s.Secret) })
			if b, waits := waitingBasket(c, node, name); waits && !c.Bool("json") {
				writeWebhook(c.App.ErrWriter, &b, s)
			}
			return err
		},
	}
}
