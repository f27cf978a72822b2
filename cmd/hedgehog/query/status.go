package query

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/node/process/release"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
)

// StatusCommand returns "hedgehog status".
func StatusCommand() *cli.Command {
	return &cli.Command{
		Name:  "status",
		Usage: "show a node's status and current problems",
		Description: "It begins with the kind of money that the cluster trades with, and current problems.\n" +
			"With --wait it waits until the node is connected to its exchange, which is useful in scripts\n" +
			"that start a node. With --json it also shows the fee rates of each traded symbol.\n" +
			"Example:\n\n" +
			"  hedgehog status --wait 30s",
		Flags: command.ClientFlags(&cli.DurationFlag{Name: "wait", Usage: "wait up to `TIME` until the node is ready", DefaultText: "do not wait"},
			&cli.BoolFlag{Name: "alive", Usage: "only check that the node answers, which needs no token", DisableDefaultText: true}),
		Action: func(c *cli.Context) error {
			if err := command.NoArguments(c); err != nil {
				return err
			}
			if c.IsSet("wait") && c.Duration("wait") <= 0 {
				return command.UsageErrorf(c, "--wait %s: want more than 0", c.Duration("wait"))
			}
			node, err := statusClient(c)
			if err != nil {
				return err
			}
			if c.Bool("alive") {
				return node.Alive(c.Context)
			}
			var status api.Status
			if wait := c.Duration("wait"); wait > 0 {
				status, err = awaitReady(c.Context, node, wait)
			} else {
				status, err = node.Status(c.Context)
			}
			if err != nil {
				return err
			}
			overview, err := node.Overview(c.Context)
			if err != nil {
				return err
			}
			baskets, err := basketsOf(c.Context, node, status)
			if err != nil {
				return err
			}
			var open []*api.Position
			if !c.Bool("json") && slices.ContainsFunc(status.Symbols, func(s api.SymbolStatus) bool { return s.OpenPositions > 0 }) {
				if open, err = node.Positions(c.Context, "", false); err != nil {
					return err
				}
			}
			document := struct {
				api.Status
				Account    api.Account                      `json:"account"`
				Assets     []api.AssetOverview              `json:"assets"`
				Issues     []api.Issue                      `json:"issues"`
				Protection map[strategy.ProtectionState]int `json:"protection"`
				Baskets    []api.Basket                     `json:"baskets,omitempty"`
			}{status, overview.Account, overview.Assets, overview.Issues, overview.Protection, baskets}
			return command.Print(c, document, func(w io.Writer) {
				writeOverview(w, overview, sync.OnceValue(func() bool { return isSingle(c.Context, node) }))
				writePerpetuals(w, open)
				for _, b := range baskets {
					kind := "basket"
					if b.Cash != nil {
						kind = "portfolio"
					}
					command.Row(w, kind, command.FormatBasket(b))
				}
				writeReducedBudgets(w, status.Symbols)
				writeNode(w, status)
				writeSymbols(w, status.Symbols, open, !slices.ContainsFunc(overview.Issues, api.Issue.NoQuorum), command.Zone(c))
				writeErrors(w, status.Symbols, command.Zone(c))
			})
		},
	}
}

// writeReducedBudgets writes what losses have left to the running strategies.
func writeReducedBudgets(w io.Writer, symbols []api.SymbolStatus) {
	const shown = 5
	var texts []string
	for i := range symbols {
		s := &symbols[i]
		for _, b := range s.Books {
			if budget := s.BudgetOf(&b); b.Status == strategy.On && budget.Reduced() {
				texts = append(texts, fmt.Sprintf("%s %s: %s", s.Symbol, b.Book, budget))
			}
		}
	}
	if len(texts) > shown {
		texts = append(texts[:shown], fmt.Sprintf("and %d more: see hedgehog trade list", len(texts)-shown))
	}
	for _, text := range texts {
		command.Row(w, "budget", text)
	}
}

// statusClient returns the client for the status. No other node answers in place of the default one if the question is
// whether that runs.
func statusClient(c *cli.Context) (*api.Client, error) {
	if c.Bool("alive") || c.IsSet("wait") {
		return command.ClientAt(c, command.NodeAddress(c))
	}
	return command.Client(c)
}

