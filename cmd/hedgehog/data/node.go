package data

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/data/dump"
	"hedgehog/data/history"
	"hedgehog/data/imported"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/exchange/registry"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/history/imports"
	"hedgehog/storage"
	"hedgehog/storage/sqlite"
)

// nodeFlag returns the flag with which a running node stores the history.
func nodeFlag() cli.Flag { return local.NodeFlag("let the running node at `URL` store the history") }

// sourceNodeFlag is nodeFlag for commands that read.
func sourceNodeFlag() cli.Flag { return local.NodeFlag("ask the running node at `URL`") }

// openOrAdviseNode opens the database for writing. If it is in use, the error names the flag for a running node.
func openOrAdviseNode(c *cli.Context) (*storage.DB, error) {
	db, err := local.OpenOrCreateDatabase(c)
	if errors.Is(err, sqlite.ErrLocked) {
		err = fmt.Errorf("%w; a running node stores history itself: add its address, such as --node %s", err, api.DefaultNode)
	}
	return db, err
}

// storeWithReserve returns a store that leaves the same reserve on the disk as a node, and refuses the same trades.
func storeWithReserve(c *cli.Context, db *storage.DB) (imports.Store, error) {
	state, err := db.Replicated.RiskState(c.Context)
	x, _ := registry.Find(state.Account.Exchange) // a directory that no node has used has none
	machine := node.Environment{DiskSpace: node.DiskSpace}
	room := func() int64 { return machine.RoomForImports(c.String("data-dir")) }
	aggregate := x.Traits().TradeIDs == exchange.AggregateTrades
	return imports.Store{DB: db.Market, Room: room, AggregateTrades: aggregate, Replacer: imports.NewReplacer(db)}, err
}

// printNotes prints remarks to the standard error.
func printNotes(c *cli.Context, notes []string) {
	for _, note := range notes {
		_, _ = fmt.Fprintln(c.App.ErrWriter, "note:", note)
	}
}

// downloadingNode returns the command's node, or the one that runs on its data directory, or nil.
func downloadingNode(c *cli.Context) (*api.Client, error) {
	if local.UsesNode(c) {
		return command.Client(c)
	}
	running, _ := local.RunningNode(c, c.String("data-dir")) // if one runs but does not answer, the database is locked
	return running, nil
}

// downloadAllAtNode lets the node download one symbol after the other. Ctrl-C cancels the download.
func downloadAllAtNode(c *cli.Context, node *api.Client, configs []history.DownloadConfig) error {
	const advice = "use --data-dir with another directory"
	for _, flag := range []string{"quote", "base-url", "exchange", "rest-url", "keep-files"} {
		if c.IsSet(flag) && (flag != "base-url" || !isSharedMirror(c)) {
			return command.UsageErrorf(c, "--%s does not work with a running node, which downloads given symbols from its own "+
				"exchange: %s, also for the backtest", flag, advice)
		}
	}
	if kind := configs[0].Kind; kind == dump.AggTrades {
		return command.UsageErrorf(c, "--kind %s does not work with a running node: want trades or klines, or %s", kind, advice)
	}
	note := sync.OnceFunc(func() { noteNode(c, "downloads from its own exchange") })
	return downloadEach(c, configs, func(config history.DownloadConfig) (*downloadResult, error) {
		request := api.DownloadRequest{Symbol: config.Symbol, FromUS: config.From, ToUS: config.To}
		if config.Kind == dump.Klines {
			request.Minutes = config.Minutes
		}
		d, err := node.StartDownload(c.Context, request)
		if err != nil {
			return nil, err
		}
		note()
		if d, err = awaitDownload(c, node, d); err != nil {
			return nil, err
		}
		printNotes(c, d.Notes)
		if d.State != api.DownloadDone {
			err = errors.Join(fmt.Errorf("the download has ended as %s; run the command again to continue", d.State), errorOf(d.Error))
		}
		return &downloadResult{d, fmt.Sprintf("%s: %d new %s stored", d.Symbol, d.Written, downloaded(config))}, err
	})
}

