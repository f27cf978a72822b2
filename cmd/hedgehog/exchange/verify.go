package exchange

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	nodecommand "hedgehog/cmd/hedgehog/node"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/exchange/registry"
	"hedgehog/exchange/verify"
	"hedgehog/node"
	"hedgehog/strategy"
)

// verifyCommand returns "hedgehog exchange verify".
func verifyCommand() *cli.Command {
	return &cli.Command{
		Name:      "verify",
		Usage:     "check whether a real exchange behaves as Hedgehog expects",
		ArgsUsage: "[SYMBOL]",
		Description: "Hedgehog is tested against a simulated exchange. This command finds out where the real one\n" +
			"differs. It takes about a minute. Without --orders it reads market data only, and needs no\n" +
			"API key. SYMBOL is " + defaultSymbol + " unless you choose another one. At OKX it is BTC in a quote asset that\n" +
			"the account may trade in.\n\n" +
			"With --orders it also checks the account. It places small buy orders far below the market\n" +
			"price, and cancels them at once, even if you interrupt it. Nothing is bought. Set the API\n" +
			"key as for a node: HEDGEHOG_API_KEY and HEDGEHOG_API_SECRET.\n\n" +
			"At OKX's spot market, --orders needs a demo account, and HEDGEHOG_API_PASSPHRASE. It then also asks questions\n" +
			"that OKX's documentation leaves open, for which it buys and sells a little with play money. That\n" +
			"takes about three minutes.\n\n" +
			"At Binance's futures, SYMBOL is " + defaultSymbol + ".P, and --orders needs a symbol without a position or orders.\n" +
			"It sets isolated margin and leverage 2 there, and asks such questions, for which it opens and closes tiny\n" +
			"positions. It closes them even if you interrupt it. With binance-futures, these trade REAL MONEY, so it asks\n" +
			"first. 'hedgehog trade allow-real-money' needs that report. Try binance-futures-demo before.\n\n" +
			"OKX's futures are checked in the same way, with a symbol such as BTC-USDC.P. With okx-futures\n" +
			"and okx-eea-futures, that trades REAL MONEY too.\n\n" +
			"At both, dca and dca-short need questions 12 to 18 for real money. Question 19 concerns only grid-long and grid-short.\n" +
			"They have results of their own, safety_orders and partial_sales, and do not change the other one or the exit code.\n\n" +
			"The result is passed, different, or incomplete if a check was skipped or has no answer. A skipped check\n" +
			"alone leaves the exit code at 0.\n\n" +
			"Please send the report, even if there are no differences: open an issue of the project and\n" +
			"attach the file that --json writes. It contains no keys and no balances. Examples:\n\n" +
			"  hedgehog exchange verify --exchange binance\n" +
			"  hedgehog exchange verify --exchange binance-demo --orders --json > report.json\n" +
			"  hedgehog exchange verify --exchange binance-futures-demo --orders --json > report.json",
		Flags: slices.Concat([]cli.Flag{
			&cli.StringFlag{Name: "exchange", Usage: "check `EXCHANGE`: binance, binance-demo, binance-futures-demo, okx, okx-demo, another one of 'hedgehog node', or the URL of a simulated exchange", Value: "binance-demo", EnvVars: []string{"HEDGEHOG_EXCHANGE"}},
			&cli.BoolFlag{Name: "orders", Usage: "also place small orders and cancel them", DisableDefaultText: true},
			&cli.BoolFlag{Name: "json", Usage: "print the report as JSON", DisableDefaultText: true},
			command.YesFlag(),
		}, command.ExchangeURLFlags()),
		Action: runVerify,
	}
}

const defaultSymbol = "BTCUSDT"

// questionRounds is how often each request of the questions is sent.
const questionRounds = 20

// The results of a whole run.
const (
	passed     = "passed"     // all checks have run to their end, without a difference
	different  = "different"  // whether or not all checks have run
	incomplete = "incomplete" // no difference, but a check was skipped, unanswered or not reached
)

// verifyReport is the output of --json.
type verifyReport struct {
	Exchange string          `json:"exchange"`
	Symbol   string          `json:"symbol"`
	Orders   bool            `json:"orders"`
	Version  string          `json:"version"`
	Time     time.Time       `json:"time"`
	Result   string          `json:"result"` // passed, different or incomplete
	Results  []verify.Result `json:"results"`
	// SafetyOrders is the result of the questions that dca and grids need, if orders of futures were checked.
	SafetyOrders exchange.SafetyOrderCheck `json:"safety_orders,omitempty"`
	// PartialSales is that of the question that only grids need. Result counts neither.
	PartialSales exchange.PartialSaleCheck `json:"partial_sales,omitempty"`
	// Account is the registry.AccountHash of a real futures account whose orders were checked.
	Account string `json:"account,omitempty"`
	// Error is why the checks did not run to the end.
	Error string `json:"error,omitempty"`
}

