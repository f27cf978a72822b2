package command

import (
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/exchange/human"
)

// TimezoneFlag returns the flag that Zone reads.
func TimezoneFlag() cli.Flag {
	return &cli.StringFlag{
		Name: "timezone", Usage: "show times in `ZONE`, and read those without a zone in it: Europe/Berlin, +02:00 or local", Value: "UTC",
		EnvVars: []string{"HEDGEHOG_TIMEZONE"},
		Action: func(c *cli.Context, text string) error {
			if _, err := human.ParseZone(text); err != nil && text != "" {
				return UsageErrorf(c, "--timezone %.50q: %v", text, err)
			}
			return nil
		},
	}
}

// Zone returns the zone of the times that the command reads and shows. It is UTC if the user has chosen none.
func Zone(c *cli.Context) *time.Location {
	zone, err := human.ParseZone(c.String("timezone"))
	if err != nil { // no flag or an empty one; others have been refused
		return time.UTC
	}
	return zone
}
