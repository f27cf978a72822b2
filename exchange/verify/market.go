package verify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"hedgehog/exchange"
)

// marketChecks need no API key.
var marketChecks = []check{
	{"server time", serverTime},
	{"exchange info", exchangeInfo},
	{"request weight", requestWeight},
	{"past trades", pastTrades},
	{"candles", candles},
	{"trade stream", tradeStream},
	{"unknown symbol", unknownSymbol},
	{"stream requests and pings", streamRequests},
}

// binanceChecks are those of marketChecks that only Binance's protocol can pass.
var binanceChecks = []string{"request weight", "stream requests and pings"}

// unlisted returns a valid name of a symbol that the exchange does not list.
func (s *session) unlisted() string {
	if s.OKXFutures != nil {
		return "NOBODY-USDT" + exchange.PerpetualSuffix
	}
	if s.OKX != nil {
		return "NOBODY-USDT"
	}
	if s.Futures != nil {
		return "NOBODYUSDT" + exchange.PerpetualSuffix
	}
	return "NOBODYUSDT"
}

// maxCandles is the number of candles that are requested, the largest possible one.
const maxCandles = 1000

func serverTime(ctx context.Context, s *session) error {
	first, err := s.Exchange.ServerTime(ctx)
	if err != nil {
		return stopError{err}
	}
	second, err := s.Exchange.ServerTime(ctx)
	if err != nil {
		return err
	}
	if first.IsZero() || second.Before(first) {
		s.differ("a time that does not decrease", "%s after %s", second, first)
	}
	s.result.Note = fmt.Sprintf("differs from the local clock by %s", time.Until(second).Abs().Round(time.Millisecond))
	return nil
}

func exchangeInfo(ctx context.Context, s *session) error {
	info, err := s.Exchange.ExchangeInfo(ctx)
	if err != nil {
		return s.stop(err)
	}
	s.result.Note = fmt.Sprintf("%d symbols", len(info.Symbols))
	invalid := slices.DeleteFunc(slices.Clone(info.Skipped), func(s exchange.SkippedSymbol) bool { return errors.Is(s.Reason, exchange.ErrSymbolNotSupported) })
	if len(invalid) > 0 { // no difference, since nodes trade the others
		s.result.Note += fmt.Sprintf("; %d more cannot be read, such as %q: %v", len(invalid), invalid[0].Name, invalid[0].Reason)
	}
	for _, kind := range []string{"REQUEST_WEIGHT", "ORDERS"} {
		if s.OKX == nil && !slices.ContainsFunc(info.RateLimits, func(l exchange.RateLimit) bool { return l.Type == kind && l.Limit > 0 }) {
			s.differ("a rate limit "+kind, "%+v", info.RateLimits)
		}
	}
	symbol, err := info.Symbol(s.Symbol)
	if err != nil {
		return stopError{err}
	}
	if reason := symbol.Halted(); reason != "" {
		return stopError{fmt.Errorf("%s: %s; choose another symbol", symbol.Name, reason)}
	}
	s.symbol = symbol
	for _, other := range info.Symbols {
		if other.Name != symbol.Name && other.Halted() == "" {
			s.other = other.Name
			break
		}
	}
	f := symbol.Filters
	if f.TickSize.Sign() <= 0 || f.StepSize.Sign() <= 0 || s.OKX == nil && (f.NotionalFilter == "" || f.MinNotional.Sign() <= 0) {
		s.differ("the filters PRICE_FILTER, LOT_SIZE and NOTIONAL or MIN_NOTIONAL of "+symbol.Name, "%+v", f)
	}
	return nil
}

// minMicros is a time in 1973 in microseconds, and in 5138 in milliseconds.
const minMicros = 1e14

func requestWeight(ctx context.Context, s *session) error {
	if s.Traffic == nil {
		return skipError("the exchange is in the same process")
	}
	if _, err := s.Exchange.ServerTime(ctx); err != nil {
		return err
	}
	s.result.Note = "used in this minute: " + s.checkCount("X-MBX-USED-WEIGHT-1M")
	if s.Futures != nil { // it has only milliseconds
		return nil
	}
	var response struct {
		ServerTime int64 `json:"serverTime"`
	}
	if _, body := s.Traffic.lastResponse(); json.Unmarshal(body, &response) != nil || response.ServerTime < minMicros {
		s.differ("a server time in microseconds, as requested by X-MBX-TIME-UNIT", "%s", body)
	}
	return nil
}

// checkCount checks that the last response has a count in the header, which it returns.
func (s *session) checkCount(header string) string {
	if s.Traffic == nil || s.OKX != nil {
		return ""
	}
	all, _ := s.Traffic.lastResponse()
	value := all.Get(header)
	if count, err := strconv.Atoi(value); err != nil || count < 1 {
		s.differ("a count in the header "+header, "%q", value)
	}
	return value
}

