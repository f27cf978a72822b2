package command

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/exchange"
	"hedgehog/exchange/human"
)

// PeriodFlags returns the flags that Period reads.
func PeriodFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "from", Usage: "start at `TIME`: a date, a time such as 2019-10-11T08:30, or an age such as 7d", DefaultText: "the beginning"},
		&cli.StringFlag{Name: "to", Usage: "end before `TIME`: --to 2019-10-12 includes the 11th but not the 12th", DefaultText: "the end"},
	}
}

// Period returns the half-open period [from, to) of the flags. A bound is 0 if its flag is
// not set.
func Period(c *cli.Context) (from, to exchange.Micros, err error) {
	if from, err = Time(c, "from"); err != nil {
		return 0, 0, err
	}
	if to, err = Time(c, "to"); err != nil {
		return 0, 0, err
	}
	if to != 0 && to <= from {
		return 0, 0, UsageErrorf(c, "--to %s: want a time after --from %s", c.String("to"), c.String("from"))
	}
	return from, to, nil
}

// Time returns the value of a flag that has a date or a time after 1970, or an age such as 7d. It returns 0 if the flag is
// not set. A time without a zone is in that of Zone.
func Time(c *cli.Context, flag string) (exchange.Micros, error) {
	text := c.String(flag)
	if !c.IsSet(flag) {
		return 0, nil
	}
	t, err := human.ParseTime(text, Zone(c))
	if age, ok := ParseAge(text); err != nil && ok {
		return max(1, exchange.MicrosOf(time.Now().Add(-age))), nil
	}
	if _, ambiguous := errors.AsType[*human.AmbiguousTimeError](err); ambiguous {
		return 0, UsageErrorf(c, "--%s %.50q: %v", flag, text, err)
	}
	if err != nil {
		return 0, UsageErrorf(c, "--%s %.50q: %v, or an age such as 7d", flag, text, err)
	}
	at := exchange.MicrosOf(t)
	if at <= 0 {
		return 0, UsageErrorf(c, "--%s %.50q: want a date such as 2019-10-11, after 1970", flag, text)
	}
	return at, nil
}

// ParseAge parses a positive duration of up to 100 years.
func ParseAge(text string) (age time.Duration, ok bool) {
	age, err := human.ParseDuration(text)
	return age, err == nil && age > 0 && age <= 36500*24*time.Hour
}

// ReplaySpeed returns the value of the flag "speed": a factor, or 0 for max and lockstep.
func ReplaySpeed(c *cli.Context) (factor float64, lockstep bool, err error) {
	switch text := c.String("speed"); text {
	case "max", "lockstep":
		return 0, text == "lockstep", nil
	default:
		factor, err = strconv.ParseFloat(strings.TrimSuffix(text, "x"), 64)
		if err != nil || !(factor > 0) {
			return 0, false, UsageErrorf(c, "--speed %q: want max, lockstep or a factor above 0", text)
		}
		return factor, false, nil
	}
}
