package replicated_test

import (
	"testing"

	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

func TestClusterOfRelease010HasNoBrakeInItsLimits(t *testing.T) {
	limits := mustSafety(t, auditedDB(t, strategy.V10)).Limits
	if limits.Brake != nil {
		t.Errorf("brake %d, want none", *limits.Brake)
	}
}

func TestLimitsWithoutABrakeLeaveItAsItIs(t *testing.T) {
	db := auditedDB(t, strategy.V11)
	for i, tt := range []struct {
		set  *int
		want int
	}{{nil, 20}, {new(5), 5}, {nil, 5}, {new(0), 0}, {nil, 0}} {
		storagetest.Apply(t, db, replicated.Command{Limits: &strategy.Limits{Positions: i, Brake: tt.set}})
		if got := *mustSafety(t, db).Limits.Brake; got != tt.want {
			t.Errorf("brake %d after change %d, want %d", got, i, tt.want)
		}
	}
}
