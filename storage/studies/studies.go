// Package studies stores searches for settings, and their trials.
package studies

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

var (
	// ErrUnknownStudy is returned when no study has the given name.
	ErrUnknownStudy = errors.New("no such optimization")
	// ErrConflict is returned by Put when the name belongs to another study.
	ErrConflict = errors.New("the optimization already exists, with different trades or conditions")
)

// DB is the studies in a database file.
type DB struct{ file *sqlite.File }

// New returns the studies in file.
func New(file *sqlite.File) *DB { return &DB{file: file} }

// Study is a search for good trading settings for a symbol.
type Study struct {
	Name   string
	Symbol string
	// Definition is JSON with everything except the settings that determines the result of
	// a trial. It cannot change after the study was created.
	Definition string
	Objective  string          // of the latest run
	Base       string          // JSON, the settings that the latest run started from
	Changed    exchange.Micros // when the latest run began
	Trials     int64           // number of stored trials; ignored by Put
}

// Trial is the result of one set of trading settings in one window of a study.
type Trial struct {
	Window int // from 0
	// Settings should have a value for each parameter of the strategy, because they are
	// compared with those of other trials. Book and Status do not matter and are not stored.
	Settings strategy.Settings
	In, Out  string // JSON, the metrics of the window's two parts, in sample and out of sample
}

// Put creates a study, or updates the latest run of an existing one. It returns
// ErrConflict if the study exists with another symbol or definition.
func (db *DB) Put(ctx context.Context, s Study) error {
	err := db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		stored, err := scanStudy(tx.Row(ctx, selectStudies+" WHERE name = ?", s.Name))
		if err == nil && (stored.Symbol != s.Symbol || stored.Definition != s.Definition) {
			return ErrConflict
		}
		if err != nil && !sqlite.IsNoRows(err) {
			return err
		}
		_, err = tx.Exec(ctx, `INSERT INTO studies (name, symbol, definition, objective, base, changed_time) VALUES (?, ?, ?, ?, ?, ?)
			ON CONFLICT DO UPDATE SET objective = excluded.objective, base = excluded.base, changed_time = excluded.changed_time`,
			s.Name, s.Symbol, s.Definition, s.Objective, s.Base, int64(s.Changed))
		return err
	})
	if err != nil {
		return fmt.Errorf("write optimization %s: %w", s.Name, err)
	}
	return nil
}

const selectStudies = `SELECT name, symbol, definition, objective, base, changed_time,
	(SELECT count(*) FROM trials WHERE study = name) FROM studies`

func scanStudy(row sqlite.Scanner) (s Study, err error) {
	err = row.Scan(&s.Name, &s.Symbol, &s.Definition, &s.Objective, &s.Base, &s.Changed, &s.Trials)
	return s, err
}

// Get returns the named study, or ErrUnknownStudy.
func (db *DB) Get(ctx context.Context, name string) (Study, error) {
	s, err := scanStudy(db.file.Row(ctx, selectStudies+" WHERE name = ?", name))
	if sqlite.IsNoRows(err) {
		err = ErrUnknownStudy
	}
	if err != nil {
		return Study{}, fmt.Errorf("optimization %s: %w", name, err)
	}
	return s, nil
}

// All returns all studies, sorted by name.
func (db *DB) All(ctx context.Context) ([]Study, error) {
	all, err := sqlite.Collect(ctx, db.file, scanStudy, selectStudies+" ORDER BY name")
	if err != nil {
		return nil, fmt.Errorf("read optimizations: %w", err)
	}
	return all, nil
}

// PutTrials stores trials of an existing study in one transaction. It skips a trial if the study has one with the same window
// and settings.
func (db *DB) PutTrials(ctx context.Context, study string, trials ...Trial) error {
	err := db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		for _, t := range trials {
			t.Settings.Book, _ = strategy.SplitID(t.Settings.Strategy)
			t.Settings.Status = strategy.Off
			settings, err := json.Marshal(t.Settings)
			if err != nil {
				return err
			}
			_, err = tx.Exec(ctx, "INSERT INTO trials (study, window, settings, in_sample, out_of_sample) VALUES (?, ?, ?, ?, ?) ON CONFLICT DO NOTHING",
				study, t.Window, string(settings), t.In, t.Out)
			if err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("write trials of optimization %s: %w", study, err)
	}
	return nil
}

// Trials returns the trials of the study, sorted by window. Their settings have the name of the
// strategy as Book, and are off.
func (db *DB) Trials(ctx context.Context, study string) ([]Trial, error) {
	all, err := sqlite.Collect(ctx, db.file, func(row sqlite.Scanner) (t Trial, err error) {
		var settings []byte
		if err = row.Scan(&t.Window, &settings, &t.In, &t.Out); err == nil {
			err = json.Unmarshal(settings, &t.Settings)
		}
		return t, err
	}, "SELECT window, settings, in_sample, out_of_sample FROM trials WHERE study = ? ORDER BY window, settings", study)
	if err != nil {
		return nil, fmt.Errorf("read trials of optimization %s: %w", study, err)
	}
	return all, nil
}