// basketsOf returns the baskets that are not off. It asks only if a symbol has a book of one.
func basketsOf(ctx context.Context, node *api.Client, status api.Status) ([]api.Basket, error) {
	for _, s := range status.Symbols {
		if slices.ContainsFunc(s.Books, func(b strategy.Settings) bool { return b.Basket }) {
			all, err := node.Baskets(ctx)
			return slices.DeleteFunc(all, func(b api.Basket) bool { return b.Status == api.BasketOff }), err
		}
	}
	return nil, nil
}

// awaitReady polls the node until it is ready, and returns its status. After the timeout
// the error says why the node is not ready.
func awaitReady(ctx context.Context, node *api.Client, timeout time.Duration) (status api.Status, err error) {
	err = command.Poll(ctx, timeout, func(ctx context.Context) error {
		if status, err = node.Status(ctx); err != nil {
			return err
		}
		if !status.Exchange.Ready {
			return fmt.Errorf("exchange %s: %s", status.Exchange.Name, notReady(status.Exchange))
		}
		return nil
	})
	if err != nil {
		return api.Status{}, fmt.Errorf("not ready after %s: %w", timeout, err)
	}
	return status, nil
}

// notReady returns the reason why a node is not ready.
func notReady(s api.ExchangeStatus) string {
	if s.Error != "" {
		return s.Error
	}
	return "the node is still loading its symbols"
}

// isSingle reports whether the node is known to have no cluster to speak of.
func isSingle(ctx context.Context, node *api.Client) bool {
	cluster, err := node.Cluster(ctx)
	return err == nil && command.HidesCluster(&cluster)
}

// writeOverview writes the kind of money and the issues, one of which is a halt.
func writeOverview(w io.Writer, o api.Overview, single func() bool) {
	command.Row(w, "money", o.Account.Money.Label())
	for _, issue := range o.Issues {
		command.Row(w, issue.Severity, command.FormatIssue(issue))
	}
	for _, a := range o.Assets {
		if a.BuyingUnprotected.Sign() <= 0 {
			continue
		}
		outage := "all nodes are down, their stop follows when the cluster returns"
		if single() {
			outage = "the server is down, their stop follows when it returns"
		}
		amount := strings.TrimSuffix(human.Money(a.BuyingUnprotected), ".00") + " " + a.Asset
		command.Row(w, "note", fmt.Sprintf("Open buy orders: %s. If they fill while %s.", amount, outage))
	}
	if text := command.FormatProtectionCount(o.Protection); text != "" {
		command.Row(w, "positions", text)
	}
}

// writePerpetuals writes the direction, the stop and the risk of each position in a perpetual.
func writePerpetuals(w io.Writer, open []*api.Position) {
	for _, p := range open {
		if !p.Perpetual() || p.Held.IsZero() {
			continue
		}
		stops := "stop at " + p.StopPrice.String()
		if p.Protection != nil && p.Protection.State == strategy.ProtectedByExchange && p.Protection.Reason != "" {
			stops = p.Protection.Reason // it names both stops
		}
		text := fmt.Sprintf("%s: %s, %s", command.PositionID(&p.Position), command.FormatHeld(&p.Position), stops)
		if !p.ReplacedStop.IsZero() {
			text += fmt.Sprintf("; the margin stop has replaced the wider stop at %s", p.ReplacedStop)
		}
		if !p.Funding.IsZero() {
			text += "; funding " + human.Money(p.Funding)
		}
		if risk := p.AtRisk(); risk != "" {
			text += "; " + risk
		}
		if watched := p.WatchedOrders; len(watched) > 0 {
			text += fmt.Sprintf("; %s at %s", dca.LegName(watched[0].Number), watched[0].Price)
		}
		command.Row(w, "perpetual", text)
	}
}

