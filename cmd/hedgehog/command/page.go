package command

import (
	"fmt"
	"io"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/node/api"
)

// PageFlags returns a command's own flags, followed by LimitFlag and those that Page reads.
func PageFlags(rows int, own ...cli.Flag) []cli.Flag {
	return append(own, LimitFlag(rows),
		&cli.StringFlag{Name: "until", Usage: "show only rows up to `TIME`, such as 2026-03-01, 2026-03-01T14:30 or 7d"},
		&cli.IntFlag{Name: "skip", Usage: "leave out the newest `N` rows", DefaultText: "none"},
	)
}

// Page returns the values of the flags of PageFlags.
func Page(c *cli.Context) (page api.Page, limit int, err error) {
	if limit, err = Limit(c); err != nil {
		return page, 0, err
	}
	if page.Skip = c.Int("skip"); page.Skip < 0 || page.Skip > api.MaxRows {
		return page, 0, UsageErrorf(c, "--skip %d: want 0 to %d; for older rows use --until", page.Skip, api.MaxRows)
	}
	page.UntilUS, err = Time(c, "until")
	return page, limit, err
}

// WriteNextPage writes the flags that select the next page, below a table.
func WriteNextPage(w io.Writer, next api.Page) {
	fmt.Fprintf(w, "\nfor older ones: --until %s --skip %d\n", next.UntilUS.Time().UTC().Format(time.RFC3339Nano), next.Skip)
}
