package drill

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

const (
	// takeoverTimeout is how long the other nodes may take to take over.
	takeoverTimeout = time.Minute
	// checkTimeout is how long the cluster may take to store all trades after the node is back.
	checkTimeout = time.Minute
	// maxRows is the number of trades and orders of a symbol that are checked.
	maxRows = 10_000
)

// Command returns "hedgehog drill".
func Command() *cli.Command {
	return &cli.Command{
		Name:      "drill",
		Usage:     "kill a node and measure how the others take over",
		ArgsUsage: "[NODE]",
		Description: "The process of the node ends at once, as in a power failure. The command measures how long its\n" +
			"symbols are not traded, waits until the node is back, and looks for missing trades and for\n" +
			"orders that were sent twice. The exit code is 1 if it finds any.\n\n" +
			"Without NODE it chooses the one with the most symbols, other than the node that it talks to.\n" +
			"The cluster needs three nodes. systemd starts the node again; otherwise use --restart-by-hand.\n" +
			"With real money the command refuses, unless you insist. Examples:\n\n" +
			"  hedgehog drill\n" +
			"  hedgehog drill n2 --restart-by-hand",
		Flags: command.ClientFlags(
			&cli.BoolFlag{Name: "restart-by-hand", Usage: "kill the node even if systemd does not start it again", DisableDefaultText: true},
			&cli.BoolFlag{Name: "real-money", Usage: "kill the node even if the cluster trades with real money", DisableDefaultText: true},
			&cli.DurationFlag{Name: "timeout", Usage: "wait up to `TIME` until the node is back", Value: 5 * time.Minute},
			command.YesFlag()),
		Action: run,
	}
}

// report is the output.
type report struct {
	Node    string   `json:"node"`
	Symbols []string `json:"symbols"` // that the node owned
	// TakeoverMS is the time in milliseconds until other nodes traded all of them.
	TakeoverMS int64 `json:"takeover_ms"`
	// BackMS is the time until the node was back.
	BackMS int64 `json:"back_ms"`
	// TradesStored reports whether trades are stored, so that missing ones can be found.
	TradesStored bool `json:"trades_stored"`
	// Trades is the number of stored trades since the drill began, and MissingTrades that of the gaps.
	Trades        int `json:"trades"`
	MissingTrades int `json:"missing_trades"`
	// Orders is the number of orders since the drill began.
	Orders          int `json:"orders"`
	DuplicateOrders int `json:"duplicate_orders"` // sent twice
	// UnknownOrders is the number of orders that are open at the exchange, but in no book. It is nil if
	// orders changed too fast to compare them.
	UnknownOrders *int `json:"unknown_orders"`
}

func run(c *cli.Context) error {
	if c.NArg() > 1 {
		return command.UsageErrorf(c, "want one node, not %d", c.NArg())
	}
	node, err := command.Client(c)
	if err != nil {
		return err
	}
	node.OnMissing(nil) // of course one does not answer
	d := drill{context: c, node: node}
	if err := d.prepare(c.Context); err != nil {
		return err
	}
	question := fmt.Sprintf("Kill %s, which runs %s.", d.report.Node, strings.Join(d.report.Symbols, ", "))
	if err := command.Confirm(c, question, "kill"); err != nil {
		return err
	}
	if err := d.kill(c.Context); err != nil {
		return err
	}
	if err := d.check(c.Context); err != nil {
		return err
	}
	if err := command.Print(c, d.report, d.report.print); err != nil {
		return err
	}
	if r := d.report; r.MissingTrades+r.DuplicateOrders > 0 || r.UnknownOrders != nil && *r.UnknownOrders > 0 {
		return errors.New("the drill found missing trades or unexpected orders: please report it with the logs of all nodes")
	}
	return nil
}

// drill is a drill in progress.
type drill struct {
	context *cli.Context
	node    *api.Client
	before  map[string]api.SymbolStatus // of the node's symbols
	began   exchange.Micros
	report  report
}

