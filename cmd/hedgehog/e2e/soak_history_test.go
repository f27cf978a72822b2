//go:build linux

package e2e_test

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/node/api"
)

// completeWithin is how long the nodes have to complete their history. OKX sends past orders slowly.
const completeWithin = 5 * time.Minute

// checkHistory checks that every node exports the trades, candles and fills that the exchange has, and gives the same
// backtest, although disks have been wiped. The cluster has been collecting since the given time, and trades no more.
func (s *soak) checkHistory(since time.Time) {
	s.t.Helper()
	// A run of under two minutes may not contain a whole candle yet.
	s.superviseUntil(since.Add(time.Second).Truncate(time.Minute).Add(2*time.Minute + 2*time.Second))
	began, rows := time.Now(), make(map[string]int)
	from, to := exchange.MicrosOf(since.Truncate(time.Second).Add(time.Second)), exchange.MicrosOf(began.Truncate(time.Second).Add(-time.Second))
	for _, listed := range s.c.verifier.symbols {
		symbol := listed.Name
		if s.c.okx {
			symbol = okxserver.Instrument(listed).Name
		}
		trades := s.exchangeTrades(listed.Name, from, to)
		expect := func(q api.ExportQuery, want []string) {
			q.Symbol = symbol
			rows[q.Kind] += len(want)
			for _, m := range s.c.running() {
				s.awaitExport(m, q, want, began.Add(completeWithin))
			}
		}
		expect(api.ExportQuery{Kind: "trades", FromUS: from, ToUS: to}, tradeRows(trades))
		expect(api.ExportQuery{Kind: "fills"}, fillRows(s.c.entries(), symbol))
		for _, minutes := range exchange.CandleMinutes {
			if first, end := exchange.CandleStart(from, minutes)+exchange.Minutes(minutes), exchange.CandleStart(to, minutes); first < end {
				expect(api.ExportQuery{Kind: "candles", Minutes: minutes, FromUS: first, ToUS: end}, candleRows(trades, minutes, first, end))
			}
		}
		s.checkBacktests(api.BacktestRequest{Symbol: symbol, Book: "naive", FromUS: from, ToUS: to}, len(trades))
	}
	if rows["trades"] == 0 || rows["candles"] == 0 || rows["fills"] == 0 {
		s.t.Errorf("history: compared %v, want some of each kind", rows)
	}
	s.t.Logf("compared the exports of each node with the exchange in %s: %v", time.Since(began).Round(time.Second), rows)
}

// exchangeTrades returns the exchange's trades in [from, to).
func (s *soak) exchangeTrades(symbol string, from, to exchange.Micros) (trades []exchange.TradeEvent) {
	s.t.Helper()
	for t, err := range exchange.TradeRange(s.t.Context(), s.c.verifier.client, symbol, 1, 0) {
		check(s.t, err)
		if from <= t.TradeTime && t.TradeTime < to {
			trades = append(trades, *t)
		}
	}
	return trades
}

// comparedColumns are the columns of each export that the functions below compute.
var comparedColumns = map[string][]string{
	"trades":  {"trade_id", "price", "quantity", "trade_time", "buyer_is_maker"},
	"fills":   {"order_id", "trade_id", "side", "price", "quantity", "commission", "commission_asset"},
	"candles": {"start_time", "open", "high", "low", "close", "volume", "trades"},
}

// comparedTime has milliseconds, like the times of OKX.
const comparedTime = "2006-01-02T15:04:05.000"

func rowOf(cells ...any) string { return strings.TrimSpace(fmt.Sprintln(cells...)) }

func tradeRows(trades []exchange.TradeEvent) (rows []string) {
	for _, t := range trades {
		rows = append(rows, rowOf(t.ID, t.Price.Decimal(), t.Quantity.Decimal(), t.TradeTime.Time().Format(comparedTime), t.BuyerIsMaker))
	}
	return rows
}

func fillRows(journal []sim.JournalEntry, symbol string) (rows []string) {
	for _, e := range journal {
		if e.Event == sim.JournalFill && e.Symbol == symbol {
			rows = append(rows, rowOf(e.OrderID, e.TradeID, e.Side, e.Price, e.Quantity, e.Commission, e.CommissionAsset))
		}
	}
	return rows
}

// candleRows builds the candles that start in [first, end).
func candleRows(trades []exchange.TradeEvent, minutes int, first, end exchange.Micros) (rows []string) {
	for start := first; start < end; start += exchange.Minutes(minutes) {
		var prices []decimal.Decimal
		volume := decimal.Zero
		for _, t := range trades {
			if start <= t.TradeTime && t.TradeTime < start+exchange.Minutes(minutes) {
				prices, volume = append(prices, t.Price.Decimal()), volume.Add(t.Quantity.Decimal())
			}
		}
		if n := len(prices); n > 0 {
			high, low := slices.MaxFunc(prices, decimal.Decimal.Cmp), slices.MinFunc(prices, decimal.Decimal.Cmp)
			rows = append(rows, rowOf(start.Time().Format(comparedTime), prices[0], high, low, prices[n-1], volume, n))
		}
	}
	return rows
}

// awaitExport fails the test unless a node exports the wanted rows by the deadline.
func (s *soak) awaitExport(m *member, q api.ExportQuery, want []string, deadline time.Time) {
	s.t.Helper()
	slices.Sort(want)
	for first := true; ; first = false {
		got, err := s.exported(m, q)
		if err == nil && slices.Equal(got, want) {
			return
		}
		lacking, extra := without(want, got...), without(got, want...)
		text := fmt.Sprintf("history: %s exports %d of %d %s of %s (error: %v); it lacks %q and adds %q", m.name, len(got), len(want), q.Kind, q.Symbol,
			err, lacking[:min(len(lacking), maxReported)], extra[:min(len(extra), maxReported)])
		if time.Now().After(deadline) {
			s.t.Error(text)
			return
		}
		if first {
			s.t.Log("at first,", text)
		}
		s.superviseUntil(time.Now().Add(2 * time.Second))
	}
}

// exported returns the compared columns of an export, sorted.
func (s *soak) exported(m *member, q api.ExportQuery) (rows []string, err error) {
	var file bytes.Buffer
	if _, err := m.client.Export(s.t.Context(), q, &file); err != nil {
		return nil, err
	}
	records, err := csv.NewReader(&file).ReadAll()
	check(s.t, err)
	for _, record := range records[1:] {
		var cells []any
		for _, column := range comparedColumns[q.Kind] {
			cell := record[slices.Index(records[0], column)]
			if strings.HasSuffix(column, "_time") {
				cell = cell[:len(comparedTime)]
			}
			cells = append(cells, cell)
		}
		rows = append(rows, rowOf(cells...))
	}
	slices.Sort(rows)
	return rows, nil
}

// checkBacktests checks that all nodes get the same result from the given number of trades.
func (s *soak) checkBacktests(r api.BacktestRequest, trades int) {
	s.t.Helper()
	var first []byte
	for _, m := range s.c.running() {
		chart, err := m.client.Preview(s.t.Context(), r)
		if err != nil || chart.Result.Trades != int64(trades) {
			s.t.Errorf("history: %s backtests %s on %d of %d trades: %v %v", m.name, r.Symbol, chart.Result.Trades, trades, chart.Gaps, err)
			continue
		}
		result, err := json.Marshal(chart.Result)
		check(s.t, err)
		if first == nil {
			first = result
		}
		if !bytes.Equal(result, first) {
			s.t.Errorf("history: the backtest of %s on %s is\n%.2000s\nand on another node\n%.2000s", r.Symbol, m.name, result, first)
		}
	}
}
