package data

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/data/dump"
	"hedgehog/data/history"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/node/history/imports"
	"hedgehog/storage"
	"hedgehog/strategy"
)

func downloadCommand() *cli.Command {
	return &cli.Command{
		Name:      "download",
		Usage:     "download the market data of symbols",
		ArgsUsage: "[SYMBOL…]",
		Description: "A backtest downloads the candles that it needs by itself. Use this command for trades, or to work offline.\n\n" +
			"It downloads the exchange's public dumps, verifies their checksums and imports them. Recent\n" +
			"trades that are not in the archive yet come from the exchange's API. No API key is needed.\n" +
			"A perpetual such as BTCUSDT.P comes from Binance's futures archive, with its funding rates.\n" +
			"The data directory of a node at Binance's futures gets aggregate trades instead of single ones.\n\n" +
			"Candles are stored as 1m, 5m, 15m, 1h, 4h or 1d. For 3m, 30m, 2h, 3h, 6h, 8h, 12h and 1w, it\n" +
			"downloads the shorter candles from which they are built.\n\n" +
			"If the command is interrupted, run it again to continue. If the archive lacks dumps, they are\n" +
			"listed at the end and the exit code is 1.\n\n" +
			"With --node or HEDGEHOG_NODE, a running node downloads from its own exchange, also from a simulated one.\n" +
			"So does a node that runs on the data directory.\n\n" +
			"--quote downloads the candles of all symbols of a quote asset, delisted ones too, for the\n" +
			"backtest of a basket. It takes whole months, and daily candles from 30 days earlier. Examples:\n\n" +
			"  hedgehog data download XRPUSDT --from 2026-01-01 --to 2026-03-15\n" +
			"  hedgehog data download XRPUSDT SOLUSDT --timeframe 15m --from 2025-01-01\n" +
			"  hedgehog data download --quote USDT --timeframe 1d --from 2025-01-01\n" +
			"  hedgehog data download XRP-USDT --exchange okx --from 2026-01-01",
		Flags: append(command.PeriodFlags(),
			&cli.StringFlag{Name: "kind", Usage: "download `KIND` trades, aggTrades or klines", Value: dump.Trades.String()},
			&cli.StringFlag{Name: "timeframe", Usage: "download the candles for the `TIMEFRAME`, such as 15m or 1h"},
			&cli.IntFlag{Name: "minutes", Usage: "the timeframe in `MINUTES`: 1, 5, 15, 60, 240 or 1440", Value: 1},
			&cli.StringFlag{Name: "quote", Usage: "instead of given symbols, download the klines of all with the quote `ASSET`"},
			BaseURLFlag(), exchangeFlag(), restURLFlag(), local.DownloadDataDirFlag(), nodeFlag(), command.TokenFlag(),
			&cli.StringFlag{Name: "keep-files", Usage: "keep the dumps in `DIR`", DefaultText: "delete them after the import"},
			command.TimezoneFlag(), command.JSONFlag()),
		Action: runDownload,
	}
}

const baseURLVariable = "HEDGEHOG_BASE_URL"

// BaseURLFlag returns the flag for the address of the archive.
func BaseURLFlag() cli.Flag {
	return &cli.StringFlag{Name: "base-url", Usage: "download from the archive or mirror at `URL`, which has data/spot/…",
		Value: history.Archive, EnvVars: []string{baseURLVariable}}
}

func runDownload(c *cli.Context) (err error) {
	configs, err := downloadConfigs(c)
	if err != nil {
		return err
	}
	node, err := downloadingNode(c)
	if err != nil {
		return err
	}
	if node != nil {
		return downloadAllAtNode(c, node, configs)
	}
	rest, err := restClient(c)
	if err != nil {
		return err
	}
	defer rest.Close()
	target, err := openTarget(c)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, target.close(c)) }()
	if c.IsSet("quote") {
		return downloadQuote(c, configs[0], rest, target.sink)
	}
	return downloadEach(c, configs, func(config history.DownloadConfig) (*downloadResult, error) {
		if target.store.AggregateTrades && exchange.IsPerpetual(config.Symbol) && config.Kind == dump.Trades {
			config.Kind = dump.AggTrades
		}
		downloader, err := history.NewDownloader(config, target.sink, rest, target.store)
		if err != nil {
			return nil, err
		}
		return download(c, downloader, config)
	})
}

// downloadResult is the output for the download of a symbol.
type downloadResult struct {
	document any
	line     string
}

