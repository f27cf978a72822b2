package strategy

import (
	"fmt"
	"io"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/data/backtest"
	"hedgehog/data/backtest/check"
	"hedgehog/exchange/human"
	"hedgehog/strategy/script"
	"hedgehog/strategy/script/output"
)

func checkCommand() *cli.Command {
	return &cli.Command{
		Name: "check", Usage: "check a strategy script for errors", ArgsUsage: "FILE",
		Description: "It names the position of each error and says how to fix it. If there is none, it runs the strategy on\n" +
			"500 candles that rise and fall, and shows the first 20 different lines that the strategy prints. It warns about\n" +
			"names that have no effect, and about decisions that depend on the date or on the length of the warm-up, which make\n" +
			"a backtest look too good. The prices are made up: to learn what the strategy earns, use hedgehog backtest.\n" +
			"Example:\n\n" +
			"  hedgehog strategy check cross.star",
		Flags: []cli.Flag{command.JSONFlag()},
		Action: func(c *cli.Context) error {
			s, path, err := readArgument(c)
			if err != nil {
				return err
			}
			r, err := check.Run(c.Context, s, script.Open)
			writeLog(c.App.ErrWriter, r.Log)
			if err != nil {
				return err
			}
			result, warnings := r.Result, []string{}
			for _, warning := range r.Warnings {
				warnings = append(warnings, warning.Message)
			}
			return command.Print(c, checkResult{result, warnings}, func(w io.Writer) {
				fmt.Fprintf(w, "%s has no errors. On %s of made-up prices it placed %s", path, human.Count(check.Candles, "candle"), human.Count(result.Orders, "order"))
				if result.Refused > 0 {
					fmt.Fprintf(w, ", and %d were refused: %s", result.Refused, result.LastRefusal)
				}
				fmt.Fprintf(w, ".\n")
				writeWarnings(w, r.Warnings)
				writeParams(w, r.Script.Params)
			})
		},
	}
}

// checkResult is the output of check.
type checkResult struct {
	backtest.Result
	Warnings []string `json:"warnings"`
}

func writeWarnings(w io.Writer, warnings []output.Finding) {
	for _, warning := range warnings {
		fmt.Fprintln(w, "warning:", warning)
	}
}

// writeLog writes what the strategy has printed.
func writeLog(w io.Writer, log *output.Log) {
	for _, line := range log.Lines {
		fmt.Fprintln(w, line)
	}
	if log.Omitted > 0 {
		fmt.Fprintf(w, "(%d more printed lines, or repeated ones, are left out)\n", log.Omitted)
	}
}
