package local

import (
	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/data/dump"
)

// TableFlags returns the flags that TableOptions reads. They decide what a file of trades or candles leaves open.
func TableFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "symbol", Usage: "the files have `SYMBOL`; selects the rows of files with a column of symbols", DefaultText: "from the file or its name"},
		&cli.StringFlag{Name: "interval", Usage: "the candles' `TIMEFRAME`, such as 5m or 1h", DefaultText: "from their times"},
		&cli.StringFlag{Name: "columns", Usage: "the files have the columns `NAMES`, such as time,open,high,low,close,-,volume; - skips one", DefaultText: "from the header"},
		&cli.StringFlag{Name: "dates", Usage: "dates such as 01/02/2024 in the files have the `ORDER` day-first or month-first", DefaultText: "from the dates"},
		&cli.StringFlag{Name: "decimal", Usage: "numbers in the files have the decimal `SEPARATOR` point or comma", DefaultText: "from the numbers"},
	}
}

// TableOptions returns the options for reading files that TableFlags and --timezone give.
func TableOptions(c *cli.Context) (opts dump.Options, err error) {
	flags := dump.Flags{Symbol: c.String("symbol"), Interval: c.String("interval"), Columns: c.String("columns"), Dates: c.String("dates"), Decimal: c.String("decimal")}
	if opts, err = flags.Options(command.Zone(c)); err != nil {
		return opts, command.UsageErrorf(c, "%v", err)
	}
	return opts, nil
}
