package basket

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

const (
	historyDays = 30 // that a symbol must have been listed; the range of its price is that of these days
	volumeDays  = 7  // whose mean volume ranks a symbol
)

var (
	minRange = decimal.New(2, -2) // (highest - lowest) / lowest price: stable coins have less
	maxTick  = decimal.New(1, -3) // tick size / price: with more, one tick costs more than the commission
)

// The reasons why a symbol has no rank. That of a halted symbol is exchange.Symbol.Halted.
const (
	Excluded  = "left out by you"
	Leveraged = "leveraged token"
	TooNew    = "listed for less than 30 days"
	NoTrades  = "no trades in 7 days"
	Stable    = "price moved less than 2 % in 30 days"
	Coarse    = "one tick is more than 0.1 % of the price"
)

// Market is what is known of a symbol.
type Market struct {
	Symbol exchange.Symbol
	// Days are its daily candles, oldest first. The latest Candles are enough. Days without trades may be missing.
	Days []exchange.Candle
}

// Choice is the rank of a symbol, or the reason why it has none.
type Choice struct {
	Symbol string `json:"symbol"`
	// Volume is the mean daily volume of the last 7 days, in the quote asset.
	Volume decimal.Decimal `json:"volume"`
	// Rank is 1 for the highest volume. A symbol that is left out has none.
	Rank int `json:"rank,omitempty"`
	// In is true for a member.
	In bool `json:"in"`
	// Reason is why the symbol is left out, whatever its volume.
	Reason string `json:"reason,omitempty"`
}

// Choose returns the choice for the day that contains now: all spot symbols of the quote asset by rank, and then those that
// are left out. It ignores candles of that day and later ones. members are those of the previous choice. They stay up
// to StayRank, so that symbols near the limit do not come and go every day. The best others fill the rest.
func (r Rule) Choose(now exchange.Micros, markets []Market, members []string) []Choice {
	markets = slices.DeleteFunc(slices.Clone(markets), func(m Market) bool { return !r.Covers(&m.Symbol) })
	bases := make(map[string]bool, len(markets))
	for _, m := range markets {
		bases[m.Symbol.BaseAsset] = true
	}
	var ranked, out []Choice
	for _, m := range markets {
		p := r.summarize(m.Days, r.Day(now))
		c := Choice{Symbol: m.Symbol.Name, Volume: p.volume}
		c.Reason = r.reject(&m.Symbol, &p, bases, slices.Contains(members, c.Symbol))
		if c.Reason == "" {
			ranked = append(ranked, c)
		} else {
			out = append(out, c)
		}
	}
	byVolume := func(a, b Choice) int { return cmp.Or(b.Volume.Cmp(a.Volume), strings.Compare(a.Symbol, b.Symbol)) }
	slices.SortFunc(ranked, byVolume)
	slices.SortFunc(out, byVolume)
	free := r.Top
	for i := range ranked {
		c := &ranked[i]
		c.Rank = i + 1
		if free > 0 && c.Rank <= r.StayRank() && slices.Contains(members, c.Symbol) {
			c.In, free = true, free-1
		}
	}
	for i := range ranked {
		if c := &ranked[i]; free > 0 && !c.In {
			c.In, free = true, free-1
		}
	}
	return append(ranked, out...)
}

// In returns the members of a choice, sorted by name.
func In(all []Choice) []string {
	var in []string
	for _, c := range all {
		if c.In {
			in = append(in, c.Symbol)
		}
	}
	slices.Sort(in)
	return in
}

// summary is what the closed candles of a symbol say.
type summary struct {
	old             bool            // listed for historyDays
	low, high, last decimal.Decimal // prices in these days
	volume          decimal.Decimal
}

func (r Rule) summarize(days []exchange.Candle, today exchange.Micros) (s summary) {
	since := today - historyDays*r.Length()
	s.old = len(days) > 0 && days[0].StartTime <= since
	for i := range days {
		d := &days[i]
		if d.StartTime < since || d.StartTime >= today || d.Volume.Sign() <= 0 {
			continue
		}
		if s.last.IsZero() {
			s.low = d.Low
		}
		s.low, s.high, s.last = decimal.Min(s.low, d.Low), decimal.Max(s.high, d.High), d.Close
		if d.StartTime >= today-volumeDays*r.Length() {
			// Candles have their volume in the base asset only. The mean of three prices stands for the average price.
			s.volume = s.volume.Add(d.Volume.Mul(d.High.Add(d.Low).Add(d.Close)))
		}
	}
	s.volume = s.volume.DivRound(decimal.NewFromInt(3*volumeDays), exchange.UnitPlaces)
	return s
}

// reject returns the reason why a symbol cannot be a member, or an empty string.
func (r Rule) reject(s *exchange.Symbol, past *summary, bases map[string]bool, member bool) string {
	switch {
	case r.Excludes(s):
		return Excluded
	case s.Halted() != "" && (!member || s.Status == exchange.StatusDelisted):
		// Members stay, since a halt is often maintenance of the whole exchange. In a long one their volume falls.
		return s.Halted()
	case leveraged(s.BaseAsset, bases):
		return Leveraged
	case !past.old:
		return TooNew
	case past.volume.Sign() <= 0:
		return NoTrades
	case past.high.Sub(past.low).LessThan(past.low.Mul(minRange)):
		return Stable
	case s.Filters.TickSize.GreaterThan(past.last.Mul(maxTick)):
		return Coarse
	}
	return ""
}

// Excludes reports whether Without names a symbol or its base asset.
func (r Rule) Excludes(s *exchange.Symbol) bool {
	return slices.ContainsFunc(r.Without, func(name string) bool { return isCalled(s, name) })
}

// isCalled reports whether name is the base asset of a symbol, or the symbol as Binance or OKX would write it.
func isCalled(s *exchange.Symbol, name string) bool {
	rest, found := strings.CutPrefix(name, s.BaseAsset)
	return name == s.Name || found && (rest == "" || strings.TrimPrefix(rest, "-") == s.QuoteAsset)
}

// leveragedName matches BTCUP and ETHBEAR of Binance, and BTC3L of OKX. The underlying asset has three letters or
// more: JUP is no token of J.
var leveragedName = regexp.MustCompile(`^(.{3,}?)(?:UP|DOWN|BULL|BEAR|[1-9][0-9]?[LS])$`)

// leveraged reports whether an asset is named like a leveraged token of one of the bases.
func leveraged(asset string, bases map[string]bool) bool {
	match := leveragedName.FindStringSubmatch(asset)
	return match != nil && bases[match[1]]
}