// downloadEach downloads one symbol after the other, and prints the results: in JSON, a list if there are several symbols. It
// continues after an error that comes with a result.
func downloadEach(c *cli.Context, configs []history.DownloadConfig, download func(history.DownloadConfig) (*downloadResult, error)) error {
	var documents []any
	var lines []string
	var errs []error
	for _, config := range configs {
		result, err := download(config)
		errs = append(errs, err)
		if result == nil {
			break
		}
		documents, lines = append(documents, result.document), append(lines, result.line)
	}
	if len(documents) == 0 {
		return errors.Join(errs...)
	}
	var document any = documents
	if len(configs) == 1 {
		document = documents[0]
	}
	err := command.Print(c, document, func(w io.Writer) { _, _ = fmt.Fprintln(w, strings.Join(lines, "\n")) })
	return errors.Join(append(errs, err)...)
}

// target is the database of the data directory, opened for downloads from an archive.
type target struct {
	db    *storage.DB
	store imports.Store
	sink  *history.StoreSink
}

func openTarget(c *cli.Context) (*target, error) {
	db, err := openOrAdviseNode(c)
	if err != nil {
		return nil, err
	}
	store, err := storeWithReserve(c, db)
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return &target{db: db, store: store, sink: &history.StoreSink{ImportStore: store, HoleFinder: store}}, nil
}

// close prints the notes of the downloads, and closes the database.
func (t *target) close(c *cli.Context) error {
	printNotes(c, slices.Concat(t.store.Replacer.Notes(), t.sink.Notes))
	return t.db.Close()
}

// downloadDir returns the folder for dumps that are not kept.
func downloadDir(c *cli.Context) string { return filepath.Join(c.String("data-dir"), "downloads") }

// downloadConfigs returns the configuration of each symbol.
func downloadConfigs(c *cli.Context) (configs []history.DownloadConfig, _ error) {
	symbols, err := symbolsOrQuote(c)
	if err != nil {
		return nil, err
	}
	config, err := downloadConfig(c)
	if err != nil {
		return nil, err
	}
	for _, symbol := range symbols {
		config.Symbol = symbol
		if config.Archive == exchange.OKXArchive && config.Kind != dump.Trades && !exchange.IsPerpetual(symbol) {
			return nil, command.UsageErrorf(c, "only trades can be downloaded from OKX: leave out --kind and --timeframe")
		}
		if err := config.Validate(); err != nil {
			return nil, command.UsageErrorf(c, "%v", err)
		}
		configs = append(configs, config)
	}
	return configs, nil
}

// downloadConfig returns the configuration from the flags, without a symbol.
func downloadConfig(c *cli.Context) (history.DownloadConfig, error) {
	config := history.DefaultDownload()
	var err error
	if config.From, config.To, err = command.Period(c); err != nil {
		return config, err
	}
	if config.From == 0 {
		return config, command.UsageErrorf(c, "no start given: use --from, such as --from 2026-01-01")
	}
	kinds := []dump.Kind{dump.Trades, dump.AggTrades, dump.Klines}
	kind := slices.IndexFunc(kinds, func(k dump.Kind) bool { return k.String() == downloadKind(c) })
	if kind < 0 {
		return config, command.UsageErrorf(c, "--kind %q: want trades, aggTrades or klines", c.String("kind"))
	}
	config.Kind = kinds[kind]
	now := exchange.MicrosOf(config.Now())
	if config.From >= now {
		return config, command.UsageErrorf(c, "--from %s: want a time in the past", c.String("from"))
	}
	if config.To == 0 {
		config.To = now
	}
	if c.IsSet("timeframe") && config.Kind != dump.Klines {
		return config, command.UsageErrorf(c, "--timeframe downloads candles: leave out --kind %s", config.Kind)
	}
	if config.Minutes, err = downloadMinutes(c); err != nil {
		return config, err
	}
	if config.Kind == dump.Klines && !slices.Contains(exchange.CandleMinutes[:], config.Minutes) {
		return config, command.UsageErrorf(c, "--minutes %d: want 1, 5, 15, 60, 240 or 1440", config.Minutes)
	}
	config.BaseURL, config.UserAgent = c.String("base-url"), userAgent(c)
	if c.String("exchange") == okx {
		config.Archive = exchange.OKXArchive
	}
	if !c.IsSet("base-url") {
		config.BaseURL = history.ArchiveURL(config.Archive)
	}
	config.Dir, config.Keep = c.String("keep-files"), c.IsSet("keep-files")
	if !config.Keep {
		config.Dir = downloadDir(c)
	}
	return config, nil
}