func runVerify(c *cli.Context) error {
	target, closeIdle, err := verifyTarget(c)
	if err != nil {
		return err
	}
	defer closeIdle()
	report := verifyReport{Exchange: c.String("exchange"), Symbol: target.Symbol, Orders: target.Orders, Version: c.App.Version, Time: time.Now().UTC()}
	progress := command.Prose(c.App.Writer)
	if c.Bool("json") {
		progress = c.App.ErrWriter
	}
	fmt.Fprintf(progress, "Checking %s with %s.\n", report.Exchange, report.Symbol)
	if report.Orders && registry.RealFutures(report.Exchange) {
		report.Account, err = confirmRealOrders(c, &target)
		if err != nil {
			return err
		}
	} else if report.Orders && target.Perpetuals() {
		_, _ = fmt.Fprintf(progress, "At most %d tiny positions are opened and closed with play money. Do not trade this symbol meanwhile.\n", verify.MaxPositions)
	} else if report.Orders && target.Rounds > 0 {
		fmt.Fprintln(progress, "Small orders are placed with play money, and a few of them fill. Do not trade this symbol meanwhile.")
	} else if report.Orders {
		fmt.Fprintln(progress, "Small buy orders are placed far below the market price and cancelled. Do not trade this symbol meanwhile.")
	}
	target.Progress = func(text string) { _, _ = fmt.Fprintf(progress, "%-10s %s\n", "waiting", text) }
	err = verify.Run(c.Context, target, func(r verify.Result) {
		report.Results = append(report.Results, r)
		printResult(progress, r)
	})
	if report.Orders && target.Perpetuals() {
		report.SafetyOrders = verify.SafetyOrderResult(report.Results)
		report.PartialSales = verify.PartialSaleResult(report.Results)
	}
	err = report.conclude(err)
	report.print(progress)
	if c.Bool("json") {
		err = errors.Join(err, command.Write(c.App.Writer, true, report, nil))
	}
	return err
}

// confirmRealOrders asks whether the checks may trade with real money, sets target.Confirmed, and returns the hash of the account.
func confirmRealOrders(c *cli.Context, target *verify.Target) (string, error) {
	cost, err := verify.EstimateCost(c.Context, target.Exchange, target.Symbol)
	if err != nil {
		return "", fmt.Errorf("estimate the cost of the check: %w", err)
	}
	_, _ = fmt.Fprintln(c.App.ErrWriter, cost.Warning())
	if err := command.Confirm(c, "", strategy.RealMoney.Label()); err != nil {
		return "", err
	}
	target.Confirmed = &cost
	account, err := target.Exchange.Account(c.Context)
	if err != nil {
		return "", fmt.Errorf("read the account: %w", err)
	}
	if account.ID == "" {
		return "", errors.New("the exchange reports no id for this account: transfer money to its futures wallet, and try again")
	}
	return registry.AccountHash(c.String("exchange"), account.ID), nil
}

// conclude sets the result of a run that has ended with err. It returns no error for skipped checks, as scripts expect, and none
// for the answers that only dca and grids need.
func (r *verifyReport) conclude(err error) error {
	if err != nil {
		r.Error = err.Error()
	}
	essential := slices.DeleteFunc(slices.Clone(r.Results), func(r verify.Result) bool { return !r.Essential() })
	endedEarly := err != nil && len(essential) == len(r.Results) // the other questions come last
	if slices.ContainsFunc(essential, func(r verify.Result) bool { return r.Unanswered }) {
		err = errors.Join(err, errors.New("some checks have no answer, because requests were limited, late or lost: try again later"))
	}
	switch n := len(differencesOf(essential)); {
	case n > 0:
		r.Result = different
		err = errors.Join(err, fmt.Errorf("differences between %s and what Hedgehog expects: %d", r.Exchange, n))
	case endedEarly, slices.ContainsFunc(essential, func(r verify.Result) bool { return r.Skipped != "" || r.Unanswered }):
		r.Result = incomplete
	default:
		r.Result = passed
	}
	return err
}

// verifyTarget returns the exchange that the flags and the environment choose.
func verifyTarget(c *cli.Context) (target verify.Target, closeIdle func(), err error) {
	symbol, err := command.OptionalName(c)
	if err != nil {
		return target, nil, err
	}
	orders := c.Bool("orders")
	x, err := chosenExchange(c, orders)
	if err != nil {
		return target, nil, err
	}
	if orders && x.Unverified && !x.RealFutures() { // real futures need this report; see confirmRealOrders
		return target, nil, command.UsageErrorf(c, "--orders would use real money at %[1]s: choose --exchange %[1]s-demo, with the API key of a demo account", x.Name)
	}
	if orders && x.Config.APIKey == "" {
		return target, nil, command.UsageErrorf(c, "--orders needs an API key of %s: set HEDGEHOG_API_KEY and HEDGEHOG_API_SECRET", c.String("exchange"))
	}
	target, closeIdle, err = verify.NewTarget(x, warnings(c))
	if target.OKX != nil {
		if symbol == "" {
			symbol = verify.OKXSymbol(c.Context, target.Exchange, usualQuote(x.Name, &target))
		}
		symbol, target.Rounds = human.Hyphenate(symbol), questionRounds
	}
	if target.Perpetuals() {
		symbol, target.Rounds = strings.TrimSuffix(cmp.Or(symbol, defaultSymbol), exchange.PerpetualSuffix)+exchange.PerpetualSuffix, questionRounds
	}
	target.Symbol, target.Orders = cmp.Or(symbol, defaultSymbol), orders
	return target, closeIdle, err
}

