package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
)

// ConfirmHelp is a paragraph for the description of a command with ConfirmFlag.
const ConfirmHelp = "In a terminal, it asks before a risky effect, such as a sale or a looser stop; --yes skips the question.\n" +
	"Without a terminal or with --json it never asks. There, --confirm refuses a change that has a warning or an\n" +
	"incomplete forecast."

// stopPatience is how long a stop waits for what its question shows.
const stopPatience = 2 * time.Second

// ConfirmFlag returns the flag that keeps a script from making a doubtful change.
func ConfirmFlag() cli.Flag {
	return &cli.BoolFlag{Name: "confirm", DisableDefaultText: true,
		Usage: "refuse a change with a warning or an incomplete forecast; in a terminal, ask"}
}

// ConfirmEffects returns an error unless a change may be made. If it has asked, it returns the effects that the user has accepted.
// forecast must use the client that it gets. It is called only if its result matters.
func ConfirmEffects(c *cli.Context, node *api.Client, forecast func(*api.Client) (api.DryRun, error)) (*api.Effects, error) {
	strict := c.Bool("confirm") && !c.Bool("yes")
	asks := mayAsk(c) && !c.Bool("sell") // ConfirmSale has asked
	if !strict && !asks {
		return nil, nil
	}
	forecaster := *node
	if isStop(c) {
		forecaster.SetTimeout(stopPatience)
	}
	result, err := forecast(&forecaster)
	if isStop(c) && (err != nil || result.Effects.Failed) {
		return nil, c.Context.Err()
	}
	if err != nil {
		return nil, err
	}
	doubtful := len(result.Effects.Unknown)+len(result.Warnings) > 0
	if !isRisky(&result) && (!strict || !doubtful) {
		return nil, nil
	}
	PrintEffects(c, &result.Effects)
	_ = Write(c.App.ErrWriter, false, nil, func(w io.Writer) { // beside the question
		WriteRisks(w, result.Risks)
		WriteGridRisks(w, result.GridRisks)
	})
	Warn(c, result.Warnings...)
	if c.Bool("json") || !IsTerminal(os.Stdin) || !IsTerminal(c.App.ErrWriter) {
		return nil, errors.New("nothing was changed: --confirm needs a terminal to ask; to make the change anyway, leave it out")
	}
	NameRealMoney(c, node)
	return &result.Effects, askToGoAhead(c)
}

// ConfirmSale asks a person before --sell sells the open positions for which sells is true, and returns an error unless it may.
func ConfirmSale(c *cli.Context, node *api.Client, sells func(*api.Position) bool) error {
	if !c.Bool("sell") || !mayAsk(c) {
		return nil
	}
	ctx, cancel := context.WithTimeout(c.Context, stopPatience)
	defer cancel()
	open, _ := node.Positions(ctx, "", false) // the question can do without them
	open = slices.DeleteFunc(open, func(p *api.Position) bool { return p.Held.Sign() <= 0 || !sells(p) })
	if len(open) == 0 {
		_, _ = fmt.Fprintln(c.App.ErrWriter, "This sells any open position at the market price.")
	} else {
		_, _ = fmt.Fprintln(c.App.ErrWriter, "This sells at the market price:")
	}
	for _, line := range describeHoldings(open) {
		_, _ = fmt.Fprintln(c.App.ErrWriter, "  "+line)
	}
	hurried := *c
	hurried.Context = ctx
	NameRealMoney(&hurried, node)
	return askToGoAhead(c)
}

// describeHoldings returns a line for each book that has some of the positions.
func describeHoldings(open []*api.Position) (lines []string) {
	var books []string
	counts := make(map[string]int)
	held := make(map[string]decimal.Decimal)
	for _, p := range open {
		book := p.Symbol + "/" + p.Book
		if counts[book] == 0 {
			books = append(books, book)
		}
		counts[book]++
		held[book] = held[book].Add(p.Held)
	}
	for _, book := range books {
		lines = append(lines, fmt.Sprintf("%s: %s in %s", book, held[book], human.Count(counts[book], "position")))
	}
	return lines
}

// mayAsk reports whether a person can answer a question, and has not declined it. Only a command with YesFlag asks.
func mayAsk(c *cli.Context) bool {
	declined := c.Bool("yes") || c.IsSet("confirm") && !c.Bool("confirm")
	attended := IsTerminal(os.Stdin) && IsTerminal(c.App.Writer) && IsTerminal(c.App.ErrWriter)
	hasQuestion := c.Value("yes") != nil && !c.Bool("dry-run")
	return hasQuestion && attended && !declined && !c.Bool("json")
}

// isStop reports whether the command ends a strategy's buying, which must work without a forecast.
func isStop(c *cli.Context) bool {
	stops := []string{"trade stop", "trade finish", "basket stop", "basket finish"}
	return slices.Contains(stops, strings.TrimPrefix(c.Command.HelpName, "hedgehog "))
}

// isRisky reports whether a change has an effect with a concern, may have one, or sets what dca or a grid can lose in a perpetual.
func isRisky(d *api.DryRun) bool {
	hasConcern := slices.ContainsFunc(d.Effects.Books, func(e api.Effect) bool { return len(e.Concerns) > 0 })
	return hasConcern || d.Effects.Failed || len(d.Risks)+len(d.GridRisks) > 0
}

func askToGoAhead(c *cli.Context) error {
	_, _ = fmt.Fprint(c.App.ErrWriter, "Go ahead? [y/N] ")
	answer, err := ReadLine(c.Context, os.Stdin)
	if err == nil && !strings.EqualFold(answer, "y") && !strings.EqualFold(answer, "yes") {
		return errNotConfirmed
	}
	return err
}

// risks returns what a user has accepted with effects: the concerns of each book, and what is unknown. It leaves out amounts, which
// follow the price.
func risks(e *api.Effects) []string {
	if e == nil {
		return nil
	}
	all := slices.Clone(e.Unknown)
	for i := range e.Books {
		if b := &e.Books[i]; len(b.Concerns) > 0 {
			all = append(all, fmt.Sprint(b.Symbol, "/", b.Book, b.Concerns, b.Sells.IsZero()))
		}
	}
	return all
}
