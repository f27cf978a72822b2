package strategy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/freqtrade"
	"hedgehog/strategy/freqtrade/config"
	"hedgehog/strategy/script"
	"hedgehog/strategy/script/foreign"
	"hedgehog/strategy/script/output"
)

func convertCommand() *cli.Command {
	return &cli.Command{
		Name: "convert", Usage: "translate a freqtrade strategy into a script", ArgsUsage: "FILE [CONFIG…]",
		Description: "It reads the Python file without running it, and writes a script for you to read and backtest. It needs\n" +
			"no node, and neither adds nor starts the strategy.\n\n" +
			"Whatever it cannot translate is listed with its line and what to do. If any of that affects orders, the\n" +
			"exit code is 1, and the script is a draft that does not load until you remove its line with fail(…).\n\n" +
			"After the strategy, name your bot's config.json to get the commands for its pairs and stakes. Hyperopt's\n" +
			"parameter file, such as MyStrategy.json, is read if it is beside the strategy, unless you name another. As in\n" +
			"freqtrade, it overrides the strategy, and the configuration overrides both. The configuration's keys and\n" +
			"tokens are never printed or stored. Examples:\n\n" +
			"  hedgehog strategy convert MyStrategy.py\n" +
			"  hedgehog strategy convert user_data/strategies/MyStrategy.py user_data/config.json -o mine.star",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "write the script to `FILE`",
				DefaultText: "the class's name in lower case, with .star"},
			&cli.BoolFlag{Name: "force", Usage: "overwrite the script if it exists", DisableDefaultText: true},
			&cli.StringFlag{Name: "class", Usage: "convert the class `NAME`, if the file has several strategies"},
			command.JSONFlag(),
		},
		Action: convert,
	}
}

// conversion is the output of convert.
type conversion struct {
	Class       string   `json:"class"`
	Read        []string `json:"read"` // the strategy's file, those that it imports, and those with settings
	File        string   `json:"file"`
	Whole       bool     `json:"whole"`
	Missing     []remark `json:"missing"` // what affects orders, and is not translated
	Differences []remark `json:"differences"`
	Commands    []string `json:"commands"`
}

type remark struct {
	Line    int    `json:"line"` // in the strategy's file, or 0
	Message string `json:"message"`
}

func convert(c *cli.Context) error {
	path := c.Args().First()
	if path == "" || strings.EqualFold(filepath.Ext(path), ".json") {
		return command.UsageErrorf(c, "give the strategy's Python file first")
	}
	bot, err := loadConfig(path, c.Args().Tail())
	if err != nil {
		return err
	}
	r, err := translate(path, c.String("class"), bot)
	if err != nil {
		return err
	}
	file := cmp.Or(c.String("output"), strings.ToLower(r.Class)+".star")
	s := strategy.Script{Source: r.Script}
	if s.Name, err = outputName(file, path); err != nil {
		return command.UsageErrorf(c, "%v: name the script with -o, such as -o mine.star", err)
	}
	if c.Bool("force") {
		err = os.WriteFile(file, []byte(s.Source), 0o666)
	} else {
		err = writeNew(file, s.Source, "choose another name with -o, or overwrite it with --force")
	}
	if err != nil {
		return err
	}
	if r.Whole() {
		if err := load(c.Context, s); err != nil {
			r.Findings = append(r.Findings, freqtrade.Finding{Text: "The script does not load: " + err.Error(), Blocks: true})
		}
	}
	b := bot.Basket(r.MaxOpenTrades)
	findings := slices.Concat(r.Findings, b.Findings)
	read := []string{path}
	for _, name := range r.Imports {
		read = append(read, filepath.Join(filepath.Dir(path), name))
	}
	out := conversion{
		Class: r.Class, Read: append(read, bot.Files...), File: file, Whole: r.Whole(),
		Missing: remarks(findings, true), Differences: remarks(findings, false), Commands: nextCommands(file, s.Name, r, b),
	}
	if err := command.Print(c, out, out.write); err != nil || out.Whole {
		return err
	}
	return fmt.Errorf("%s is only a draft: it lacks parts of %s that affect orders", file, r.Class)
}

// loadConfig reads some files and, unless one is a parameter file, the one that freqtrade would find beside the strategy.
func loadConfig(strategyPath string, paths []string) (*config.Config, error) {
	bot, err := config.Load(paths...)
	if err != nil || bot.ParameterFile != "" {
		return bot, err
	}
	beside := strings.TrimSuffix(strategyPath, filepath.Ext(strategyPath)) + ".json"
	switch found, err := config.Load(beside); {
	case errors.Is(err, fs.ErrNotExist), err == nil && found.ParameterFile == "":
		return bot, nil
	case err != nil:
		return nil, err
	default:
		return config.Load(append(paths, beside)...)
	}
}

