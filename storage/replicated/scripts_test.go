package replicated_test

import (
	"errors"
	"testing"

	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

func script(name, source string) replicated.Command {
	return replicated.Command{Script: &replicated.ScriptChange{Script: strategy.Script{Name: name, Source: source}}}
}

func removeScript(name string, version int) replicated.Command {
	return replicated.Command{Script: &replicated.ScriptChange{Script: strategy.Script{Name: name, Version: version}, Remove: true}}
}

// tradeWith returns a command that sets the strategy of the book mine of XRPETH.
func tradeWith(strategy string) replicated.Command {
	return replicated.Command{Settings: &replicated.SettingsChange{Symbols: []string{"XRPETH"}, Book: "mine", Trading: []byte(`{"strategy":"` + strategy + `"}`)}}
}

func TestScriptsHaveVersions(t *testing.T) {
	db := storagetest.New(t)
	storagetest.Apply(t, db, replicated.Command{Seed: []string{"XRPETH"}})
	for _, tt := range []struct {
		command  replicated.Command
		revision int64  // the version that was added
		strategy string // of the book afterwards
		err      error
	}{
		{script("cross", "1"), 1, "", nil},
		{script("cross", "1"), 1, "", nil},
		{tradeWith("cross"), 0, "cross@1", nil},
		{script("cross", "2"), 2, "cross@1", nil},
		{removeScript("cross", 1), 0, "cross@1", replicated.ErrConflict},
		{tradeWith("cross@7"), 0, "cross@1", replicated.ErrConflict},
		{tradeWith("cross"), 0, "cross@2", nil},
		{removeScript("cross", 0), 0, "cross@2", replicated.ErrConflict},
		{removeScript("cross", 1), 0, "cross@2", nil},
		{removeScript("cross", 1), 0, "cross@2", replicated.ErrConflict},
		{tradeWith("grid"), 0, "grid", nil},
		{removeScript("cross", 0), 0, "grid", nil},
		{script("Cross", "1"), 0, "grid", replicated.ErrInvalid},
	} {
		if _, err := tt.command.Encode(); err != nil {
			if !errors.Is(err, tt.err) {
				t.Errorf("%+v: %v", tt.command, err)
			}
			continue
		}
		r := storagetest.Apply(t, db, tt.command)
		s, err := db.Replicated.Settings(t.Context(), "XRPETH")
		if err != nil {
			t.Fatal(err)
		}
		if book, exists := s.Book("mine"); !errors.Is(r.Err, tt.err) || r.Revision != tt.revision || exists && book.Strategy != tt.strategy {
			t.Errorf("%+v: version %d, strategy %s, %v; want version %d, strategy %s, %v", tt.command.Script, r.Revision, book.Strategy, r.Err, tt.revision, tt.strategy, tt.err)
		}
	}
	if left, err := db.Replicated.Scripts(t.Context()); err != nil || len(left) != 0 {
		t.Errorf("scripts %+v, %v; want none", left, err)
	}
}
