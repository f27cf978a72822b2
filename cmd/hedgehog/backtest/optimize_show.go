package backtest

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/data/optimize"
	"hedgehog/exchange"
	"hedgehog/node/history/backtests/load"
	"hedgehog/storage"
	"hedgehog/storage/studies"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
)

func listCommand() *cli.Command {
	return &cli.Command{
		Name:        "list",
		Usage:       "list saved optimizations",
		Description: "The saved optimizations in the data directory, with their trial counts. Example:\n\n  hedgehog optimize list",
		Flags:       []cli.Flag{local.DataDirFlag(), command.TimezoneFlag(), command.JSONFlag()},
		Action: func(c *cli.Context) (err error) {
			if err := command.NoArguments(c); err != nil {
				return err
			}
			db, err := openStudies(c)
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, db.Close()) }()
			stored, err := db.Studies.All(c.Context)
			if err != nil {
				return err
			}
			studies := make([]studyEntry, len(stored))
			for i, s := range stored {
				studies[i] = studyEntry{s.Name, s.Symbol, s.Objective, s.Trials, s.Changed}
			}
			return command.Print(c, studies, func(w io.Writer) { writeStudies(w, studies, command.Zone(c)) })
		},
	}
}

// studyEntry is a study in the output of list.
type studyEntry struct {
	Name      string          `json:"name"`
	Symbol    string          `json:"symbol"`
	Objective string          `json:"objective"`
	Trials    int64           `json:"trials"`
	Changed   exchange.Micros `json:"changed"`
}

func writeStudies(w io.Writer, studies []studyEntry, zone *time.Location) {
	command.UseLayout(w, command.Layout{Minor: []string{"TRIALS", "OBJECTIVE"}, Names: true, Major: []string{"SYMBOL"}})
	command.Row(w, "NAME", "SYMBOL", "OBJECTIVE", "TRIALS", "LAST RUN")
	for _, s := range studies {
		command.Row(w, s.Name, s.Symbol, s.Objective, s.Trials, command.FormatTime(s.Changed, zone))
	}
}

func showCommand() *cli.Command {
	return &cli.Command{
		Name:      "show",
		Usage:     "show the results of a saved optimization",
		ArgsUsage: "NAME",
		Description: "It includes the trials of runs that were interrupted.\n\n" + objectiveHelp() + " Example:\n\n" +
			"  hedgehog optimize show XRPETH-1f2e3d4c --top 3",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "objective", Usage: objectiveUsage, DefaultText: "as in the last run"},
			&cli.IntFlag{Name: "top", Usage: "show the best `N` of each window", Value: 10},
			local.DataDirFlag(), allColumnsFlag(), csvFlag(), command.TimezoneFlag(), command.JSONFlag(),
		},
		Action: func(c *cli.Context) (err error) {
			name := c.Args().First()
			switch {
			case c.NArg() != 1:
				return command.UsageErrorf(c, "no optimization given: hedgehog optimize list lists them")
			case !validStudy(name):
				return wrongStudy(c, name)
			case c.Int("top") < 1:
				return command.UsageErrorf(c, "--top %d: want 1 or more", c.Int("top"))
			}
			db, err := openStudies(c)
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, db.Close()) }()
			o, err := readStudy(c, db, name)
			if err != nil {
				return err
			}
			return o.print(c, c.Int("top"))
		},
	}
}

// readStudy returns the stored trials of a study.
func readStudy(c *cli.Context, db *storage.DB, name string) (*outcome, error) {
	study, err := db.Studies.Get(c.Context, name)
	if errors.Is(err, studies.ErrUnknownStudy) {
		return nil, fmt.Errorf("%w: hedgehog optimize list lists them", err)
	}
	if err != nil {
		return nil, err
	}
	var definition optimize.Definition
	var base strategy.Settings
	if err := errors.Join(json.Unmarshal([]byte(study.Definition), &definition), json.Unmarshal([]byte(study.Base), &base)); err != nil {
		return nil, fmt.Errorf("optimization %s: %w", name, err)
	}
	objective := optimize.Objective(study.Objective)
	if c.IsSet("objective") {
		objective = optimize.Objective(c.String("objective"))
		if err := objective.Validate(); err != nil {
			return nil, command.UsageErrorf(c, "%v", err)
		}
	}
	trials, err := (&studyStore{db: db, name: name}).Trials(c.Context)
	if err != nil {
		return nil, err
	}
	report := optimize.NewReport(objective, base, definition.Windows, trials, trials)
	definition.Review(&report)
	report.Warnings = slices.Insert(report.Warnings, 0, definition.Warnings()...)
	return &outcome{
		Study: name, Symbol: study.Symbol, Trades: definition.AllTrades(), Kept: len(trials),
		Choices: definition.Choices, Wallet: definition.Wallet, hold: definition.Hold, Report: report, Source: "the last run",
		Own: definition.Own, OnSignal: definition.Signals != "",
		generated: hasGeneratedPrices(c, definition), candles: definition.CandleMinutes > 0,
	}, nil
}

// hasGeneratedPrices reports whether the database beside a study has generated prices for its period. A study does not
// store where its trades are from, and can be shown without that database.
func hasGeneratedPrices(c *cli.Context, d optimize.Definition) bool {
	db, err := local.OpenDatabaseToRead(c)
	if err != nil {
		return false
	}
	defer func() { _ = db.Close() }()
	for _, w := range d.Windows {
		s, err := load.Open(c.Context, db, load.Request{
			Options: load.Options{From: w.From, To: w.To, Candles: d.CandleMinutes > 0},
			Symbols: []string{d.Rules.Name}, Strategies: []load.Strategy{{Name: builtin.Default}}, GuessRules: true,
		})
		if err == nil && s.Generated && s.Parts[0].Source.Missing == nil {
			return true
		}
	}
	return false
}
