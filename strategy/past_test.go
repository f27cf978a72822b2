package strategy_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

func TestCheapColumnsLeaveMostMemoryToIndicators(t *testing.T) {
	const size, room = 10, 40 // values in a column, and columns that fit
	one := func(int) strategy.Candles { return strategy.Candles{Close: []float64{1}, Time: exchange.Minute} }
	s := strategy.NewPast(one, room*size*8).Series(1)
	var cheap, indicators int
	for key := range room {
		for request := 1; request < 8; request++ {
			if s.PopularColumn(key, size) != nil {
				t.Fatalf("column %d is kept after %d requests, want 8", key, request)
			}
		}
		if s.PopularColumn(key, size) != nil {
			cheap++
		}
	}
	for s.Column(room+indicators, size) != nil {
		indicators++
	}
	if cheap != 10 || indicators != 30 || s.PopularColumn(0, size) == nil {
		t.Errorf("%d cheap columns and %d indicators, want 10 that stay available, and 30", cheap, indicators)
	}
}

func TestSignalsLeaveMostMemoryToIndicators(t *testing.T) {
	one := func(int) strategy.Candles { return strategy.Candles{Close: []float64{1}, Time: exchange.Minute} }
	s, kept := strategy.NewPast(one, 40*32).Series(1), 0 // a block takes 32 bytes
	for s.Signals(kept) != nil {
		kept++
	}
	if kept != 10 || s.Signals(0) == nil {
		t.Errorf("%d conditions, want 10 that stay available", kept)
	}
}

// Each trial of a large script asks for thousands of columns that no other trial has.
func TestColumnsBecomePopularAmongManyOthers(t *testing.T) {
	one := func(int) strategy.Candles { return strategy.Candles{Close: []float64{1}, Time: exchange.Minute} }
	s := strategy.NewPast(one, 1<<20).Series(1)
	var common *strategy.PastColumn
	for trial := range 8 {
		common = s.PopularColumn("common", 1)
		for node := range 4000 {
			s.PopularColumn([2]int{trial, node}, 1)
		}
	}
	if common == nil {
		t.Error("the column that all trials have is not kept")
	}
}