// isSharedMirror reports whether --base-url is from the environment or the configuration file, which a node reads too.
func isSharedMirror(c *cli.Context) bool {
	mirror := c.String("base-url")
	return mirror == os.Getenv(baseURLVariable) || mirror == command.LoadedConfigFile(c).Settings[baseURLVariable].Value
}

// noteNode says what a node does, unless the command line names the node.
func noteNode(c *cli.Context, does string) {
	if !local.UsesNode(c) {
		_, _ = fmt.Fprintf(c.App.ErrWriter, "note: the node that runs on %s %s\n", c.String("data-dir"), does)
	} else if !c.IsSet("node") {
		_, _ = fmt.Fprintf(c.App.ErrWriter, "note: %s %s; to use a directory instead, add --data-dir\n", local.NodeSource(c), does)
	}
}

// awaitDownload shows the progress of a download until it has ended.
func awaitDownload(c *cli.Context, node *api.Client, d api.Download) (api.Download, error) {
	var latest atomic.Pointer[api.Download]
	latest.Store(new(d))
	began, symbol := time.Now(), d.Symbol
	defer command.ShowProgress(c, func() string {
		p := latest.Load()
		return fmt.Sprintf("%s: %d new rows, %s %s", symbol, p.Written, command.FormatProgress(began, p.Progress), p.Waiting)
	})()
	return followDownload(c.Context, node, d, func(d api.Download) { latest.Store(&d) })
}

// followDownload calls update with the state of a download until it has ended. If ctx ends first, it cancels the download.
func followDownload(ctx context.Context, node *api.Client, d api.Download, update func(api.Download)) (_ api.Download, err error) {
	symbol := d.Symbol
	for pause := 10 * time.Millisecond; err == nil && d.State == api.DownloadRunning; pause = min(2*pause, 200*time.Millisecond) {
		update(d)
		_ = exchange.Sleep(ctx, pause) // the request reports the end of ctx
		d, err = node.Download(ctx, symbol)
	}
	if err != nil && ctx.Err() != nil {
		err = errors.Join(err, node.CancelDownload(context.WithoutCancel(ctx), symbol))
	}
	return d, err
}

// importAtNode sends the files to the node, one after the other.
func importAtNode(c *cli.Context, files []string) error {
	node, err := command.Client(c)
	if err != nil {
		return err
	}
	noteNode(c, "stores the files")
	var done atomic.Int64
	stop := command.ShowProgress(c, func() string { return fmt.Sprintf("%d of %s", done.Load(), human.Count(len(files), "file")) })
	defer stop()
	var results []imported.FileResult
	var errs []error
	for _, path := range files {
		result, err := sendFile(c, node, path)
		if errs = append(errs, err, errorOf(result.Error)); err != nil {
			break
		}
		results = append(results, result)
		done.Add(1)
	}
	stop()
	if len(results) == 0 {
		return errors.Join(errs...)
	}
	return errors.Join(append(errs, command.Print(c, results, func(w io.Writer) { writeImported(w, results) }))...)
}

// sendFile uploads a file to the node for import. An error in the file is returned in the result.
func sendFile(c *cli.Context, node *api.Client, path string) (imported.FileResult, error) {
	var file *os.File
	_, err := dump.Verify(c.Context, path) // the checksum stays here
	if err == nil {
		file, err = os.Open(path)
	}
	if err != nil {
		return imported.FileResult{File: path, Kind: dump.Trades.String(), Error: err.Error()}, context.Cause(c.Context)
	}
	defer file.Close()
	answer, err := node.ImportFile(c.Context, api.FileQuery{
		Name: filepath.Base(path), Symbol: c.String("symbol"), Interval: c.String("interval"), Columns: c.String("columns"),
		Dates: c.String("dates"), Decimal: c.String("decimal"), Timezone: c.String("timezone"),
	}, file)
	answer.File = path
	if more := strings.TrimLeft(strings.TrimPrefix(answer.Note, answer.FileResult.Note()), "; "); more != "" { // not about the file
		printNotes(c, []string{more})
	}
	return answer.FileResult, err
}

// errorOf returns the error with a text, or nil if that is empty.
func errorOf(text string) error {
	if text == "" {
		return nil
	}
	return errors.New(text)
}
