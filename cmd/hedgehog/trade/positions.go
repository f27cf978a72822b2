package trade

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// PositionsCommand returns "hedgehog trade positions".
func PositionsCommand() *cli.Command {
	return &cli.Command{
		Name:      "positions",
		Usage:     "show positions",
		ArgsUsage: "[SYMBOL]",
		Description: "The open positions of a symbol, or of all. STOP-LOSS says who sells a position when the price falls: an\n" +
			"order at the exchange, or a node that watches the price. To sell one: hedgehog position close.\n" +
			"--limit, --until and --skip choose among the closed positions of --all, by closing time. Example:\n\n" +
			"  hedgehog trade positions XRPUSDT --all",
		Flags: command.ClientFlags(command.PageFlags(api.MaxRows, &cli.BoolFlag{Name: "all", Usage: "closed positions too", DisableDefaultText: true})...),
		Action: func(c *cli.Context) error {
			symbol, err := command.OptionalSymbol(c)
			if err != nil {
				return err
			}
			page, limit, err := command.Page(c)
			if err != nil {
				return err
			}
			if !c.Bool("all") && (c.IsSet("limit") || page != api.Page{}) {
				return command.UsageErrorf(c, "--limit, --until and --skip are for closed positions: add --all")
			}
			node, err := command.Client(c)
			if err != nil {
				return err
			}
			var positions []*api.Position
			if c.Bool("all") {
				positions, err = node.PositionsPage(c.Context, symbol, limit, page)
			} else {
				positions, err = node.Positions(c.Context, symbol, false)
			}
			if err != nil {
				return err
			}
			return command.Print(c, positions, func(w io.Writer) { writePage(w, positions, c.Bool("all"), page, limit, command.Zone(c)) })
		},
	}
}

// writePage writes positions, and how to get older ones if there may be some.
func writePage(w io.Writer, positions []*api.Position, all bool, page api.Page, limit int, zone *time.Location) {
	switch {
	case len(positions) > 0 && !all:
		writeHoldings(w, positions, zone)
	case len(positions) > 0:
		writePositions(w, positions, zone)
	case !all:
		fmt.Fprintln(w, "there are no open positions; --all shows closed ones; "+command.NothingYet)
	case page == api.Page{}:
		fmt.Fprintln(w, "there are no positions; "+command.NothingYet)
	default:
		fmt.Fprintln(w, "there are no older entries")
	}
	ended := slices.DeleteFunc(slices.Clone(positions), func(p *api.Position) bool { return p.End == 0 })
	if len(ended) > 0 && (len(ended) == limit || len(positions) >= api.MaxRows) {
		command.WriteNextPage(w, api.NextPage(page, ended, func(p *api.Position) exchange.Micros { return p.End }))
	}
}

// writeHoldings writes the open positions by symbol, and one line for those that only wait for their first purchase.
func writeHoldings(w io.Writer, positions []*api.Position, zone *time.Location) {
	var shown []*api.Position
	orders := 0
	for _, p := range positions {
		if p.Held.IsZero() && command.FormatStage(&p.Position) == "buying" {
			orders += countBuyOrders(p)
		} else {
			shown = append(shown, p)
		}
	}
	slices.SortStableFunc(shown, func(a, b *api.Position) int {
		return cmp.Or(cmp.Compare(a.Symbol, b.Symbol), cmp.Compare(a.Book, b.Book))
	})
	if len(shown) > 0 {
		writePositions(w, shown, zone)
	} else {
		command.Sentence(w, "no position holds coins")
	}
	if orders > 0 {
		command.Sentence(w, "%s for new positions: hedgehog orders --open", human.Count(orders, "buy order"))
	}
}

func countBuyOrders(p *api.Position) (n int) {
	for _, o := range p.Orders {
		if o.Opens() && o.Live() {
			n++
		}
	}
	return n
}

// watchers says in a trader's words who sells at the stop.
var watchers = map[strategy.ProtectionState]string{strategy.ProtectedByExchange: "at exchange", strategy.ProtectedByNode: "by the bot"}

// describeProtection is command.FormatProtection in plainer words.
func describeProtection(p *strategy.Protection, now exchange.Micros) string {
	text := command.FormatProtection(p, now)
	state, reason, _ := strings.Cut(text, " ")
	if watcher := watchers[strategy.ProtectionState(state)]; watcher != "" {
		return strings.TrimSpace(watcher + " " + reason)
	}
	return text
}

