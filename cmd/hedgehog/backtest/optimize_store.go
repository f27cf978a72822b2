package backtest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/data/optimize"
	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/studies"
)

// studiesFile is the name of the database of studies in the data directory. It is a
// file of its own because a running node locks its database against other writers.
const studiesFile = "studies.db"

// openStudies opens the database of studies for reading.
func openStudies(c *cli.Context) (*storage.DB, error) {
	return local.OpenFileToRead(c, studiesFile,
		fmt.Errorf("there are no saved optimizations in %s: hedgehog optimize SYMBOL --param NAME=LOW:HIGH:STEPS creates one, or choose another directory with --data-dir", c.String("data-dir")))
}

// formerMinutes returns the length of each symbol's candles in the study with a name, if there is one. It can then be continued
// after shorter candles have been downloaded. runStudy reports what is wrong with the database.
func formerMinutes(c *cli.Context, name string) map[string]int {
	if name == "" {
		return nil
	}
	db, err := openStudies(c)
	if err != nil {
		return nil
	}
	defer func() { _ = db.Close() }() // it was only read
	var d optimize.Definition
	study, err := db.Studies.Get(c.Context, name)
	if err != nil || json.Unmarshal([]byte(study.Definition), &d) != nil {
		return nil
	}
	minutes := make(map[string]int)
	for _, m := range append(d.Others, d.MarketDefinition) {
		minutes[m.Rules.Name] = m.CandleMinutes
	}
	return minutes
}

// studyStore implements optimize.Store for a study in the database.
type studyStore struct {
	db   *storage.DB
	name string

	pending         []studies.Trial
	opened, written time.Time
	kept            int
}

// writeEvery is the time between two writes if trials finish more often than that. A crash then loses the latest ones.
const writeEvery = 200 * time.Millisecond

// chooseStudy returns the name of the study for a search. name is empty if the user gave none. An outdated study is never continued:
// its name is refused, and a search without a name that repeats it gets a note.
func chooseStudy(c *cli.Context, db *storage.DB, name string, d optimize.Definition) (string, error) {
	stored, err := db.Studies.All(c.Context)
	if err != nil {
		return "", err
	}
	own, err := d.Name()
	if err != nil {
		return "", err
	}
	isNew := name == "" && !slices.ContainsFunc(stored, func(s studies.Study) bool { return s.Name == own })
	for _, s := range stored {
		var old optimize.Definition
		if json.Unmarshal([]byte(s.Definition), &old) != nil || !old.Outdated() {
			continue // openStudy refuses an invalid one if it has the name
		}
		if s.Name == name {
			return "", fmt.Errorf("optimization %s is from an earlier release, and cannot be continued: "+
				"start anew with another --name, or none; 'hedgehog optimize show %[1]s' prints its results", name)
		}
		if isNew && old.Strategy == d.Strategy && old.Digest == d.Digest {
			_, _ = fmt.Fprintf(c.App.ErrWriter, "note: optimization %s is from an earlier release, so this one starts anew; "+
				"'hedgehog optimize show %[1]s' prints the old results\n", s.Name)
		}
	}
	return cmp.Or(name, own), nil
}

// openStudy stores the definition of the study. It fails if another study has the same name.
func openStudy(c *cli.Context, db *storage.DB, s search, definition optimize.Definition, now exchange.Micros) (*studyStore, error) {
	text, err := definition.JSON()
	if err != nil {
		return nil, err
	}
	settings := s.config.Backtest.Settings
	settings.Params = s.config.Backtest.Definition.WithoutUnused(settings.Params)
	base, err := json.Marshal(settings)
	if err != nil {
		return nil, fmt.Errorf("write settings: %w", err)
	}
	err = db.Studies.Put(c.Context, studies.Study{
		Name: s.name, Symbol: s.symbol(), Definition: text, Objective: string(s.config.Objective), Base: string(base), Changed: now,
	})
	if errors.Is(err, studies.ErrConflict) {
		return nil, fmt.Errorf("%w: give it another --name, or none", err)
	}
	return &studyStore{db: db, name: s.name, opened: time.Now()}, err
}

// Trials returns the stored trials.
func (s *studyStore) Trials(ctx context.Context) ([]optimize.Trial, error) {
	stored, err := s.db.Studies.Trials(ctx, s.name)
	if err != nil {
		return nil, err
	}
	trials := make([]optimize.Trial, len(stored))
	for i, t := range stored {
		trials[i] = optimize.Trial{Window: t.Window, Settings: t.Settings}
		if err := errors.Join(json.Unmarshal([]byte(t.In), &trials[i].In), json.Unmarshal([]byte(t.Out), &trials[i].Out)); err != nil {
			return nil, fmt.Errorf("trial %d of optimization %s: %w", i, s.name, err)
		}
	}
	return trials, nil
}

// Keep stores a trial, or leaves it to a later call or to flush.
func (s *studyStore) Keep(ctx context.Context, t optimize.Trial) error {
	in, err := json.Marshal(t.In)
	if err != nil {
		return fmt.Errorf("write figures: %w", err)
	}
	out, err := json.Marshal(t.Out)
	if err != nil {
		return fmt.Errorf("write figures: %w", err)
	}
	s.pending = append(s.pending, studies.Trial{Window: t.Window, Settings: t.Settings, In: string(in), Out: string(out)})
	s.kept++
	if average := time.Since(s.opened) / time.Duration(s.kept); max(average, time.Since(s.written)) < writeEvery {
		return nil
	}
	return s.flush(ctx)
}

// flush writes the pending trials, even if ctx has ended.
func (s *studyStore) flush(ctx context.Context) error {
	if len(s.pending) == 0 {
		return nil
	}
	err := s.db.Studies.PutTrials(context.WithoutCancel(ctx), s.name, s.pending...)
	s.pending, s.written = s.pending[:0], time.Now()
	return err
}

func validStudy(name string) bool {
	return regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`).MatchString(name)
}

func wrongStudy(c *cli.Context, name string) error {
	return command.UsageErrorf(c, "invalid optimization name %q: want 1 to 64 letters, digits, '.', '_' or '-', the first a letter or digit", name)
}
