package replicated_test

import (
	"testing"

	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
)

// No trader may start to end such an earmark.
func TestEarmarkEndsWithItsBook(t *testing.T) {
	db := seeded(t, "A")
	storagetest.Apply(t, db, storagetest.Assign("n1", 1, 1, ""))
	storagetest.Apply(t, db, upgrade())
	set := func(status string) {
		change := &replicated.SettingsChange{Symbols: []string{"A"}, Book: "grid"}
		change.Trading = []byte(`{"strategy":"naive","status":"` + status + `"}`)
		if r := storagetest.Apply(t, db, replicated.Command{Settings: change}); r.Err != nil {
			t.Fatal(r.Err)
		}
	}
	wantAfterMarks := func(want int) {
		t.Helper()
		storagetest.Apply(t, db, replicated.Command{Marks: &replicated.MarksChange{Node: "n1", Time: second}})
		if got := mustSafety(t, db).Assets["USDT"].Earmarks; len(got) != want {
			t.Errorf("earmarks %v, want %d", got, want)
		}
	}
	set("on")
	s := step(1, 1)
	s.Totals.Asset, s.Totals.Earmark = "USDT", dec("100")
	mustStep(t, db, s)
	wantAfterMarks(1)
	set("off")
	wantAfterMarks(0)
}
