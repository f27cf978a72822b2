package basket

import (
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
	"hedgehog/cmd/hedgehog/settings"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/strategy/portfolio"
)

// WeightFlags returns the flags that RequestedWeights reads, other than --max-delay.
func WeightFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringSliceFlag{Name: "weights", Usage: "hold these `SHARES` of the portfolio's value, such as BTC=60%,ETH=40%; the rest is cash"},
		&cli.StringSliceFlag{Name: "symbols", Usage: "trade these `ASSETS` or symbols, such as BTC,ETH,SOL: with --strategy, or else as signals say"},
		&cli.StringFlag{Name: "drift", Usage: "rebalance when a share is off its weight by `PERCENT` of the value, such as 5%"},
		&cli.StringFlag{Name: "every", Usage: "rebalance every `PERIOD`: day, week, month, quarter or never; at midnight UTC"},
		&cli.StringFlag{Name: "add", Usage: "deposit `AMOUNT` of the quote asset on the --every schedule"},
	}
}

func maxDelayFlag() cli.Flag {
	return &cli.StringFlag{Name: "max-delay", DefaultText: portfolio.DefaultMaxDelay.String(),
		Usage: "refuse a signal that begins a deal, raises a weight or sells a part, and is older than `TIME`; 0 for no limit"}
}

// RequestedWeights adds what the flags of a basket with weights say to a change.
func RequestedWeights(c *cli.Context, change *api.BasketChange) (err error) {
	if c.IsSet("symbols") {
		change.Symbols = list(c, "symbols")
	}
	if c.IsSet("weights") {
		if change.Weights, err = parseWeights(list(c, "weights")); err != nil {
			return command.UsageErrorf(c, "--weights %v", err)
		}
	}
	if c.IsSet("drift") {
		drift, err := settings.ParsePercent(c.String("drift"))
		if err != nil {
			return command.UsageErrorf(c, "--drift %v", err)
		}
		change.Drift = &drift
	}
	if c.IsSet("every") {
		change.Every = new(human.Keyword(c.String("every")))
	}
	if c.IsSet("add") {
		add, err := human.ParseNumber(c.String("add"))
		if err != nil {
			return command.UsageErrorf(c, "--add %.50q: %v", c.String("add"), err)
		}
		change.Add = &add
	}
	if c.IsSet("max-delay") {
		delay, err := settings.ParseDuration(c.String("max-delay"))
		if err != nil {
			return command.UsageErrorf(c, "--max-delay %v", err)
		}
		change.MaxDelay = &delay
	}
	return nil
}

// list returns the elements of a flag that are not empty. It is never nil.
func list(c *cli.Context, flag string) []string {
	all := []string{}
	for _, text := range command.List(c, flag) {
		if text != "" {
			all = append(all, text)
		}
	}
	return all
}

// parseWeights parses texts such as BTC=60%.
func parseWeights(texts []string) (map[string]decimal.Decimal, error) {
	weights := make(map[string]decimal.Decimal)
	for _, text := range texts {
		name, value, _ := strings.Cut(text, "=")
		weight, ok := parseWeight(value)
		if !ok || name == "" {
			return nil, fmt.Errorf("%.50q: want an asset with 0%% to 100%%, such as BTC=60%%", text)
		}
		if _, twice := weights[name]; twice {
			return nil, fmt.Errorf("%.50q: want each asset once", text)
		}
		weights[name] = weight
	}
	return weights, nil
}

// parseWeight parses a fraction from -1 to 1, such as 60% or 0.6.
func parseWeight(text string) (_ decimal.Decimal, ok bool) {
	w, err := human.ParseFraction(text)
	return w, err == nil && !w.Abs().GreaterThan(decimal.New(1, 0))
}

// usageIfShort returns the node's error as wrong usage if a request with a negative weight is invalid. Only the node knows
// whether a portfolio can go short.
func usageIfShort(c *cli.Context, err error, weights map[string]decimal.Decimal) error {
	refusal, answered := errors.AsType[*api.StatusError](err)
	if answered && refusal.Status == http.StatusBadRequest && slices.ContainsFunc(slices.Collect(maps.Values(weights)), decimal.Decimal.IsNegative) {
		return command.UsageErrorf(c, "%v", err)
	}
	return err
}

// writeWeights is writeBasket for a basket with weights.
func writeWeights(w io.Writer, b api.Basket, zone *time.Location) {
	command.Row(w, "portfolio", command.FormatBasket(b))
	money := fmt.Sprintf("%s %s", b.Budget, b.Quote)
	if b.Added.Sign() > 0 {
		money += fmt.Sprintf(", and %s added since", b.Added)
	}
	command.Row(w, "budget", money)
	command.Row(w, "rebalances", formatRebalancing(b, zone))
	if exits := command.FormatExits(b.Book); len(exits) > 0 {
		command.Row(w, "each", strings.Join(exits, ", "))
	}
	fmt.Fprintln(w)
	command.Row(w, "SYMBOL", "WEIGHT", "SHARE", "HELD", "PROFIT", "STATE")
	for _, m := range b.Members {
		if m.Weight != nil && m.Share != nil {
			state := strings.TrimSuffix(string(m.State)+": "+m.Reason, ": ")
			command.Row(w, m.Symbol, m.FormatWeight(), human.Percent(*m.Share), m.Held, human.Money(m.Profit), state)
		}
	}
}

// formatRebalancing says when a basket returns to its weights.
func formatRebalancing(b api.Basket, zone *time.Location) string {
	texts := []string{"on signals"}
	if b.Drift.Sign() > 0 {
		texts = append(texts, "at a drift of "+human.Percent(b.Drift))
	}
	if b.Every != "" {
		text := "every " + b.Every
		if b.Add.Sign() > 0 {
			text += fmt.Sprintf(" with %s more", b.Add)
		}
		if b.NextRebalanceUS != 0 {
			text += ", next at " + b.NextRebalanceUS.Time().In(zone).Format("2006-01-02 15:04 MST")
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, ", ")
}
