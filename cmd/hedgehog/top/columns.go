package top

import (
	"fmt"
	"strings"
	"time"

	"github.com/charmbracelet/x/ansi"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/node/process/release"
	"hedgehog/strategy"
)

// defaultWidth is the default width of terminals.
const defaultWidth = 80

// column is a column of the table of nodes or of symbols.
type column struct {
	title  string
	width  int  // 0 for the rest of the line
	right  bool // aligned right
	from   int  // the smallest width of the terminal at which it is shown
	node   func(api.ClusterNode) string
	symbol func(Row) string
}

var nodeColumns = []column{
	{title: "NODE", width: 16, node: func(n api.ClusterNode) string { return clean(n.Name) }},
	{title: "STATE", width: 16, node: stateOf},
	{title: "ROLE", width: 10, node: func(n api.ClusterNode) string { return clean(string(n.Role)) }},
	{title: "SYMBOLS", width: 7, right: true, from: 60, node: func(n api.ClusterNode) string { return fmt.Sprint(n.ActiveSymbols) }},
	{title: "UPTIME", width: 10, right: true, from: 70, node: uptimeOf},
	{title: "ZONE", width: 10, from: 90, node: func(n api.ClusterNode) string { return orNone(n.Zone) }},
	{title: "HTTP", width: 22, from: 112, node: func(n api.ClusterNode) string { return orNone(n.HTTP) }},
	{title: "VERSION", from: 70, node: func(n api.ClusterNode) string { return orNone(release.Name(n.Version)) }},
}

var symbolColumns = []column{
	{title: "SYMBOL", width: 12, symbol: func(r Row) string { return clean(r.Symbol) }},
	{title: "NODE", width: 10, symbol: ownerOf},
	{title: "PRICE", width: 11, right: true, symbol: func(r Row) string { return amountOrNone(r.Price, 11) }},
	{title: "TRADES/S", width: 8, right: true, from: 70, symbol: func(r Row) string {
		if r.TradesPerSecond == nil {
			return "-"
		}
		return fmt.Sprintf("%.1f", *r.TradesPerSecond)
	}},
	{title: "POS", width: 3, right: true, from: 60, symbol: func(r Row) string {
		if r.holding == nil {
			return "-"
		}
		return fmt.Sprint(*r.holding)
	}},
	{title: "PROFIT", width: 10, right: true, from: 70, symbol: func(r Row) string { return moneyOrNone(r.wholeProfit()) }},
	{title: "24 H", width: 12, right: true, from: 96, symbol: func(r Row) string { return moneyOrNone(r.ProfitDay) }},
	{title: "STOP-LOSS", width: 11, from: 110, symbol: func(r Row) string {
		switch {
		case r.Protection == nil:
			return "-"
		case r.Protection.State == strategy.Unprotected:
			return "UNPROTECTED"
		default:
			return clean(string(r.Protection.State))
		}
	}},
	{title: "PIN", width: 8, from: 122, symbol: func(r Row) string { return orNone(r.Pin) }},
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
	return strings.TrimSpace(fmt.Sprintf("%s  %-7s %s  %s", e.TimeUS.Time().In(zone).Format(clockLayout), clean(e.Kind), fit(about, 18, false), clean(e.Text)))
}

// line returns a row with the columns that fit the width.
func line(columns []column, width int, cell func(column) string) string {
	var cells []string
	for _, c := range columns {
		if c.from > width {
			continue
		}
		text := cell(c)
		if c.width > 0 {
			text = fit(text, c.width, c.right)
		}
		cells = append(cells, text)
	}
	return strings.TrimRight(strings.Join(cells, "  "), " ")
}

// fit pads or truncates a text to the width.
func fit(text string, width int, right bool) string {
	text = ansi.Truncate(text, width, "…")
	space := strings.Repeat(" ", max(0, width-ansi.StringWidth(text)))
	if right {
		return space + text
	}
	return text + space
}
