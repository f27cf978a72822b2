package top

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/charmbracelet/x/ansi"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/node/process/release"
	"hedgehog/strategy"
)

// column is a column of the table of nodes or of symbols.
type column struct {
	title  string
	width  int  // of a figure, which is aligned right. It is the minimum, and keeps the table still while figures change.
	live   bool // a snapshot leaves it out
	node   func(api.ClusterNode) string
	symbol func(Row) string
}

// The layouts wrap nothing, since the cursor needs one line for each row.
var (
	nodeLayout   = command.Layout{Minor: []string{"HTTP", "ZONE", "VERSION", "UPTIME", "SYMBOLS"}}
	symbolLayout = command.Layout{Minor: []string{"PIN", "24 H", "TRADES/S", "POS", "NODE", "PRICE", "PROFIT"}}
)

var nodeColumns = []column{
	{title: "NODE", node: func(n api.ClusterNode) string { return clean(n.Name) }},
	{title: "STATE", node: stateOf},
	{title: "ROLE", node: func(n api.ClusterNode) string { return clean(string(n.Role)) }},
	{title: "SYMBOLS", width: 7, node: func(n api.ClusterNode) string { return fmt.Sprint(n.ActiveSymbols) }},
	{title: "UPTIME", width: 10, node: uptimeOf},
	{title: "ZONE", live: true, node: func(n api.ClusterNode) string { return orNone(n.Zone) }},
	{title: "HTTP", live: true, node: func(n api.ClusterNode) string { return orNone(n.HTTP) }},
	{title: "VERSION", node: func(n api.ClusterNode) string { return orNone(release.Name(n.Version)) }},
}

var symbolColumns = []column{
	{title: "SYMBOL", symbol: func(r Row) string { return clean(r.Symbol) }},
	{title: "NODE", symbol: ownerOf},
	{title: "PRICE", width: 11, symbol: func(r Row) string { return amountOrNone(r.Price, 11) }},
	{title: "TRADES/S", width: 8, symbol: func(r Row) string {
		if r.TradesPerSecond == nil {
			return "-"
		}
		return fmt.Sprintf("%.1f", *r.TradesPerSecond)
	}},
	{title: "POS", width: 3, symbol: func(r Row) string {
		if r.holding == nil {
			return "-"
		}
		return fmt.Sprint(*r.holding)
	}},
	{title: "PROFIT", width: 8, symbol: func(r Row) string { return moneyOrNone(r.wholeProfit()) }},
	{title: "24 H", width: 8, live: true, symbol: func(r Row) string { return moneyOrNone(r.ProfitDay) }},
	{title: "STOP-LOSS", symbol: func(r Row) string {
		switch {
		case r.Protection == nil:
			return "-"
		case r.Protection.State == strategy.Unprotected:
			return "UNPROTECTED"
		default:
			return clean(string(r.Protection.State))
		}
	}},
	{title: "PIN", live: true, symbol: func(r Row) string { return orNone(r.Pin) }},
	{title: "STATE", symbol: func(r Row) string {
		if r.Problem != "" {
			return "! " + r.stateText()
		}
		return r.stateText()
	}},
}

func stateOf(n api.ClusterNode) string {
	if n.Draining {
		return clean(string(n.State)) + ", draining"
	}
	return clean(string(n.State))
}

func uptimeOf(n api.ClusterNode) string {
	if n.State != api.StateAlive {
		return "-"
	}
	return (time.Duration(n.UptimeSeconds) * time.Second).String()
}

func ownerOf(r Row) string {
	switch {
	case r.Node != "" && r.Next != "":
		return clean(r.Node + "→" + r.Next)
	case r.Node != "":
		return clean(r.Node)
	case r.Assigned:
		return "none yet"
	default:
		return "-"
	}
}

func amountOrNone(d *decimal.Decimal, width int) string {
	if d == nil {
		return "-"
	}
	return amount(*d, width)
}

func moneyOrNone(d *decimal.Decimal) string {
	if d == nil {
		return "-"
	}
	return human.Money(*d)
}

func orNone(text string) string {
	if text == "" {
		return "-"
	}
	return clean(text)
}

// leaderOf describes the leader.
func leaderOf(c *api.ClusterStatus) string {
	if c.Leader == "" {
		return fmt.Sprintf("none (term %d)", c.Term)
	}
	return fmt.Sprintf("%s (term %d)", clean(c.Leader), c.Term)
}

// quorumOf describes the quorum.
func quorumOf(c *api.ClusterStatus) string {
	if c.Isolated {
		return "lost, this node is isolated: " + votersOf(c)
	}
	if !c.Quorum {
		return "lost, no trading: " + votersOf(c)
	}
	return votersOf(c)
}

// votersOf describes how many voters are up.
func votersOf(c *api.ClusterStatus) string {
	alive, voters := c.Voters()
	return fmt.Sprintf("%d of %d voters", alive, voters)
}

// clockLayout is the layout of times of day.
const clockLayout = "15:04:05 MST"

// formatEvent formats an event as a line.
func formatEvent(e api.ClusterEvent, zone *time.Location) string {
	about := strings.TrimSpace(clean(e.Node + " " + e.Symbol))
	return strings.TrimSpace(fmt.Sprintf("%s  %-7s %s  %s", e.TimeUS.Time().In(zone).Format(clockLayout), clean(e.Kind), fit(about, 18), clean(e.Text)))
}

// symbolColumnsOf returns the columns of the symbols, without those about nodes if the cluster is hidden.
func symbolColumnsOf(single bool) []column {
	return slices.DeleteFunc(slices.Clone(symbolColumns), func(c column) bool { return single && (c.title == "NODE" || c.title == "PIN") })
}

// eventsOf returns the events, without those about nodes if the cluster is hidden.
func eventsOf(events []api.ClusterEvent, single bool) []api.ClusterEvent {
	if !single {
		return events
	}
	return slices.DeleteFunc(slices.Clone(events), func(e api.ClusterEvent) bool {
		return slices.Contains([]string{"leader", "member", "owner", "quorum"}, e.Kind)
	})
}

// tableLines returns a line with the titles and one for each of count rows, and the titles of the columns that do not fit.
func tableLines(columns []column, l command.Layout, width, count int, cell func(int, column) string) (lines, hidden []string) {
	rows := make([][]string, 1+count)
	for _, c := range columns {
		rows[0] = append(rows[0], fmt.Sprintf("%*s", c.width, c.title))
		for i := range count {
			rows[1+i] = append(rows[1+i], fmt.Sprintf("%*s", c.width, cell(i, c)))
		}
	}
	return l.Fit(rows, width)
}

// fit pads or truncates a text to the width.
func fit(text string, width int) string {
	text = ansi.Truncate(text, width, "…")
	return text + strings.Repeat(" ", max(0, width-ansi.StringWidth(text)))
}
