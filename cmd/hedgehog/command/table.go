package command

import (
	"github.com/urfave/cli/v2"

	"hedgehog/exchange/dump"
	"hedgehog/exchange/human"
)

// TableFlags returns the flags that TableOptions reads. They decide what a file of trades or candles leaves open.
func TableFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "symbol", Usage: "the files have `SYMBOL`; selects the rows of files with a column of symbols", DefaultText: "from the file or its name"},
		&cli.StringFlag{Name: "interval", Usage: "the files have candles of `LENGTH` 1m, 5m, 15m, 1h, 4h or 1d", DefaultText: "from their times"},
		&cli.StringFlag{Name: "columns", Usage: "the files have the columns `NAMES`, such as time,open,high,low,close,-,volume; - skips one", DefaultText: "from the header"},
		&cli.StringFlag{Name: "dates", Usage: "dates such as 01/02/2024 in the files have the `ORDER` day-first or month-first", DefaultText: "from the dates"},
		&cli.StringFlag{Name: "decimal", Usage: "numbers in the files have the decimal `SIGN` point or comma", DefaultText: "from the numbers"},
	}
}

// TableOptions returns the options for reading files that TableFlags and --timezone give.
func TableOptions(c *cli.Context) (opts dump.Options, err error) {
	opts.Zone = Zone(c)
	if text := c.String("symbol"); text != "" {
		if opts.Symbol, err = human.ParseSymbol(text); err != nil {
			return opts, UsageErrorf(c, "--symbol %.50q: %v", text, err)
		}
	}
	if text := c.String("interval"); text != "" {
		if opts.Minutes, err = dump.ParseInterval(text); err != nil {
			return opts, UsageErrorf(c, "--interval %.50q: %v", text, err)
		}
	}
	if text := c.String("columns"); text != "" {
		if opts.Columns, err = dump.ParseColumns(text); err != nil {
			return opts, UsageErrorf(c, "--columns: %v", err)
		}
	}
	switch opts.Dates = dump.DateOrder(c.String("dates")); opts.Dates {
	case "", dump.DayFirst, dump.MonthFirst:
	default:
		return opts, UsageErrorf(c, "--dates %.50q: want %s or %s", opts.Dates, dump.DayFirst, dump.MonthFirst)
	}
	switch text := c.String("decimal"); text {
	case "":
	case "point", ".":
		opts.Decimal = '.'
	case "comma", ",":
		opts.Decimal = ','
	default:
		return opts, UsageErrorf(c, "--decimal %.50q: want point or comma", text)
	}
	return opts, nil
}