// prepare chooses the node, and reads what it runs. It returns an error if the others could not take over.
func (d *drill) prepare(ctx context.Context) error {
	account, err := d.node.Account(ctx)
	if err != nil {
		return err
	}
	if account.Money == strategy.RealMoney && !d.context.Bool("real-money") {
		return errors.New("the cluster trades with real money: practise with paper trading, or use --real-money")
	}
	cluster, err := d.node.Cluster(ctx)
	if err != nil {
		return err
	}
	if d.report.Node, err = choose(cluster, d.context.Args().First()); err != nil {
		return err
	}
	status, err := d.node.Status(ctx)
	if err != nil {
		return err
	}
	d.before = make(map[string]api.SymbolStatus)
	for _, s := range status.Symbols {
		if s.Node == d.report.Node {
			d.before[s.Symbol] = s
			d.report.Symbols = append(d.report.Symbols, s.Symbol)
		}
	}
	if len(d.before) == 0 {
		return fmt.Errorf("%s runs no symbol, so there is nothing to take over: trade one first, or choose another node", d.report.Node)
	}
	return nil
}

// choose returns the node to kill: the named one, or the one with the most symbols.
func choose(s api.ClusterStatus, name string) (string, error) {
	alive, voters := s.Voters()
	if !s.Quorum || alive < voters || 2*(alive-1) <= voters {
		return "", errors.New("the other nodes could not take over: the cluster needs three nodes, all of them up")
	}
	most := -1
	found := ""
	for _, n := range s.Nodes {
		switch {
		case name == "" && n.Name != s.Node && n.State == api.StateAlive && n.ActiveSymbols > most, n.Name == name:
			found, most = n.Name, n.ActiveSymbols
		}
	}
	switch {
	case found == "":
		return "", fmt.Errorf("unknown node %q: hedgehog cluster nodes lists them", name)
	case found == s.Node:
		return "", fmt.Errorf("this command talks to %s, and could not watch the others: choose another node, or another --node URL", found)
	case s.FaultsMakeNeeded(found):
		return "", fmt.Errorf("the other nodes could not take over from %s: first solve the problems that 'hedgehog cluster status' lists", found)
	}
	return found, nil
}

// kill kills the node, and waits until the others have taken over and it is back.
func (d *drill) kill(ctx context.Context) error {
	_, err := d.node.Drill(ctx, api.DrillRequest{Node: d.report.Node, RealMoney: d.context.Bool("real-money"), RestartByHand: d.context.Bool("restart-by-hand")})
	if err != nil {
		return err
	}
	killed := time.Now()
	d.began = exchange.MicrosOf(killed)
	waitingFor := "other nodes to take over"
	if d.context.Bool("restart-by-hand") {
		waitingFor += "; start " + d.report.Node + " again"
	}
	stop := command.ShowProgress(d.context, func() string {
		return fmt.Sprintf("%s killed %s ago, waiting for %s", d.report.Node, time.Since(killed).Round(time.Second), waitingFor)
	})
	defer stop()
	if err := command.Poll(ctx, takeoverTimeout, d.takenOver); err != nil {
		return fmt.Errorf("no takeover within %s: %w", takeoverTimeout, err)
	}
	d.report.TakeoverMS = time.Since(killed).Milliseconds()
	if err := command.Poll(ctx, d.context.Duration("timeout"), d.isBack); err != nil {
		return fmt.Errorf("the other nodes took over after %s, but: %w", milliseconds(d.report.TakeoverMS), err)
	}
	d.report.BackMS = time.Since(killed).Milliseconds()
	return nil
}

// takenOver returns nil when all symbols of the killed node run again: on other nodes, or on the same one if
// that was started again soon.
func (d *drill) takenOver(ctx context.Context) error {
	status, err := d.node.Status(ctx)
	if err != nil {
		return err
	}
	running := make(map[string]bool)
	for _, s := range status.Symbols {
		trades := slices.ContainsFunc(s.Parts, func(p api.PartStatus) bool { return strings.HasPrefix(p.Name, "trade") })
		running[s.Symbol] = s.Node != "" && (!s.Streaming || s.StreamConnected) && (!s.Traded() || trades && s.LeaseMS > 0)
	}
	for _, symbol := range d.report.Symbols {
		if !running[symbol] {
			return fmt.Errorf("no node runs %s yet", symbol)
		}
	}
	return nil
}