// translate converts a class in a file, or the file's only strategy if class is empty.
func translate(path, class string, bot *config.Config) (*freqtrade.Result, error) {
	text, err := human.ReadText(path, freqtrade.MaxSource)
	if err != nil {
		return nil, err
	}
	options := bot.Options()
	options.Class, options.File = class, filepath.Base(path)
	var moduleErr error
	options.Folder = func(name string) []byte {
		module, err := human.ReadText(filepath.Join(filepath.Dir(path), name), freqtrade.MaxSource)
		if errors.Is(err, human.ErrNotText) { // others are normal, since most imports are not the user's files
			moduleErr = err
		}
		return module
	}
	r, err := freqtrade.Convert(text, options)
	switch {
	case moduleErr != nil:
		return nil, moduleErr
	case errors.Is(err, human.ErrNotUTF8):
		return nil, fmt.Errorf("%s: %w", path, err)
	case err != nil && !freqtrade.Recognize(text) && !errors.Is(err, freqtrade.ErrMissingParent): // err could quote a file with secrets
		return nil, cmp.Or(foreign.Check(path, string(text)), fmt.Errorf("%s is not a freqtrade strategy", path))
	case errors.Is(err, freqtrade.ErrSeveralClasses):
		return nil, fmt.Errorf("%s: %w with --class", path, err)
	case err != nil:
		return nil, fmt.Errorf("%s: %w", path, err)
	case bot.ParameterFile != "" && bot.Class != r.Class:
		return nil, fmt.Errorf("%s has the parameters of %.60q, not of %s: move it away, or choose that class with --class",
			bot.ParameterFile, bot.Class, r.Class)
	}
	return r, nil
}

// outputName returns the name of the strategy in a file, or an error if other commands would refuse the file, or it is the input.
func outputName(file, input string) (string, error) {
	name, isScript := command.ScriptName(file)
	if !isScript {
		return "", fmt.Errorf("%s does not end with .star", file)
	}
	existing, _ := os.Stat(file)
	if original, err := os.Stat(input); err == nil && os.SameFile(existing, original) {
		return "", fmt.Errorf("%s is the original", file)
	}
	if _, err := builtin.Find(name); err == nil {
		return "", fmt.Errorf("%s is the name of a built-in strategy", name)
	}
	return name, (&strategy.Script{Name: name}).Validate()
}

// load returns the error with which a node would refuse a script.
func load(ctx context.Context, s strategy.Script) error {
	if err := s.Validate(); err != nil {
		return err
	}
	h, err := script.Open(ctx, s, nil)
	if err == nil {
		h.Close()
	}
	return err
}

func remarks(findings []freqtrade.Finding, blocking bool) []remark {
	all := []remark{}
	for _, f := range findings {
		if f.Blocks == blocking {
			all = append(all, remark{f.Line, foreign.Message(f)})
		}
	}
	return all
}

// nextCommands returns the commands that check and backtest a script, and those that trade it if the bot's pairs and stake are known.
func nextCommands(file, name string, r *freqtrade.Result, b config.Basket) []string {
	file = foreign.ShellWord(file)
	flags := slices.Concat(b.Flags, r.Flags)
	check := "hedgehog strategy check " + file
	backtest := fmt.Sprintf("--strategy %s %s --candles", file, strings.Join(slices.Concat(flags, b.Backtest), " "))
	if b.Flags == nil {
		symbol := "ETHUSDT"
		if r.Perpetual {
			symbol += exchange.PerpetualSuffix
		}
		return []string{check, "hedgehog backtest " + symbol + " " + backtest}
	}
	return []string{check, "hedgehog backtest " + backtest, "hedgehog strategy add " + file,
		fmt.Sprintf("hedgehog basket start %s --strategy %[1]s %s", name, strings.Join(flags, " "))}
}

func (c conversion) write(w io.Writer) {
	fmt.Fprintf(w, "%s written from %s\n", c.File, strings.Join(c.Read, ", "))
	writeRemarks(w, "Not translated:", c.Missing)
	writeRemarks(w, "Different from freqtrade:", c.Differences)
	next := "Read the script"
	if !c.Whole {
		next = "Complete the script"
	}
	fmt.Fprintf(w, "\n%s, and get candles with hedgehog data import or data download. Then:\n  %s\n", next, strings.Join(c.Commands, "\n  "))
}

func writeRemarks(w io.Writer, heading string, all []remark) {
	if len(all) > 0 {
		fmt.Fprintf(w, "\n%s\n", heading)
	}
	for _, r := range all {
		fmt.Fprintf(w, "  %s\n", output.Finding{Line: r.Line, Message: r.Message})
	}
}