func writeNode(w io.Writer, s api.Status) {
	command.Row(w, "node", fmt.Sprintf("%s, version %s, up %s", s.Node, release.Name(s.Version), time.Duration(s.UptimeSeconds)*time.Second))
	command.Row(w, "data", s.DataDir)
	if s.Access == api.AccessOpen {
		command.Row(w, "access", "open: anyone on this machine can control the bot; to require a login: hedgehog token create NAME --role admin")
	}
	at := s.Exchange.Name
	if s.Exchange.URL != "" && s.Exchange.URL != at {
		at += " at " + s.Exchange.URL
	}
	if s.Exchange.Ready {
		command.Row(w, "exchange", fmt.Sprintf("%s, %s", at, human.Count(s.Exchange.Symbols, "symbol")))
	} else {
		command.Row(w, "exchange", fmt.Sprintf("%s, not ready: %s", at, notReady(s.Exchange)))
	}
}

// writeSymbols writes a table of the symbols. open are their positions.
func writeSymbols(w io.Writer, symbols []api.SymbolStatus, open []*api.Position, quorum bool, zone *time.Location) {
	if len(symbols) == 0 {
		command.Row(w, "symbols", "none active; to trade one: "+api.StartCommand)
		return
	}
	fmt.Fprintln(w)
	layout := command.Layout{
		Minor: []string{"BACKFILLED", "TICK", "STEP", "RUNNING", "TRADES"},
		Text:  []string{"STRATEGIES"},
		Major: []string{"POSITIONS"},
	}
	if !slices.ContainsFunc(symbols, func(s api.SymbolStatus) bool { return s.TradesMissing > 0 }) {
		layout.Minor = slices.Insert(layout.Minor, 1, "MISSING")
	}
	command.UseLayout(w, layout)
	command.Row(w, "SYMBOL", "RUNNING", "LAST PRICE", "TRADES", "BACKFILLED", "MISSING", "POSITIONS", "STRATEGIES", "TICK", "STEP")
	for _, symbol := range symbols {
		command.Row(w, symbol.Symbol, running(symbol.Parts), known(symbol.LastPrice), symbol.TradesPublished, symbol.TradesBackfilled,
			symbol.TradesMissing, holding(open, symbol.Symbol, ""), states(&symbol, open, quorum, zone), symbol.TickSize, symbol.StepSize)
	}
}

// holding returns the number of a book's positions that hold something. An empty book stands for all of the symbol.
func holding(open []*api.Position, symbol, book string) (n int) {
	for _, p := range open {
		if p.Symbol == symbol && (book == "" || p.Book == book) && p.Held.Sign() > 0 {
			n++
		}
	}
	return n
}

// states lists the strategies of a symbol that are not stopped, each with what it does.
func states(s *api.SymbolStatus, open []*api.Position, quorum bool, zone *time.Location) string {
	var texts []string
	for _, b := range s.Books {
		state := command.FormatState(b.Status)
		switch {
		case b.Status == strategy.Off:
			continue
		case !quorum:
			state = "without quorum"
		case b.Status == strategy.On:
			state = command.FormatActivity([]strategy.Settings{b}, holding(open, s.Symbol, b.Book), s.PausedUntilUS[b.Book], zone)
			if slices.ContainsFunc(open, func(p *api.Position) bool { return p.Symbol == s.Symbol && p.Book == b.Book && p.Reduced() }) {
				state += " (a reduced position buys no more)"
			}
		}
		texts = append(texts, b.Book+" "+state)
	}
	return cmp.Or(strings.Join(texts, ", "), "-")
}

// running lists the running parts.
func running(parts []api.PartStatus) string {
	if len(parts) == 0 {
		return "-"
	}
	names := make([]string, len(parts))
	for i, part := range parts {
		names[i] = part.Name
	}
	return strings.Join(names, ", ")
}

// writeErrors writes what keeps each symbol from trading, and its latest errors.
func writeErrors(w io.Writer, symbols []api.SymbolStatus, zone *time.Location) {
	for _, s := range symbols {
		if s.Halted != "" {
			command.Sentence(w, "%s: %s", s.Symbol, command.FormatHalt(s, zone))
		} else if text := s.TradingError(); text != "" {
			command.Sentence(w, "%s: %s", s.Symbol, text)
		}
		for _, part := range s.Parts {
			if part.Restarts > 0 {
				command.Sentence(w, "%s: %s restarts: %d, last error: %s", s.Symbol, part.Name, part.Restarts, part.LastError)
			}
		}
	}
}
