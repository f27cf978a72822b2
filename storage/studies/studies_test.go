package studies_test

import (
	"errors"
	"reflect"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
	"hedgehog/storage/studies"
	"hedgehog/strategy"
)

// study returns a study of symbol A.
func study(name string) studies.Study {
	return studies.Study{Name: name, Symbol: "A", Definition: `{"trades":"x"}`, Objective: "profit", Base: `{"chunks":5}`, Changed: 7}
}

func mustPutStudy(tb testing.TB, db *storage.DB, s studies.Study) {
	tb.Helper()
	if err := db.Studies.Put(tb.Context(), s); err != nil {
		tb.Fatal(err)
	}
}

func mustPutTrial(tb testing.TB, db *storage.DB, study string, t studies.Trial) {
	tb.Helper()
	if err := db.Studies.PutTrials(tb.Context(), study, t); err != nil {
		tb.Fatal(err)
	}
}

// trialOf returns a trial whose settings have the profit target.
func trialOf(window int, target string) studies.Trial {
	s := strategy.DefaultSettings("naive")
	s.Params = strategy.Params{"chunks": amount("5"), "profit_target": amount(target)}
	return studies.Trial{Window: window, In: `{"profit":"1"}`, Out: `{"profit":"-2"}`, Settings: s}
}

func TestStudyRoundTrip(t *testing.T) {
	db := storagetest.New(t)
	mustPutStudy(t, db, study("b"))
	mustPutStudy(t, db, study("a"))
	again := study("a")
	again.Objective, again.Base, again.Changed = "realized", `{"chunks":9}`, 8
	mustPutStudy(t, db, again)
	another := trialOf(0, "0.001")
	another.Settings.Book, another.Settings.Status = "another", strategy.On
	for _, put := range []studies.Trial{trialOf(1, "0.001"), trialOf(0, "0.002"), trialOf(0, "0.001"), trialOf(0, "0.0010"), another} {
		mustPutTrial(t, db, "a", put)
	}
	again.Trials = 3 // 0.001 and 0.0010 are the same, and a book does not matter
	all, err := db.Studies.All(t.Context())
	if want := []studies.Study{again, study("b")}; err != nil || !reflect.DeepEqual(all, want) {
		t.Errorf("studies %+v, %v; want %+v", all, err, want)
	}
	one, err := db.Studies.Get(t.Context(), "a")
	if err != nil || one != again {
		t.Errorf("study %+v, %v; want %+v", one, err, again)
	}
	trials, err := db.Studies.Trials(t.Context(), "a")
	if want := []studies.Trial{trialOf(0, "0.001"), trialOf(0, "0.002"), trialOf(1, "0.001")}; err != nil || storagetest.JSON(t, trials) != storagetest.JSON(t, want) {
		t.Errorf("trials %s, %v; want %s", storagetest.JSON(t, trials), err, storagetest.JSON(t, want))
	}
}

func TestStudyDefinitionCannotChange(t *testing.T) {
	db := storagetest.New(t)
	mustPutStudy(t, db, study("a"))
	for name, change := range map[string]func(*studies.Study){
		"definition": func(s *studies.Study) { s.Definition = `{"trades":"y"}` },
		"symbol":     func(s *studies.Study) { s.Symbol = "B" },
	} {
		other := study("a")
		change(&other)
		if err := db.Studies.Put(t.Context(), other); !errors.Is(err, studies.ErrConflict) {
			t.Errorf("another %s: %v, want ErrConflict", name, err)
		}
	}
}

func TestTrialNeedsAStudy(t *testing.T) {
	db := storagetest.New(t)
	if err := db.Studies.PutTrials(t.Context(), "a", trialOf(0, "0.001")); !errors.Is(err, sqlite.ErrInvalid) {
		t.Errorf("a trial without its study: %v, want ErrInvalid", err)
	}
	if _, err := db.Studies.Get(t.Context(), "a"); !errors.Is(err, studies.ErrUnknownStudy) {
		t.Errorf("study: %v, want ErrUnknownStudy", err)
	}
	bad := study("a")
	bad.Changed, bad.Definition = exchange.Micros(1), "{"
	if err := db.Studies.Put(t.Context(), bad); !errors.Is(err, sqlite.ErrInvalid) {
		t.Errorf("a definition that is not JSON: %v, want ErrInvalid", err)
	}
}

func amount(s string) decimal.Decimal { return decimal.RequireFromString(s) }
