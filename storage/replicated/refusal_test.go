package replicated_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

func TestRefusalsAreStoredAsTextUntilTheUpgrade(t *testing.T) {
	const text = `"refused":"halted: trading is halted: resume it with 'hedgehog resume', which resets the limits of losses"`
	db := owned(t)
	storagetest.Apply(t, db, replicated.Command{Halt: &replicated.Halt{Level: strategy.HaltBuying, By: "test", Time: 1}})
	forms := []struct {
		cluster       strategy.ClusterVersion
		stored, shown string
	}{
		{strategy.V05, text, text},
		{strategy.V06, `"refused":{"kind":"halted"}`, strings.Replace(text, ", which resets the limits of losses", "", 1)},
	}
	for i, tt := range forms {
		n := int64(i)
		storagetest.Apply(t, db, replicated.Command{Upgrade: &replicated.UpgradeChange{Version: tt.cluster}})
		refusal := mustStep(t, db, buying(2*n+1, n)).Refused["c-new"]

		// The trader repeats the refusal in its next step.
		p := position(n)
		p.Orders[0].State, p.Orders[0].Refused = strategy.Void, refusal
		next := replicated.Command{Step: new(step(2*n+2, n+1, p))}
		data := string(storagetest.Entry(t, 1, next).Data)
		if !strings.Contains(data, tt.stored) {
			t.Errorf("command %s, want it with %s", data, tt.stored)
		}
		if got := storagetest.JSON(t, next.Step.Positions); !strings.Contains(got, tt.shown) {
			t.Errorf("the trader publishes %s, want %s", got, tt.shown)
		}
		mustStep(t, db, *next.Step)
	}

	restored := storagetest.New(t)
	if err := restored.Replicated.RestoreState(t.Context(), bytes.NewReader(storagetest.Snapshot(t, db))); err != nil {
		t.Fatal(err)
	}
	for i, tt := range forms {
		var row string
		if err := restored.File.Row(t.Context(), "SELECT position FROM positions WHERE number = ?", i).Scan(&row); err != nil || !strings.Contains(row, tt.stored) {
			t.Errorf("stored %s, %v; want %s", row, err, tt.stored)
		}
		p, _, err := restored.Replicated.Position(t.Context(), "A", "grid", int64(i))
		if err != nil {
			t.Fatal(err)
		}
		if got := storagetest.JSON(t, p); !strings.Contains(got, tt.shown) || p.Orders[0].Refused.Kind != risk.Halted {
			t.Errorf("read %s of kind %q, want %s", got, p.Orders[0].Refused.Kind, tt.shown)
		}
	}
}

func TestChecksumCoversRefusalFieldsInsteadOfTheMessage(t *testing.T) {
	withLoss := func(loss string) replicated.Checksum { // which this message does not show
		return checksumAfter(t, `UPDATE positions SET position = '{"orders":[{"refused":{"kind":"drawdown","recovered":true,"used":"`+loss+`"}}]}'`)
	}
	if same, other := withLoss("1").Differences(withLoss("1.0")), withLoss("1").Differences(withLoss("2")); len(same) != 0 || len(other) != 1 {
		t.Errorf("equal losses differ in %v and unequal ones in %v, want nothing and the open positions", same, other)
	}
}

func TestInvalidRefusalsAreRejected(t *testing.T) {
	valid := string(storagetest.Entry(t, 1, replicated.Command{Step: new(step(1, 5, position(4)))}).Data)
	for _, refusal := range []string{`{}`, `5`, `{"kind":"budget","color":1}`, `{"kind":"budget","used":"1e999999999"}`, `"` + strings.Repeat("x", 1001) + `"`} {
		data := strings.Replace(valid, `"leg":1`, `"leg":1,"refused":`+refusal, 1)
		if _, err := replicated.DecodeCommand([]byte(data)); !errors.Is(err, replicated.ErrInvalid) {
			t.Errorf("%.50s: got %v, want ErrInvalid", refusal, err)
		}
	}
}