func pastTrades(ctx context.Context, s *session) error {
	trades, err := s.Exchange.TradesFrom(ctx, s.symbol.Name, 0, exchange.TradePageSize)
	if err != nil {
		return err
	}
	if len(trades) == 0 {
		return skipError("there are no trades yet")
	}
	newest := trades[len(trades)-1]
	if s.market, err = exchange.ParseAmount(newest.Price.String()); err != nil {
		return err
	}
	s.checkTrades("the newest trades", exchange.Backfill, trades)
	for _, page := range []struct {
		name  string
		from  int64
		limit int
		want  []exchange.TradeEvent
	}{
		{"a page from an id", trades[len(trades)/2].ID, 10, trades[len(trades)/2:]},
		{"a page from an id in the future", newest.ID + 1_000_000, 10, nil},
	} {
		if page.from <= 0 {
			continue
		}
		got, err := s.Exchange.TradesFrom(ctx, s.symbol.Name, page.from, page.limit)
		if err != nil {
			return fmt.Errorf("%s: %w", page.name, err)
		}
		s.checkTrades(page.name, exchange.Backfill, got)
		if want := page.want[:min(len(page.want), page.limit)]; len(got) < len(want) || len(want) == 0 && len(got) > 0 {
			s.differ(fmt.Sprintf("%s %d: %d trades", page.name, page.from, len(want)), "%d", len(got))
		} else {
			s.sameTrades(want, got[:len(want)])
		}
	}
	s.result.Note = fmt.Sprintf("%d up to id %d", len(trades), newest.ID)
	return nil
}

// checkTrades checks that the ids of the trades rise by one, and their source.
func (s *session) checkTrades(name string, source exchange.Source, trades []exchange.TradeEvent) {
	for i, t := range trades {
		if t.Symbol != s.symbol.Name || t.TradeTime <= 0 || t.Source != source || i > 0 && t.ID != trades[i-1].ID+1 {
			s.differ(fmt.Sprintf("%s: %s trades of %s with ids that rise by one", name, source, s.symbol.Name), "%s %s after id %d", t.Source, describe(t), trades[max(i-1, 0)].ID)
			return
		}
	}
}

// sameTrades checks that the trades from two sources are equal.
func (s *session) sameTrades(want, got []exchange.TradeEvent) {
	for i := range want {
		same := describe(want[i]) == describe(got[i])
		if s.Futures != nil { // the sources can aggregate different fills under one id
			same = want[i].ID == got[i].ID && want[i].Price == got[i].Price
		}
		if !same {
			s.differ(describe(want[i]), "%s", describe(got[i]))
			return
		}
	}
}

// describe formats the fields that a trade has in all sources. The time is in milliseconds.
func describe(t exchange.TradeEvent) string {
	return fmt.Sprintf("trade %d of %s: %s at %s, time %d, buyer is maker: %t", t.ID, t.Symbol, t.Quantity, t.Price, t.TradeTime.Millis(), t.BuyerIsMaker)
}

func candles(ctx context.Context, s *session) error {
	newest, err := s.Exchange.TradesFrom(ctx, s.symbol.Name, 0, 1)
	if err != nil {
		return err
	}
	if len(newest) == 0 {
		return skipError("there are no trades yet")
	}
	for _, minutes := range exchange.CandleMinutes {
		start := exchange.CandleStart(newest[0].TradeTime, minutes)
		found, err := await(ctx, func() (bool, error) {
			candles, err := s.Exchange.Candles(ctx, s.symbol.Name, minutes, maxCandles)
			s.checkCandles(minutes, candles)
			return len(candles) > 0 && candles[len(candles)-1].StartTime >= start, err
		})
		if err != nil {
			return err
		}
		if !found {
			s.differ(fmt.Sprintf("the last candle of %d minutes has the newest trade within %s", minutes, lag), "it is older than %s", start.Time())
		}
	}
	return nil
}

// checkCandles checks that candles follow each other, and those without trades.
func (s *session) checkCandles(minutes int, candles []exchange.Candle) {
	if len(candles) > maxCandles {
		s.differ(fmt.Sprintf("at most %d candles", maxCandles), "%d", len(candles))
	}
	for i, c := range candles {
		if c.Symbol != s.symbol.Name || c.Minutes != minutes || exchange.CandleStart(c.StartTime, minutes) != c.StartTime || c.Low.GreaterThan(c.High) {
			s.differ(fmt.Sprintf("a candle of %s of %d minutes", s.symbol.Name, minutes), "%+v", c)
			return
		}
		if i == 0 {
			continue
		}
		next := candles[i-1].Next()
		if c.StartTime != next.StartTime || c.Trades == 0 && !(c.High.Equal(next.High) && c.Low.Equal(next.Low) && c.Volume.IsZero()) {
			s.differ(fmt.Sprintf("the candle after %+v", candles[i-1]), "%+v", c)
			return
		}
	}
}

func unknownSymbol(ctx context.Context, s *session) error {
	unlisted := s.unlisted()
	_, err := s.Exchange.TradesFrom(ctx, unlisted, 0, 10)
	s.wantError("trades of "+unlisted, err, exchange.ErrUnknownSymbol)
	_, err = s.Exchange.Candles(ctx, unlisted, 1, 10)
	s.wantError("candles of "+unlisted, err, exchange.ErrUnknownSymbol)
	err = s.Exchange.StreamTrades(ctx, unlisted, newTradeSink())
	s.wantError("stream of the trades of "+unlisted, err, exchange.ErrUnknownSymbol)
	return nil
}
