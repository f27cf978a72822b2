package query

import (
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/node/api"
)

// rows describes a command that prints rows of the nodes' databases.
type rows[T any] struct {
	// symbol reads the arguments.
	symbol func(*cli.Context) (string, error)
	read   func(c *cli.Context, node *api.Client, symbol string, limit int, page api.Page) ([]T, error)
	// time returns the time by which the rows are sorted.
	time func(T) exchange.Micros
	// none returns the text for no rows.
	none   func(symbol string) string
	header []any
	layout command.Layout
	cells  func(T, *time.Location) []any
	// after is called when the rows are printed. It may be nil.
	after func(c *cli.Context, node *api.Client, symbol string)
}

func (r rows[T]) print(c *cli.Context) error {
	symbol, err := r.symbol(c)
	if err != nil {
		return err
	}
	page, limit, err := command.Page(c)
	if err != nil {
		return err
	}
	node, err := command.Client(c)
	if err != nil {
		return err
	}
	found, err := r.read(c, node, symbol, limit, page)
	if err != nil {
		return err
	}
	if r.after != nil {
		defer r.after(c, node, symbol)
	}
	return command.Print(c, found, func(w io.Writer) {
		first := page == api.Page{}
		switch {
		case len(found) == 0 && first:
			fmt.Fprintln(w, r.none(symbol))
			return
		case len(found) == 0:
			fmt.Fprintln(w, "there are no older entries")
			return
		}
		command.UseLayout(w, r.layout)
		command.Row(w, r.header...)
		zone := command.Zone(c)
		for _, row := range found {
			writeRow(w, r.cells(row, zone))
		}
		if len(found) == limit {
			command.WriteNextPage(w, api.NextPage(page, found, r.time))
		}
	})
}

// continued is the last cell of a row if it has several lines. It has at least one.
type continued []string

func writeRow(w io.Writer, cells []any) {
	last := len(cells) - 1
	lines, ok := cells[last].(continued)
	if !ok {
		command.Row(w, cells...)
		return
	}
	for _, line := range lines {
		cells[last] = line
		command.Row(w, cells...)
		cells = slices.Repeat([]any{""}, last+1)
	}
}
