package backtests

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"hedgehog/data/export"
	"hedgehog/node/api"
)

func (r *Runner) resultPath(id string) string { return filepath.Join(r.config.Dir, id+".json") }
func (r *Runner) reportPath(id string) string { return filepath.Join(r.config.Dir, id+".html") }
func (r *Runner) chartPath(id string) string  { return filepath.Join(r.config.Dir, id+".chart.gz") }

// Report opens the report of a backtest, an HTML page, which the caller must close. It
// returns ErrNotFound if there is no backtest with that id, and ErrNoReport if it is not done.
func (r *Runner) Report(id string) (*os.File, error) {
	return r.open(id, r.reportPath, "its file has been deleted")
}

// Chart returns the chart of a backtest, as Preview does. Its errors are those of Report.
func (r *Runner) Chart(id string) ([]byte, error) {
	file, err := r.open(id, r.chartPath, "the backtest is from an earlier release, or its file has been deleted; run it again")
	if err != nil {
		return nil, err
	}
	defer file.Close()
	packed, err := io.ReadAll(file)
	if err != nil {
		return nil, err
	}
	return chartWithWarningList(packed)
}

// open opens a file of a finished backtest. missing is the reason to report if the file does not exist.
func (r *Runner) open(id string, path func(id string) string, missing string) (*os.File, error) {
	b, err := r.Get(id)
	if err != nil {
		return nil, err
	}
	if b.State != api.BacktestDone {
		return nil, fmt.Errorf("%w: the backtest is %s", ErrNoReport, b.State)
	}
	file, err := os.Open(path(b.ID))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: %s", ErrNoReport, missing)
	}
	return file, err
}

// save stores a backtest that has ended.
func (r *Runner) save(b api.BacktestResult) error {
	content, err := json.Marshal(b)
	if err != nil {
		return err
	}
	return r.write(r.resultPath(b.ID), content)
}

// write writes a whole file or none.
func (r *Runner) write(path string, content []byte) error {
	if err := os.MkdirAll(r.config.Dir, 0o700); err != nil {
		return fmt.Errorf("create the directory for backtests: %w", err)
	}
	return export.ToFile(path, true, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// remove deletes the files of a backtest.
func (r *Runner) remove(id string) {
	for _, path := range []string{r.resultPath(id), r.reportPath(id), r.chartPath(id)} {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			r.log.Warn("cannot delete the file of a backtest", "error", err)
		}
	}
}

// load returns the stored backtests, oldest first. It skips invalid files.
func (r *Runner) load() []api.BacktestResult {
	files, err := os.ReadDir(r.config.Dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		r.log.Warn("cannot read the directory of backtests", "error", err)
	}
	var all []api.BacktestResult
	for _, f := range files {
		id, ok := strings.CutSuffix(f.Name(), ".json")
		if !ok {
			continue
		}
		b, err := r.read(id)
		if err != nil {
			r.log.Warn("cannot read the file of a backtest", "file", f.Name(), "error", err)
			continue
		}
		all = append(all, b)
	}
	slices.SortFunc(all, func(a, b api.BacktestResult) int { return cmp.Compare(a.CreatedUS, b.CreatedUS) })
	return all
}

func (r *Runner) read(id string) (b api.BacktestResult, err error) {
	content, err := os.ReadFile(r.resultPath(id))
	if err != nil {
		return b, err
	}
	if content, err = withWarningList(content); err != nil {
		return b, err
	}
	if err := json.Unmarshal(content, &b); err != nil {
		return b, err
	}
	if b.ID != id || b.EndedUS == 0 {
		return b, errors.New("not the result of a backtest")
	}
	return b, nil
}
