package trader

import (
	"testing"

	"hedgehog/exchange"
)

func TestOtherStopsAreCountedOnceInAnyOrder(t *testing.T) {
	var s otherStops
	for now, tt := range []struct {
		order exchange.Order
		open  int
		freed bool
	}{
		{exchange.Order{ID: 1, Status: exchange.New}, 1, false},
		{exchange.Order{ID: 1, Status: exchange.New}, 1, false},
		{exchange.Order{ID: 2, Status: exchange.Filled}, 1, false},
		{exchange.Order{ID: 2, Status: exchange.New}, 1, false},
		{exchange.Order{ID: 1, Status: exchange.Filled}, 0, true},
		{exchange.Order{ID: 3, Status: exchange.New}, 1, false},
		{exchange.Order{ID: 4, Status: exchange.New}, 2, false},
	} {
		if freed := s.note(exchange.Micros(now), &tt.order); freed != tt.freed || s.open != tt.open {
			t.Errorf("update %d: %d open, freed %t, want %d and %t", now, s.open, freed, tt.open, tt.freed)
		}
	}
	if s.forget(5); s.open != 1 {
		t.Errorf("%d open, want the one that is newer than the reading", s.open)
	}
}
