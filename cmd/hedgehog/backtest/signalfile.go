package backtest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"hedgehog/data/dump"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/strategy/portfolio"
)

// maxSignalFile is the maximum size of a file of past signals in bytes.
const maxSignalFile = 32 << 20

// readSignals reads a file of past signals for a basket. A symbol that the basket lacks is an error: live trading would
// refuse every signal that names it.
func readSignals(ctx context.Context, path string, opts dump.Options, quote string, state *portfolio.State) ([]portfolio.Signal, error) {
	content, err := human.ReadFile(path, maxSignalFile)
	if err != nil {
		return nil, err
	}
	names := api.Names{Quote: quote, Perpetuals: state.Perpetuals(), Exists: func(symbol string) bool { return state.Members[symbol] != nil }}
	sent, err := parseSignals(ctx, content, opts, names)
	if err != nil {
		return nil, err
	}
	all, long := make([]portfolio.Signal, len(sent)), state.Long()
	for i, s := range sent {
		all[i], err = s.Resolve(names, long)
		for _, symbol := range all[i].Symbols() {
			if !names.Exists(symbol) {
				err = cmp.Or(err, fmt.Errorf("%s is not among the basket's symbols: add it with --symbols", symbol))
			}
		}
		if err != nil {
			return nil, fmt.Errorf("the signal of %s: %w", formatISO(exchange.MicrosOf(s.Time)), err)
		}
		all[i].Source = "file"
	}
	return all, nil
}

// parseSignals parses JSON messages, in lines or an array, or a table with a row of weights for each signal. Times without a zone
// are read as those of candles, so that no signal trades before it was known.
func parseSignals(ctx context.Context, content []byte, opts dump.Options, names api.Names) (all []api.Signal, err error) {
	add := func(message []byte) error {
		s, err := parseSignal(message, cmp.Or(opts.Zone, time.UTC))
		all = append(all, s)
		return err
	}
	text, notText := human.DecodeText(content)
	switch {
	case bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")):
		err = eachLine(text, add)
	case messageArray.Match(text):
		err = eachElement(text, add)
	case notText != nil, len(bytes.TrimSpace(text)) > 0: // a table can also be packed, or Parquet
		all, err = parseSignalTable(ctx, content, opts, names)
	}
	if err == nil && len(all) == 0 {
		err = errors.New("the file has no signals: want a JSON message in each line, or CSV with the header time,BTC,ETH")
	}
	if err != nil {
		return nil, err
	}
	return all, nil
}

// eachLine calls read for each line that is not blank, and adds its number to an error.
func eachLine(text []byte, read func(message []byte) error) error {
	n := 0
	for line := range bytes.Lines(text) {
		if n++; len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		if err := read(line); err != nil {
			return fmt.Errorf("line %d: %w", n, err)
		}
	}
	return nil
}

// messageArray matches a JSON array that begins with a message. Other arrays are tables, such as [{"time": …, "BTC": 1}].
var messageArray = regexp.MustCompile(`(?im)^\s*\[\s*\{[^}]*"(weights?|symbol|ticker|(tv_)?instrument|strategy_info)"\s*:`)

// eachElement is eachLine for a JSON array.
func eachElement(text []byte, read func(message []byte) error) error {
	var messages []json.RawMessage
	if err := json.Unmarshal(text, &messages); err != nil {
		return fmt.Errorf("invalid JSON array: %w", cmp.Or(human.CheckText(string(text)), err))
	}
	for i, message := range messages {
		if err := read(message); err != nil {
			return fmt.Errorf("signal %d: %w", i+1, err)
		}
	}
	return nil
}

func parseSignal(message []byte, zone *time.Location) (api.Signal, error) {
	s, err := api.ReadSignalIn(message, zone)
	if err == nil && s.Time.IsZero() {
		err = api.ErrNoTime
	}
	return s, err
}

func parseSignalTable(ctx context.Context, content []byte, opts dump.Options, names api.Names) (all []api.Signal, err error) {
	rows, err := dump.ReadDated(ctx, content, "signals.csv", opts)
	if err != nil {
		return nil, err
	}
	removeRemarks(rows, names)
	for _, row := range rows {
		if row.Blank() && len(all) == 0 { // such as while a moving window fills; nothing is held yet
			continue
		}
		for _, name := range slices.Sorted(maps.Keys(row.Values)) {
			if err := human.CheckText(name, row.Values[name]); err != nil {
				return nil, fmt.Errorf("line %d: weight %.40q of %.40q: %w", row.Line, row.Values[name], name, err)
			}
		}
		weights, err := api.ReadWeights(row.Values)
		if len(row.Values) == 0 {
			err = errors.New("no weights: write 0 to sell everything, or leave the row out to change nothing")
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", row.Line, err)
		}
		all = append(all, api.Signal{Time: row.Time.Time().UTC(), Weights: weights})
	}
	return all, nil
}

// removeRemarks removes the columns that name no symbol of the basket, and have no number in any row. Stray bytes
// do not make a column a remark, which would sell its symbol.
func removeRemarks(rows []dump.DatedRow, names api.Names) {
	weighted := make(map[string]bool) // by the names of the columns
	for _, row := range rows {
		for name, text := range row.Values {
			if weighted[name] {
				continue
			}
			symbol, _ := names.Symbol(human.WithoutStrayBytes(name))
			_, err := human.ParseFraction(human.WithoutStrayBytes(text))
			weighted[name] = names.Exists(symbol) || err == nil
		}
	}
	for _, row := range rows {
		maps.DeleteFunc(row.Values, func(name, _ string) bool { return !weighted[name] })
	}
}
