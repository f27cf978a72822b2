package backtest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/cmd/hedgehog/settings"
	"hedgehog/data/backtest"
	"hedgehog/data/dump"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/node/history/backtests/load"
	"hedgehog/strategy/builtin/dca"
	"hedgehog/strategy/gate"
	"hedgehog/strategy/portfolio"
)

func maxDelayFlag() cli.Flag {
	return &cli.StringFlag{Name: "max-delay", DefaultText: portfolio.DefaultMaxDelay.String(),
		Usage: "with --signals and a strategy, let an entry wait at most `TIME` for the strategy to buy; 0 for no limit"}
}

// addDeals adds the signals of --signals to the request of a basket with a strategy.
func addDeals(c *cli.Context, r *load.Request) (err error) {
	switch {
	case c.IsSet("signals") && r.Basket != nil:
		return command.UsageErrorf(c, "--signals needs given symbols, such as --symbols BTC,ETH")
	case c.IsSet("signals"):
	case c.IsSet("max-delay"):
		return command.UsageErrorf(c, "--max-delay needs --signals and --strategy")
	default:
		return nil
	}
	maxDelay := portfolio.DefaultMaxDelay
	if c.IsSet("max-delay") {
		if maxDelay, err = settings.ParseDuration(c.String("max-delay")); err != nil {
			return command.UsageErrorf(c, "--max-delay %v", err)
		}
	}
	name := r.Strategies[0].Name
	if slices.ContainsFunc(r.Symbols, exchange.IsPerpetual) && dca.Find(name) == nil {
		return command.UsageErrorf(c, "in perpetuals, only dca and dca-short wait for signals: choose one of them with --strategy")
	}
	opts, err := local.TableOptions(c)
	if err != nil {
		return err
	}
	path := c.String("signals")
	file := newDealFile(name, r.Symbols, cmp.Or(opts.Zone, time.UTC))
	content, err := human.ReadFile(path, maxSignalFile)
	if err == nil {
		err = file.parse(c.Context, content, opts)
	}
	if err != nil {
		return fmt.Errorf("--signals %s: %w", path, err)
	}
	r.Signals = backtest.NewSignals(file.signals, maxDelay)
	return nil
}

// dealFile collects the signals of a file for a basket that waits for them.
type dealFile struct {
	reader  *api.DealReader
	basket  gate.Basket
	signals []backtest.PastSignal
	valid   map[*portfolio.Signal]bool
	seen    map[signalID]*portfolio.Signal
}

// signalID tells duplicates: by the sender's id, or else by the time and the id of what they ask for.
type signalID struct {
	id   string
	time exchange.Micros
}

func newDealFile(strategyName string, symbols []string, zone *time.Location) *dealFile {
	_, quote, _ := exchange.SplitSymbol(symbols[0])
	names := api.Names{Quote: quote, Exists: func(symbol string) bool { return slices.Contains(symbols, symbol) }}
	if slices.ContainsFunc(symbols, exchange.IsPerpetual) {
		names.Perpetuals = symbols
	}
	f := &dealFile{reader: api.NewDealReader(names, zone), basket: gate.NewBasket(strategyName, 1), valid: make(map[*portfolio.Signal]bool)}
	f.basket.Members = symbols
	return f
}

// parse parses JSON messages, in lines or an array, or a table whose columns are the fields of a message.
func (f *dealFile) parse(ctx context.Context, content []byte, opts dump.Options) (err error) {
	text, notText := human.DecodeText(content)
	lines := bytes.Count(text, []byte("}\n")) // a hint
	f.signals, f.seen = make([]backtest.PastSignal, 0, lines), make(map[signalID]*portfolio.Signal, lines)
	switch {
	case bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")):
		err = eachLine(text, f.add)
	case messageArray.Match(text):
		err = eachElement(text, f.add)
	case notText != nil, len(bytes.TrimSpace(text)) > 0: // a table can also be packed, or Parquet
		err = f.parseTable(ctx, content, opts)
	}
	if err == nil && len(f.signals) == 0 {
		return errors.New("the file has no signals: " + wantDeals)
	}
	if isNewestFirst(f.signals) { // signals with the same time must keep their order in time
		slices.Reverse(f.signals)
	}
	return err
}

// isNewestFirst reports whether the times of some symbol fall, and those of none rise.
func isNewestFirst(signals []backtest.PastSignal) (falls bool) {
	latest := make(map[string]exchange.Micros)
	for _, s := range signals {
		symbol := cmp.Or(s.Signal.Symbols()...)
		if before, known := latest[symbol]; known && s.Received > before {
			return false
		}
		falls = falls || s.Received < latest[symbol]
		latest[symbol] = s.Received
	}
	return falls
}

const wantDeals = "want a JSON message in each line, or CSV with the header time,symbol,action"

// asField turns the title of a column, such as "min profit", into the name of a field.
var asField = strings.NewReplacer(" ", "_", "-", "_")

func (f *dealFile) parseTable(ctx context.Context, content []byte, opts dump.Options) error {
	rows, err := dump.ReadDated(ctx, content, "signals.csv", opts)
	if err != nil {
		return fmt.Errorf("%w; %s", err, wantDeals)
	}
	for _, row := range rows {
		fields := map[string]string{"time": row.Time.Time().UTC().Format(time.RFC3339Nano)}
		for name, value := range row.Values {
			if err := human.CheckText(name, value); err != nil {
				return fmt.Errorf("line %d: %.40q of %.40q: %w", row.Line, value, name, err)
			}
			fields[asField.Replace(strings.ToLower(name))] = value
		}
		message := []byte(fields["description"]) // the log of TradingView's alerts has their messages
		switch _, isLog := fields["alert_id"]; {
		case bytes.HasPrefix(message, []byte("{")):
		case isLog: // an alert for its owner, such as that a price has crossed a line
			continue
		case fields["symbol"]+fields["ticker"] == "":
			return fmt.Errorf("line %d has no symbol: %s", row.Line, wantDeals)
		default:
			message, _ = json.Marshal(fields) // strings cannot fail
		}
		if err := f.add(message); err != nil {
			return fmt.Errorf("line %d: %w", row.Line, err)
		}
	}
	return nil
}

// add adds a message, unless it is a duplicate.
func (f *dealFile) add(message []byte) error {
	past, err := f.reader.Read(message)
	if err == nil && !f.valid[past.Signal] {
		err = f.check(past.Signal)
	}
	if err != nil {
		return err
	}
	id := signalID{id: past.RequestID}
	if past.RequestID == "" {
		id = signalID{past.Signal.ID, past.Time}
	}
	switch first := f.seen[id]; {
	case first == nil:
		f.seen[id] = past.Signal
		f.signals = append(f.signals, backtest.PastSignal{Received: past.Time, Signal: past.Signal})
	case !first.SameTarget(past.Signal):
		return fmt.Errorf("an earlier signal with the request_id %s asks for something else: give each its own", past.RequestID)
	}
	return nil
}

// check returns why a running basket would refuse a signal.
func (f *dealFile) check(s *portfolio.Signal) error {
	for _, symbol := range s.Symbols() {
		if !slices.Contains(f.basket.Members, symbol) {
			return fmt.Errorf("%s is not among the basket's symbols: add it to them, or leave out its signals", symbol)
		}
	}
	if r := new(gate.State).Receive(*s, gate.Arrival{Time: 1}, f.basket); r.Fate == portfolio.Refused {
		return errors.New(r.Reason)
	}
	f.valid[s] = true
	return nil
}
