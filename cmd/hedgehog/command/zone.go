package command

import (
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/exchange"
	"hedgehog/exchange/human"
)

// TimezoneFlag returns the flag that Zone reads.
func TimezoneFlag() cli.Flag {
	return &cli.StringFlag{
		Name: "timezone", Usage: "show times in `ZONE`, and read those without a zone in it: Europe/Berlin, +02:00 or local", Value: "UTC",
		EnvVars: []string{"HEDGEHOG_TIMEZONE"},
	}
}

// Zone returns the zone of the times that the command reads and shows. It is UTC if the user has chosen none.
func Zone(c *cli.Context) *time.Location {
	zone, err := human.ParseZone(c.String("timezone"))
	if err != nil { // no flag or an empty one; PlainValue has refused others
		return time.UTC
	}
	return zone
}

// FormatTime formats a time in milliseconds with the name of its zone, and 0 as "-".
func FormatTime(t exchange.Micros, zone *time.Location) string {
	if t == 0 {
		return "-"
	}
	return t.Time().In(zone).Format("2006-01-02 15:04:05.000 MST")
}

// FormatMinute formats a time without seconds, with the name of its zone.
func FormatMinute(t exchange.Micros, zone *time.Location) string {
	return t.Time().In(zone).Format("2006-01-02 15:04 MST")
}