// writePositions writes a table of positions.
func writePositions(w io.Writer, positions []*api.Position, zone *time.Location) {
	now := exchange.MicrosOf(time.Now())
	leveraged := slices.ContainsFunc(positions, func(p *api.Position) bool { return p.AtRisk() != "" })
	named := slices.ContainsFunc(positions, func(p *api.Position) bool { return p.EntryName != "" || p.ExitName != "" })
	row := func(cells ...any) {
		if !named {
			cells = cells[:len(cells)-2]
		}
		if !leveraged {
			cells = slices.Delete(cells, 4, 7) // value, margin and liquidation
		}
		command.Row(w, cells...)
	}
	profitTitle, unrealized := "PROFIT", " unrealized"
	minor := []string{"EXIT NAME", "ENTRY NAME", "OPENED", "VALUE", "CLOSED"}
	hasClosed := slices.ContainsFunc(positions, func(p *api.Position) bool { return p.End != 0 })
	major := []string{"ORDERS", "MARGIN"}
	if leveraged || hasClosed || command.Width(w) < 80 { // otherwise each position would become a record
		major = append(major, "AVG PRICE")
	}
	if !hasClosed {
		profitTitle, unrealized = "UNREALIZED", ""
		minor = slices.Insert(minor, 0, "CLOSED") // it is empty
	}
	command.UseLayout(w, command.Layout{
		Minor: minor,
		Text:  []string{"STATE", "HELD", "ORDERS", "STOP-LOSS", profitTitle},
		Names: true,
		Major: major,
	})
	row("POSITION", "STATE", "HELD", "AVG PRICE", "VALUE", "MARGIN", "LIQUIDATION", "ORDERS", "STOP", "STOP-LOSS", profitTitle,
		"OPENED", "CLOSED", "ENTRY NAME", "EXIT NAME")
	for _, p := range positions {
		profit := "-"
		if p.End != 0 {
			profit = human.Money(p.Profit())
		} else if p.Unrealized != nil {
			profit = human.Money(*p.Unrealized) + unrealized
		}
		if !p.Funding.IsZero() && p.End == 0 {
			profit += ", plus funding " + human.Money(p.Funding)
		} else if !p.Funding.IsZero() {
			profit += " with funding " + human.Money(p.Funding)
		}
		boughtAt, _ := p.FillPrices()
		row(command.PositionID(&p.Position), command.FormatStage(&p.Position), command.FormatHeld(&p.Position), boughtAt,
			unlessZero(p.PositionValue, human.Money), unlessZero(p.OpenMargin, human.Money), unlessZero(p.LiquidationPrice, decimal.Decimal.String),
			command.FormatOrders(&p.Position), unlessZero(p.StopPrice, decimal.Decimal.String),
			describeProtection(p.Protection, now), profit,
			command.FormatTime(p.Start, zone), command.FormatTime(p.End, zone), cmp.Or(p.EntryName, "-"), cmp.Or(p.ExitName, "-"))
	}
	for _, p := range positions {
		if deal := p.DescribeDeal(); deal != "" {
			command.Sentence(w, "%s: %s", command.PositionID(&p.Position), deal)
		}
		if watched := command.FormatWatched(p); watched != "" {
			command.Sentence(w, "%s", watched)
		}
		if p.TargetWatched != "" && !p.Perpetual() { // a perpetual's --take-profit is always watched
			command.Sentence(w, "%s: only a node watches the take-profit: %s", command.PositionID(&p.Position), p.TargetWatched)
		}
		if p.TakeProfitWaits && p.End == 0 {
			command.Sentence(w, "%s: the take-profit is withdrawn while the script's take_profit_unless is true", command.PositionID(&p.Position))
		}
		if rate := p.AssumedMaintenance; !rate.IsZero() {
			command.Sentence(w, "%s: the liquidation price assumes a maintenance margin of %s %%", command.PositionID(&p.Position), rate.Shift(2))
		}
	}
}

func unlessZero(d decimal.Decimal, format func(decimal.Decimal) string) string {
	if d.IsZero() {
		return "-"
	}
	return format(d)
}
