package audit_test

import (
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/audit"
)

// addPerpetual adds a position of 10 LTC at 100 with leverage 5, and its margin stop at the exchange.
func (f *fixture) addPerpetual(short bool, price string) {
	other := newFixture()
	p, o := other.position, &other.position.Orders[0]
	p.Symbol, p.Terms = "LTCUSDT.P", strategy.Terms{Short: short, Leverage: 5}
	p.Notional, p.Cost, p.MarginStop = amount("1000"), amount("200"), amount("100").Sub(p.Signed(amount("10")))
	o.Symbol, o.Terms, o.ClientID, o.Side = p.Symbol, p.Terms, "c-1-p-0-0-s2t-1", p.Mirror(exchange.Sell)
	other.book.Settings.Exits, other.market.Rules.Name, other.market.Price = strategy.Exits{}, p.Symbol, amount(price)
	f.Markets[p.Symbol], f.Account.Open = other.market, append(f.Account.Open, o.Order)
}

func TestMarginStopIsOverdueOnlyOnTheLosingSide(t *testing.T) {
	for _, tt := range []struct {
		short    bool
		price    string
		findings int
	}{{true, "80", 0}, {true, "109.99", 0}, {true, "110", 1}, {false, "120", 0}, {false, "90.01", 0}, {false, "90", 1}} {
		f := newFixture()
		f.addPerpetual(tt.short, tt.price)
		if found := audit.Check(f.Reading); len(found) != tt.findings || len(found) > 0 && found[0].Kind != audit.Exits {
			t.Errorf("%+v: found %+v", tt, found)
		}
	}
}

func TestContractsAreNotCoins(t *testing.T) {
	f := newFixture()
	f.addPerpetual(false, "100")
	f.HeldBefore["LTC"] = amount("20")
	f.open("LTCUSDT.P", "web1", exchange.Sell, "1", exchange.NoList)
	if found := audit.Check(f.Reading); len(found) > 0 {
		t.Errorf("found %+v, although all coins are there", found)
	}
	f.has("9")
	if found := audit.Check(f.Reading); len(found) != 1 || found[0].Symbol != "LTCUSDT" || !found[0].Amount.Equal(amount("-1")) {
		t.Errorf("found %+v, want one coin missing in the spot book", found)
	}
}

func TestFirstStopIsNamedAlsoIfTheExchangeDoesNotListIt(t *testing.T) {
	f := newFixture()
	f.addPerpetual(false, "100")
	f.Markets["LTCUSDT.P"].Traded, f.Markets["LTCUSDT.P"].Books[0].Positions[0].Held = true, amount("0")
	f.Account.Traits.SharedPosition, f.Account.Open = true, f.Account.Open[:1]
	f.Account.Positions = []exchange.Position{{Symbol: "LTCUSDT.P", Size: amount("10")}}
	found := audit.Check(f.Reading)
	if !slices.ContainsFunc(found, func(f audit.Finding) bool { return strings.HasPrefix(f.Advice, "A stop order of Hedgehog") }) {
		t.Errorf("found %+v, want a position with a stop", found)
	}
}

func TestPositionIsComparedWithTheExchanges(t *testing.T) {
	for _, tt := range []struct {
		there exchange.Position
		want  string
	}{
		{exchange.Position{Size: amount("-10"), Liquidation: amount("110.01")}, ""},
		{exchange.Position{Size: amount("-10"), Liquidation: amount("110")}, "before its stop"},
		{exchange.Position{Size: amount("-10"), Cross: true}, "cross margin"},
		{exchange.Position{Size: amount("-11")}, "is larger"},
		{exchange.Position{Size: amount("-9")}, "whole position"},
		{exchange.Position{Size: amount("10")}, "whole position"},
		{exchange.Position{}, "whole position"},
	} {
		f := newFixture()
		f.addPerpetual(true, "100")
		if f.Account.Traits.SharedPosition, tt.there.Symbol = true, "LTCUSDT.P"; !tt.there.Size.IsZero() {
			f.Account.Positions = []exchange.Position{tt.there}
		}
		delete(f.Markets, "LTCUSDT")
		f.Account.Open = f.Account.Open[1:]
		found := audit.Check(f.Reading)
		if (len(found) == 0) != (tt.want == "") || len(found) > 0 && (found[0].Kind != audit.Positions || !strings.Contains(found[0].Reason, tt.want)) {
			t.Errorf("%+v: found %+v", tt, found)
		}
	}
}

func TestOnlyADifferenceThatOutlastsTheFillsOfAGridLasts(t *testing.T) {
	for name, tt := range map[string]struct {
		there        exchange.Position
		held         string
		trades, want bool
	}{
		"a sale during each reading":     {exchange.Position{Size: amount("11")}, "10", true, false},
		"a purchase during each reading": {exchange.Position{Size: amount("9")}, "10", true, false},
		"an end during each reading":     {exchange.Position{Size: amount("1")}, "0", true, false},
		"the user has added":             {exchange.Position{Size: amount("11")}, "10", false, true},
		"the user has opened":            {exchange.Position{Size: amount("1")}, "0", false, true},
		"cross margin during trades":     {exchange.Position{Size: amount("10"), Cross: true}, "10", true, true},
		"early liquidation during them":  {exchange.Position{Size: amount("10"), Liquidation: amount("95")}, "10", true, true},
	} {
		r := new(audit.Report)
		for i := range 3 {
			f := newFixture()
			f.addPerpetual(false, "100")
			delete(f.Markets, "LTCUSDT")
			tt.there.Symbol = "LTCUSDT.P"
			f.Account.Traits.SharedPosition = true
			f.Account.Open, f.Account.Positions = f.Account.Open[1:], []exchange.Position{tt.there}
			m := f.Markets["LTCUSDT.P"]
			p := m.Books[0].Positions[0]
			m.Traded, p.Held = true, amount(tt.held)
			if roundTrips := decimal.NewFromInt(int64(i)); tt.trades {
				p.Bought, p.Sold = p.Bought.Add(roundTrips), roundTrips
				m.Cash = roundTrips
			}
			f.Time = readAt + exchange.Micros(i)*audit.Every
			r = r.Follow(f.Reading)
		}
		if len(r.Findings) != 1 || (len(r.Lasting()) == 1) != tt.want {
			t.Errorf("%s: found %+v, of which %d last", name, r.Findings, len(r.Lasting()))
		}
	}
}
