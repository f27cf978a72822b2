package replicated

import (
	"context"
	"encoding/json"
	"fmt"

	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

// maxVersions is the maximum number of versions of a script.
const maxVersions = 100

// ScriptChange adds the next version of a script, unless the latest one has the same source, or removes
// versions. Result.Revision is the version that was added or is there already. The change fails with
// ErrConflict if a book uses what is to be removed, or if there is nothing to remove.
type ScriptChange struct {
	strategy.Script
	// Remove removes Version, or all versions if that is 0.
	Remove bool `json:"remove,omitempty"`
	// Needs is the cluster version from which all nodes can load the script; 0: any. Only release 0.11 sets it.
	Needs strategy.ClusterVersion `json:"needs,omitempty"`
}

func (c *ScriptChange) validate() error {
	if !c.Remove && (c.Version != 0 || c.Source == "") {
		return invalid("version", c.Version, "none for a new version, and a source")
	}
	if want := strategy.ScriptsKnowPosition.Since(); c.Needs != 0 && c.Needs != want {
		return invalid("needs", c.Needs, fmt.Sprint("none or ", want))
	}
	return asInvalid(c.Script.Validate())
}

// scope has everything, though ClusterState has no scripts, so that those who wait for the change are told.
func (c *ScriptChange) scope() Scope { return Scope{All: true} }

func (c *ScriptChange) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	if c.Remove {
		return Result{Applied: 1}, removeScript(ctx, tx, c.Name, c.Version)
	}
	if c.Needs != 0 {
		if err := raiseVersion(ctx, tx, strategy.ScriptsKnowPosition); err != nil {
			return Result{}, err
		}
	}
	stored, err := sqlite.Collect(ctx, tx, scanScript, selectScripts+" WHERE name = ? ORDER BY version", c.Name)
	if err != nil {
		return Result{}, err
	}
	s := c.Script
	s.Version = 1
	if n := len(stored); n > 0 {
		latest := stored[n-1]
		switch {
		case latest.Source == s.Source:
			return Result{Applied: 1, Revision: int64(latest.Version)}, nil
		case n >= maxVersions:
			return Result{}, fmt.Errorf("%w: strategy %s has %d versions, the most that it may have: remove old ones first", ErrConflict, s.Name, n)
		}
		s.Version = latest.Version + 1
	}
	text, err := json.Marshal(s)
	if err != nil {
		return Result{}, err
	}
	_, err = tx.Exec(ctx, "INSERT INTO scripts (name, version, script) VALUES (?, ?, ?)", s.Name, s.Version, string(text))
	return Result{Applied: 1, Revision: int64(s.Version)}, err
}

// removeScript removes a version of a script, or all of them if version is 0.
func removeScript(ctx context.Context, tx sqlite.Tx, name string, version int) error {
	removed, err := sqlite.Collect(ctx, tx, scanScript, selectScripts+" WHERE name = ?1 AND ?2 IN (0, version)", name, version)
	if err != nil {
		return err
	}
	if len(removed) == 0 {
		return unknownScript(name, version)
	}
	baskets, err := storedBaskets(ctx, tx)
	if err != nil {
		return err
	}
	for _, s := range removed {
		for _, b := range baskets {
			if b.On() && b.Settings.Strategy == s.ID() {
				return fmt.Errorf("%w: basket %s uses strategy %s: stop it or change its strategy first", ErrConflict, b.Name(), s.ID())
			}
		}
		var symbol, book string
		err := tx.Row(ctx, "SELECT symbol, book FROM books WHERE settings ->> 'strategy' = ? ORDER BY symbol, book LIMIT 1", s.ID()).Scan(&symbol, &book)
		if err == nil {
			return fmt.Errorf("%w: book %s of %s uses strategy %s: remove the book or change its strategy first", ErrConflict, book, symbol, s.ID())
		}
		if !sqlite.IsNoRows(err) {
			return err
		}
	}
	_, err = tx.Exec(ctx, "DELETE FROM scripts WHERE name = ?1 AND ?2 IN (0, version)", name, version)
	return err
}

func unknownScript(name string, version int) error {
	s := strategy.Script{Name: name, Version: version}
	return fmt.Errorf("%w: there is no strategy %s: check the spelling", ErrConflict, s.ID())
}

// chooseVersions sets the latest version where the strategy of a book is a script without one. It
// returns ErrConflict if a book has a version that does not exist.
func chooseVersions(ctx context.Context, tx sqlite.Tx, books []strategy.Settings) error {
	for i := range books {
		if portfolio.Is(&books[i]) {
			continue
		}
		name, version := strategy.SplitID(books[i].Strategy)
		s, err := scanScript(tx.Row(ctx, selectScripts+" WHERE name = ?1 AND ?2 IN (0, version) ORDER BY version DESC LIMIT 1", name, version))
		switch {
		case err == nil:
			books[i].Strategy = s.ID()
		case !sqlite.IsNoRows(err):
			return err
		case version != 0:
			return unknownScript(name, version)
		}
	}
	return nil
}

// Scripts returns all versions of all scripts, sorted by name and version.
func (db *DB) Scripts(ctx context.Context) ([]strategy.Script, error) {
	scripts, err := sqlite.Collect(ctx, db.file, scanScript, selectScripts+" ORDER BY name, version")
	if err != nil {
		return nil, fmt.Errorf("read scripts: %w", err)
	}
	return scripts, nil
}

// Script returns the script that Settings.Strategy names, or its latest version if that has none. ok is
// false if there is no such script.
func (db *DB) Script(ctx context.Context, id string) (s strategy.Script, ok bool, err error) {
	name, version := strategy.SplitID(id)
	s, err = scanScript(db.file.Row(ctx, selectScripts+" WHERE name = ?1 AND ?2 IN (0, version) ORDER BY version DESC LIMIT 1", name, version))
	switch {
	case sqlite.IsNoRows(err):
		return s, false, nil
	case err != nil:
		return s, false, fmt.Errorf("read script %s: %w", id, err)
	default:
		return s, true, nil
	}
}

const selectScripts = "SELECT script FROM scripts"

func scanScript(row sqlite.Scanner) (s strategy.Script, err error) {
	var text []byte
	if err = row.Scan(&text); err == nil {
		err = decode(text, &s)
	}
	return s, err
}