// downloadMinutes is command.Minutes, but also accepts the timeframes that are built from shorter candles, and returns those.
func downloadMinutes(c *cli.Context) (int, error) {
	if !c.IsSet("timeframe") || c.IsSet("minutes") {
		return command.Minutes(c)
	}
	minutes, err := dump.ParseTimeframe(c.String("timeframe"))
	if err != nil {
		return 0, command.UsageErrorf(c, "--timeframe %.50q: %v", c.String("timeframe"), err)
	}
	base := exchange.BaseMinutes(minutes)
	if base != minutes {
		_, _ = fmt.Fprintf(c.App.ErrWriter, "note: downloading %s candles, from which %s candles are built\n",
			strategy.TimeframeName(base), strategy.TimeframeName(minutes))
	}
	return base, nil
}

// downloadKind returns the value of --kind, whose default is klines with --timeframe.
func downloadKind(c *cli.Context) string {
	if c.IsSet("timeframe") && !c.IsSet("kind") {
		return dump.Klines.String()
	}
	return c.String("kind")
}

// symbolsOrQuote returns the symbols to download, or the asset of --quote, which stands for its symbols until they are known.
func symbolsOrQuote(c *cli.Context) ([]string, error) {
	switch quote := strings.ToUpper(c.String("quote")); {
	case !c.IsSet("quote"):
		return symbolsAtExchange(c)
	case c.NArg() > 0:
		return nil, command.UsageErrorf(c, "want a symbol or --quote, not both")
	case !exchange.ValidSymbolName(quote):
		return nil, command.UsageErrorf(c, "--quote %.50q: want an asset such as USDT", c.String("quote"))
	case downloadKind(c) != dump.Klines.String() || c.String("exchange") != binance:
		return nil, command.UsageErrorf(c, "--quote downloads only Binance candles: use --timeframe 1d")
	default:
		return []string{quote}, nil
	}
}

func download(c *cli.Context, downloader *history.Downloader, config history.DownloadConfig) (*downloadResult, error) {
	began := time.Now()
	stop := command.ShowProgress(c, func() string { return downloadLine(config, downloader.Progress(), began) })
	defer stop()
	err := downloader.Run(c.Context)
	stop()
	printNotes(c, downloader.Notes())
	done := downloader.Progress()
	var incomplete *history.IncompleteError
	if err != nil && !errors.As(err, &incomplete) {
		if c.Context.Err() != nil {
			fmt.Fprintf(c.App.ErrWriter, "%s; run the command again to continue\n", downloadLine(config, done, began))
		}
		return nil, err
	}
	document := struct {
		Symbol   string   `json:"symbol"`
		Kind     string   `json:"kind"`
		Files    int      `json:"files"`    // downloaded dumps
		Bytes    int64    `json:"bytes"`    // their size
		Trades   int64    `json:"trades"`   // from the exchange's API
		Absent   []string `json:"absent"`   // dumps that the archive lacks
		Damaged  []string `json:"damaged"`  // dumps with a wrong checksum
		Rejected int      `json:"rejected"` // dumps that could not be imported completely
		Left     int64    `json:"left"`     // trades that the exchange lacks
	}{Symbol: config.Symbol, Kind: config.Kind.String(), Files: done.Fetched, Bytes: done.Bytes, Trades: done.Recent.Stored, Left: done.Recent.Unavailable,
		Absent: []string{}, Damaged: []string{}}
	if incomplete != nil {
		document.Absent = append(document.Absent, incomplete.Absent...)
		document.Damaged = append(document.Damaged, incomplete.Damaged...)
		document.Rejected = len(incomplete.Rejected)
	}
	line := fmt.Sprintf("%s: %s of %s downloaded (%s)",
		config.Symbol, human.Count(done.Fetched, "dump"), downloaded(config), megabytes(done.Bytes))
	if done.Recent.Stored > 0 {
		line += fmt.Sprintf(", and %s from the exchange's API", human.Count(done.Recent.Stored, "trade"))
	}
	return &downloadResult{document, line}, err
}

// downloaded names the rows that a download stores.
func downloaded(config history.DownloadConfig) string {
	rows := config.Kind.String()
	if config.Kind == dump.Klines {
		rows = "candles"
	}
	if exchange.IsPerpetual(config.Symbol) {
		rows += " and funding rates"
	}
	return rows
}

// downloadLine returns the progress of a download.
func downloadLine(config history.DownloadConfig, p history.DownloadProgress, began time.Time) string {
	if p.Done == p.Files {
		return fillLine(config.Symbol, p.Recent, began)
	}
	line := fmt.Sprintf("%s: %d of %s, %s downloaded%s", config.Symbol, p.Done, human.Count(p.Files, "dump"), megabytes(p.Bytes), command.TimeLeft(began, p.Share))
	if p.Waiting != "" {
		line += ", " + p.Waiting
	}
	if p.Importing != "" {
		line += ", importing " + p.Importing
	}
	return line
}

// megabytes formats a number of bytes.
func megabytes(n int64) string { return fmt.Sprintf("%.1f MB", float64(n)/1e6) }
