package dump

import (
	"fmt"
	"time"

	"hedgehog/exchange/human"
)

// Flags are Options as users write them. Errors of this package name them as flags of a command. Empty ones are not set.
type Flags struct{ Symbol, Interval, Columns, Dates, Decimal string }

// Options returns the options for the flags and a zone, or an error that names the first invalid flag.
func (f Flags) Options(zone *time.Location) (opts Options, err error) {
	opts.Zone = zone
	if text := f.Symbol; text != "" {
		if opts.Symbol, err = human.ParseSymbol(text); err != nil {
			return opts, fmt.Errorf("--symbol %.50q: %w", text, err)
		}
	}
	if text := f.Interval; text != "" {
		if opts.Minutes, err = ParseTimeframe(text); err != nil {
			return opts, fmt.Errorf("--interval %.50q: %w", text, err)
		}
	}
	if text := f.Columns; text != "" {
		if opts.Columns, err = ParseColumns(text); err != nil {
			return opts, fmt.Errorf("--columns: %w", err)
		}
	}
	switch opts.Dates = DateOrder(f.Dates); opts.Dates {
	case "", DayFirst, MonthFirst:
	default:
		return opts, fmt.Errorf("--dates %.50q: want %s or %s", opts.Dates, DayFirst, MonthFirst)
	}
	switch text := f.Decimal; text {
	case "":
	case "point", ".":
		opts.Decimal = '.'
	case "comma", ",":
		opts.Decimal = ','
	default:
		return opts, fmt.Errorf("--decimal %.50q: want point or comma", text)
	}
	return opts, nil
}
