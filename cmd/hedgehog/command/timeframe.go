package command

import (
	"github.com/urfave/cli/v2"

	"hedgehog/data/dump"
)

// TimeframeFlag returns --timeframe for a command that also has --minutes. Its usage begins with verb.
func TimeframeFlag(verb string) cli.Flag {
	return &cli.StringFlag{Name: "timeframe", Usage: verb + " candles with the `TIMEFRAME` 1m, 5m, 15m, 1h, 4h or 1d"}
}

// Minutes returns the timeframe in minutes, from either --timeframe or --minutes.
func Minutes(c *cli.Context) (int, error) {
	if !c.IsSet("timeframe") {
		return c.Int("minutes"), nil
	}
	if c.IsSet("minutes") {
		return 0, UsageErrorf(c, "want --timeframe or --minutes, not both")
	}
	minutes, err := dump.ParseInterval(c.String("timeframe"))
	if err != nil {
		return 0, UsageErrorf(c, "--timeframe %.50q: %v", c.String("timeframe"), err)
	}
	return minutes, nil
}
