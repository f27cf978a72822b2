package research

import (
	"testing"

	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

// Release 0.14 had no strategy dca-short, so a user could give a script that name.
func TestScriptKeepsANameThatALaterReleaseHasTaken(t *testing.T) {
	db := storagetest.New(t)
	ss := Strategies{db: db.Replicated}
	if !ss.isBuiltIn(t.Context(), "dca-short") {
		t.Error("a new script could take the name dca-short")
	}
	script := strategy.Script{Name: "dca-short", Source: "entry, exit = True, False", Added: 1}
	storagetest.Apply(t, db, replicated.Command{Script: &replicated.ScriptChange{Script: script}})
	if ss.isBuiltIn(t.Context(), "dca-short") {
		t.Error("the script can be neither changed nor removed")
	}
}
