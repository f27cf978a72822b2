package command

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/exchange/human"
)

// Placeholder returns the name that the help has for a flag's value, such as FILE.
func Placeholder(f cli.Flag) string {
	_, usage, _ := strings.Cut(f.(cli.DocGenerationFlag).GetUsage(), "`")
	placeholder, _, _ := strings.Cut(usage, "`")
	return placeholder
}

// PlainValue converts the value of a flag from the forms of package human to the form that the flag parser
// reads. The parser alone would take 010 for 8, refuse 3d, and leave the ~ in a path. The error says what is
// wanted instead of the text.
func PlainValue(f cli.Flag, text string) (string, error) {
	switch f.(type) {
	case *cli.BoolFlag:
		b, err := human.ParseBool(text)
		return strconv.FormatBool(b), err
	case *cli.IntFlag, *cli.Int64Flag:
		n, err := human.ParseInt(text)
		return strconv.FormatInt(n, 10), err
	case *cli.UintFlag, *cli.Uint64Flag:
		n, err := human.ParseUint(text)
		return strconv.FormatUint(n, 10), err
	case *cli.Float64Flag:
		if n, err := human.ParseNumber(text); err == nil {
			return n.String(), nil
		}
	case *cli.DurationFlag:
		d, err := human.ParseDuration(text)
		return d.String(), err
	}
	if f.Names()[0] == "timezone" {
		_, err := human.ParseZone(text)
		return text, err
	}
	switch Placeholder(f) {
	case "FILE", "DIR", "DUMP":
		return human.ExpandHome(text)
	case "EXCHANGE", "PROFILE", "LEVEL", "FORMAT", "METHOD", "ROLE":
		if !strings.Contains(text, "://") { // a URL is no keyword
			return human.Keyword(text), nil
		}
	}
	return text, nil
}

// FlagText returns the value of a flag as a command line or the configuration file would have it.
func FlagText(c *cli.Context, name string) string {
	if list, ok := c.Value(name).(cli.StringSlice); ok {
		return strings.Join(list.Value(), ",")
	}
	return fmt.Sprint(c.Value(name))
}