// usualQuote returns the quote asset of the default symbol at OKX.
func usualQuote(exchangeName string, target *verify.Target) string {
	if target.Perpetuals() {
		return registry.MarginAsset(exchangeName)
	}
	return "USDT"
}

// chosenExchange returns the exchange that the flags choose, with the API key of the environment if
// withKey is true.
func chosenExchange(c *cli.Context, withKey bool) (x registry.Entry, err error) {
	config := node.DefaultConfig()
	config.Exchange, config.Version = c.String("exchange"), c.App.Version
	config.RESTURL, config.StreamURL, config.APIURL = c.String("rest-url"), c.String("stream-url"), c.String("ws-api-url")
	config.ExchangeIPv4 = c.Bool("exchange-ipv4")
	if x, err := registry.Find(config.Exchange); err == nil && x.Paper {
		return x, command.UsageErrorf(c, "--exchange %s runs only in a node: choose binance-demo, or start 'hedgehog exchange' and use its URL", x.Name)
	}
	if withKey {
		if err := nodecommand.ReadAPIKey(c, &config); err != nil {
			return x, err
		}
	}
	if err := config.Validate(); err != nil {
		return x, command.UsageErrorf(c, "%v", err)
	}
	return config.ClientConfig()
}

// warnings returns a logger that prints warnings and errors.
func warnings(c *cli.Context) *slog.Logger {
	return slog.New(slog.NewTextHandler(c.App.ErrWriter, &slog.HandlerOptions{Level: slog.LevelWarn}))
}

func printResult(w io.Writer, r verify.Result) {
	status, text := "ok", r.Note
	switch {
	case len(r.Differences) > 0:
		status, text = "DIFFERENT", "see below"
	case r.Unanswered:
		status, text = "unanswered", r.Skipped
	case r.Skipped != "":
		status, text = "skipped", r.Skipped
	}
	if text != "" {
		text = ": " + text
	}
	fmt.Fprintf(w, "%-10s %s%s\n", status, r.Check, text)
}

// difference is a difference with the check that has found it.
type difference struct {
	check string
	verify.Difference
}

func differencesOf(results []verify.Result) []difference {
	var all []difference
	for _, result := range results {
		for _, d := range result.Differences {
			all = append(all, difference{result.Check, d})
		}
	}
	return all
}

// print prints the differences, the result, and where to send them.
func (r verifyReport) print(w io.Writer) {
	differences := differencesOf(r.Results)
	for i, d := range differences {
		fmt.Fprintf(w, "\nDifference %d: %s\n", i+1, d.check)
		for _, line := range [][2]string{{"expected", d.Want}, {"got", d.Got}, {"request", d.Request}, {"response", d.Response}} {
			if line[1] != "" {
				fmt.Fprintf(w, "  %-9s %s\n", line[0]+":", line[1])
			}
		}
	}
	lacksAnswer := r.SafetyOrders != "" && (r.SafetyOrders != exchange.SafetyOrdersPassed || r.PartialSales != exchange.PartialSalesPassed)
	explanation := "See the differences above."
	switch {
	case r.Result == incomplete:
		explanation = "Not all checks have an answer, so the exchange may still differ."
	case r.Result == passed && lacksAnswer:
		explanation = "No differences found that matter to all strategies."
	case r.Result == passed && r.Orders:
		explanation = "No differences found."
	case r.Result == passed:
		explanation = "No differences found in the market data. Orders are checked only with --orders."
	}
	fmt.Fprintf(w, "\nResult: %s. %s\n", r.Result, explanation)
	if r.SafetyOrders != "" && r.SafetyOrders != exchange.SafetyOrdersPassed {
		_, _ = fmt.Fprintf(w, "Real money for dca and dca-short: no, because %s.\n", r.SafetyOrders.Explanation())
	} else if r.SafetyOrders != "" && r.Result == passed {
		_, _ = fmt.Fprintln(w, "That includes the questions for dca and dca-short.")
	}
	if r.PartialSales != "" {
		_, _ = fmt.Fprintf(w, "For grid-long and grid-short, which take no real money: %s.\n", r.PartialSales.Explanation())
	}
	if len(differences) == 0 && r.Error != "" {
		return // nothing to send
	}
	fmt.Fprintln(w, "\nPlease send us the result, whatever it is: open an issue of the project and attach the output")
	fmt.Fprintln(w, "of this command with --json > report.json. It contains no keys and no balances.")
}
