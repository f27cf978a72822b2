package symbols

import (
	"errors"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

func TestChangesOfSymbols(t *testing.T) {
	symbol := func(name, status, tick string) exchange.Symbol {
		return exchange.Symbol{Name: name, Status: status, Filters: exchange.Filters{
			TickSize: decimal.RequireFromString(tick), StepSize: decimal.New(1, 0), MinNotional: decimal.New(5, 0), MaxNumOrders: 200,
		}}
	}
	stricter := symbol("STRICTER", "TRADING", "0.1")
	stricter.Filters.MinNotional, stricter.Filters.MaxNumOrders = decimal.New(10, 0), 100
	stricter.Filters.MarketMaxNotional = decimal.New(980, 0)
	before := []exchange.Symbol{
		symbol("SAME", "TRADING", "0.1"), symbol("ZEROS", "TRADING", "0.1"), symbol("COARSER", "TRADING", "0.01"),
		symbol("STRICTER", "TRADING", "0.1"), symbol("HALTED", "TRADING", "0.1"), symbol("CLOSED", "TRADING", "0.1"),
		symbol("CANCEL", "HALT", "0.1"), symbol("RESUMED", "CANCEL_ONLY", "0.1"), symbol("GONE", "BREAK", "0.1"),
	}
	after := []exchange.Symbol{
		symbol("SAME", "TRADING", "0.1"), symbol("ZEROS", "TRADING", "0.1000"), symbol("COARSER", "TRADING", "0.1"),
		stricter, symbol("HALTED", "HALT", "0.1"), symbol("CLOSED", "BREAK", "0.1"),
		symbol("CANCEL", "CANCEL_ONLY", "0.1"), symbol("RESUMED", "TRADING", "0.01"), symbol("NEW", "TRADING", "0.1"),
	}
	var got []string
	for _, c := range changes(byName(before), byName(after)) {
		got = append(got, c.rules.Name+": "+c.text)
	}
	want := []string{
		"CANCEL: trading halted by the exchange (cancel-only)",
		"CLOSED: trading suspended by the exchange",
		"COARSER: tick size 0.01 → 0.1",
		"GONE: delisted by the exchange",
		"HALTED: trading halted by the exchange",
		"NEW: listed by the exchange",
		"RESUMED: trading resumed, tick size 0.1 → 0.01",
		"STRICTER: min notional 5 → 10, market max notional 0 → 980, max num orders 200 → 100",
	}
	if !slices.Equal(got, want) {
		t.Errorf("changes\n got %q\nwant %q", got, want)
	}
}

func TestReadsAfterRefusedOrdersAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(nil, nil, nil, nil, 0, slog.New(slog.DiscardHandler))
		pause := func() time.Duration {
			began := time.Now()
			if err := r.pause(t.Context()); err != nil {
				t.Fatal(err)
			}
			return time.Since(began)
		}
		for i := range refreshBurst {
			r.Refresh()
			if got := pause(); got != 0 {
				t.Errorf("read %d after %s, want at once", i, got)
			}
		}
		r.Refresh()
		r.Refresh()
		if got := pause(); got != refreshPause {
			t.Errorf("next read after %s, want %s", got, refreshPause)
		}
		if got := pause(); got != refreshEvery {
			t.Errorf("read without a reason after %s, want %s", got, refreshEvery)
		}
	})
}

func TestMissingPerpetualsAreSoonReadAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(nil, nil, nil, nil, 0, slog.New(slog.DiscardHandler))
		r.replace(byName(nil), 1, exchange.ErrUnavailable)
		for _, want := range []time.Duration{3, 6, 12, 24, 30, 30} {
			began := time.Now()
			if err := r.pause(t.Context()); err != nil || time.Since(began) != want*time.Second {
				t.Errorf("read after %s, want %d s; error %v", time.Since(began), want, err)
			}
		}
	})
}

func TestSkippedSymbolIsHaltedAndNotDelisted(t *testing.T) {
	r := New(nil, nil, nil, nil, 0, slog.New(slog.DiscardHandler))
	r.replace(byName([]exchange.Symbol{{Name: "BROKEN", Status: "TRADING"}, {Name: "GONE", Status: "TRADING"}}), 1, nil)
	r.setSkipped([]exchange.SkippedSymbol{{Name: "BROKEN", Reason: errors.New("bad tick")}})
	if found := r.replace(byName(nil), 2, nil); len(found) != 1 || found[0].rules.Name != "GONE" {
		t.Errorf("changes %v, want only that GONE is delisted", found)
	}
	for name, want := range map[string]string{
		"BROKEN": "no orders, because its exchange info is invalid: bad tick", "GONE": "delisted by the exchange",
	} {
		if got, since := r.Halted(name); got != want || (since == 2) != (name == "GONE") {
			t.Errorf("%s: %q since %d, want %q", name, got, since, want)
		}
	}
}
