package replicated_test

import (
	"testing"

	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

func TestNodesOfRelease010GetNothingOfTheBrake(t *testing.T) {
	s := buying(1, 0)
	s.RoundTrips = strategy.RoundTrips{Lost: 1, Profit: dec("-1")}
	for _, c := range []replicated.Command{{Step: &s}, {Limits: &strategy.Limits{Brake: new(0)}}} {
		if c.Version() != strategy.V11 {
			t.Errorf("version %d of %+v, want 11", c.Version(), c)
		}
	}
	s.RoundTrips = strategy.RoundTrips{}
	limits := mustSafety(t, auditedDB(t, strategy.V10)).Limits // a client sends them back
	for _, c := range []replicated.Command{{Step: &s}, {Limits: &limits}} {
		if c.Version() > strategy.V10 {
			t.Errorf("version %d of %+v, want at most 10", c.Version(), c)
		}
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