// isBack returns nil when the killed node has joined again.
func (d *drill) isBack(ctx context.Context) error {
	cluster, err := d.node.Cluster(ctx)
	if err != nil {
		return err
	}
	for _, n := range cluster.Nodes {
		if n.Name == d.report.Node && n.State == api.StateAlive && n.Role != api.RoleNone && n.UptimeSeconds <= int64(time.Since(d.began.Time()).Seconds()) {
			return nil
		}
	}
	return fmt.Errorf("%s is not back: start it", d.report.Node)
}

// check looks for missing trades, and for orders that were sent twice or that no book has.
func (d *drill) check(ctx context.Context) error {
	stop := command.ShowProgress(d.context, func() string { return "comparing trades and orders" })
	defer stop()
	err := command.Poll(ctx, checkTimeout, func(ctx context.Context) error {
		if err := d.countTrades(ctx); err != nil {
			return err
		}
		if d.report.MissingTrades > 0 {
			return errMissing // they may still be fetched
		}
		return nil
	})
	if err != nil && !errors.Is(err, errMissing) {
		return err
	}
	for _, symbol := range d.report.Symbols {
		orders, err := d.node.Orders(ctx, symbol, false, maxRows)
		if err != nil {
			return err
		}
		sent := make(map[string]int64)
		for _, o := range orders {
			if o.Time < d.began {
				continue
			}
			d.report.Orders++
			if id, known := sent[o.ClientID]; known && id != o.ID {
				d.report.DuplicateOrders++
			}
			sent[o.ClientID] = o.ID
		}
	}
	differences, err := d.node.Reconcile(ctx)
	var refused *api.StatusError
	switch {
	case errors.As(err, &refused) && refused.Status == http.StatusConflict:
		return nil
	case err != nil:
		return err
	}
	unknown := 0
	for _, x := range differences {
		if x.Problem && x.Order != "" {
			unknown++
		}
	}
	d.report.UnknownOrders = &unknown
	return nil
}

var errMissing = errors.New("trades are missing")

// countTrades counts the stored trades since the drill began, and the gaps between their ids.
func (d *drill) countTrades(ctx context.Context) error {
	d.report.Trades, d.report.MissingTrades = 0, 0
	for _, symbol := range d.report.Symbols {
		before := d.before[symbol]
		if !before.Collecting.TradeEvents {
			continue
		}
		d.report.TradesStored = true
		trades, err := d.node.Trades(ctx, symbol, maxRows)
		if err != nil {
			return err
		}
		last := int64(0)
		for _, t := range trades { // oldest first
			if t.ID < before.LastTradeID {
				continue
			}
			if last != 0 {
				d.report.Trades++
				d.report.MissingTrades += int(t.ID - last - 1)
			}
			last = t.ID
		}
	}
	return nil
}

func (r report) print(w io.Writer) {
	command.Row(w, "killed", fmt.Sprintf("%s, which ran %s", r.Node, strings.Join(r.Symbols, ", ")))
	command.Row(w, "takeover", "other nodes ran all of its symbols after "+milliseconds(r.TakeoverMS))
	command.Row(w, "restart", r.Node+" was back after "+milliseconds(r.BackMS))
	if r.TradesStored {
		command.Row(w, "trades", fmt.Sprintf("%d stored since then, %d missing", r.Trades, r.MissingTrades))
	} else {
		command.Row(w, "trades", "not checked, because they are not stored; to store them: hedgehog collect start SYMBOL")
	}
	unknown := "open ones not compared with the exchange, because they changed too fast"
	if r.UnknownOrders != nil {
		unknown = fmt.Sprintf("%d unknown to the cluster", *r.UnknownOrders)
	}
	command.Row(w, "orders", fmt.Sprintf("%d sent since then, %d of them twice; %s", r.Orders, r.DuplicateOrders, unknown))
}

// milliseconds formats a time with a precision of 0.1 s.
func milliseconds(ms int64) string { return fmt.Sprintf("%.1f s", float64(ms)/1000) }
