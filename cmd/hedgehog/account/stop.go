package account

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

const (
	// cancelTimeout is how long "hedgehog halt" waits until buy orders are cancelled. Another node may have to take over
	// first.
	cancelTimeout = 25 * time.Second
	// outcomeTimeout is how long it waits for orders whose outcome is unknown.
	// That can take a minute to find out.
	outcomeTimeout = 10 * time.Second
)

// halted is what "hedgehog halt" prints as JSON.
type halted struct {
	api.Account
	Canceled int              `json:"canceled_orders"` // number of buy orders
	Open     []strategy.Order `json:"open_orders"`     // buy orders that may still be filled
	Sales    []sale           `json:"sales,omitempty"`
}

// stop halts trading, and waits until all buy orders are cancelled. At the level HaltSell it also waits until all
// positions are sold.
func stop(c *cli.Context, node *api.Client, halt api.Halt) error {
	var buying, open []*followed
	read := func(ctx context.Context) error {
		positions, err := node.Buying(ctx)
		if err != nil {
			return err
		}
		buying = add(buying, positions)
		if halt.Level == strategy.HaltSell {
			if positions, err = node.Positions(ctx, "", false); err == nil {
				open = add(open, positions)
			}
		}
		return err
	}
	var before []api.Profit
	var reading sync.WaitGroup
	defer reading.Wait()
	ctx, stopReading := context.WithCancel(c.Context)
	defer stopReading()
	if halt.Level == strategy.HaltSell { // only to count what is sold of remainders; it can wait for a failed node
		reading.Go(func() { before, _ = node.Profit(ctx, "") })
	}
	brief, cancel := context.WithTimeout(c.Context, time.Second)
	_ = read(brief) // only to count what is cancelled at once: nothing may hold up the halt
	cancel()
	account, err := node.Halt(c.Context, halt)
	if err != nil && c.Context.Err() != nil {
		return errors.New("interrupted, and trading may not be halted; to look: hedgehog status")
	}
	if err != nil {
		return err
	}
	err = read(c.Context)
	if began := time.Now(); err == nil {
		err = await(c, node, buying, cancelTimeout, "to cancel its buy orders", func(f *followed) bool {
			return !slices.ContainsFunc(f.latest.Orders, func(o strategy.Order) bool {
				return o.Side == exchange.Buy && o.Live() && (o.State == strategy.Open || time.Since(began) < outcomeTimeout)
			})
		})
	}
	result := halted{Account: account, Open: []strategy.Order{}}
	if err == nil && halt.Level == strategy.HaltSell {
		reading.Wait()
		result.Sales, err = awaitAllSold(c, node, open, before)
	}
	if err != nil {
		const look = "hedgehog trade positions"
		return orInterrupted(c, fmt.Errorf("trading is halted, but what is left is not known: %w; to look: %s", err, look), look)
	}
	for _, f := range buying {
		result.addOrders(f)
	}
	return errors.Join(command.Print(c, result, func(w io.Writer) { result.write(w, command.Zone(c)) }), errLeft(result.Sales))
}

// add adds the positions that the list lacks.
func add(list []*followed, positions []*api.Position) []*followed {
	for _, p := range positions {
		if !slices.ContainsFunc(list, func(f *followed) bool { return requestOf(f.before) == requestOf(p) }) {
			list = append(list, &followed{p, p})
		}
	}
	return list
}

// addOrders adds the buy orders of a position that may still be filled, and counts those that were cancelled meanwhile.
func (h *halted) addOrders(f *followed) {
	now := exchange.MicrosOf(time.Now())
	for _, o := range f.latest.Orders {
		ended := slices.ContainsFunc(f.before.Orders, func(b strategy.Order) bool { return b.ClientID == o.ClientID && !trader.CanFill(&b, now) })
		switch {
		case o.Side != exchange.Buy || ended:
		case trader.CanFill(&o, now):
			h.Open = append(h.Open, o)
		case o.Status == exchange.Canceled:
			h.Canceled++
		}
	}
}

func (h *halted) write(w io.Writer, zone *time.Location) {
	writeHalt(w, h.Account, zone)
	fmt.Fprintf(w, "buy orders cancelled: %d\n", h.Canceled)
	for _, s := range h.Sales {
		fmt.Fprintf(w, "%s: %s\n", s.Symbol, s)
	}
	if len(h.Open) == 0 {
		return
	}
	fmt.Fprintln(w, "\nThese buy orders may still be filled. The cluster goes on cancelling them:")
	command.Row(w, "SYMBOL", "ORDER", "QUANTITY", "PRICE", "STATE")
	for i := range h.Open {
		o := &h.Open[i]
		command.Row(w, o.Symbol, o.ClientID, o.OriginalQuantity, command.FormatPrice(&o.Order), o.State)
	}
}
