package api_test

import (
	"testing"

	"hedgehog/node/api"
)

func TestTradingErrorHasOnlyWhatPreventsTrading(t *testing.T) {
	s := api.SymbolStatus{Failures: []api.Failure{{Book: "grid", Purpose: api.OutOfRange, Text: "the price is above the range"}}}
	if got := s.TradingError(); got != "" {
		t.Errorf("outside the range: %q, want no error", got)
	}
	s.Failures = append(s.Failures,
		api.Failure{Purpose: "restore", Text: "trading begins soon"},
		api.Failure{Book: "dca", Purpose: "purchases", Text: "order rejected"},
		api.Failure{Book: "dca", Purpose: "sales", Text: "order rejected"})
	if got, want := s.TradingError(), "trading begins soon; dca: order rejected"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
