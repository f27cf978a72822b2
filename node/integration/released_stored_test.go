package integration_test

import (
	"crypto/sha256"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
)

// describeStored describes what a database has, in a way that does not change with later versions: the rows of large
// tables by their number and a digest, the rest in full.
func describeStored(t *testing.T, db *storage.DB) string {
	t.Helper()
	var text strings.Builder
	state, err := db.Replicated.ClusterState(t.Context())
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(err)
	for _, s := range state.Settings {
		if s.Streaming || s.Aggregating || s.Collecting != (replicated.Collecting{}) {
			fmt.Fprintf(&text, "settings %s: %t %t {TradeEvents:%t Orders:%t OHLC:%t}\n", s.Symbol, s.Streaming, s.Aggregating, s.Collecting.TradeEvents, s.Collecting.Orders, s.Collecting.OHLC)
		}
		for _, b := range s.Books {
			fmt.Fprintf(&text, "book %s %s: %s %s %s", s.Symbol, b.Book, b.Strategy, b.Status, b.Budget)
			for _, name := range slices.Sorted(maps.Keys(b.Params)) {
				fmt.Fprintf(&text, " %s=%s", name, b.Params[name])
			}
			fmt.Fprintf(&text, " %s %s %s\n", b.StopLoss, b.TrailingStop, b.TakeProfit)
		}
	}
	for _, token := range state.Tokens {
		fmt.Fprintf(&text, "token %s: %s %s\n", token.Name, token.Role, token.Hash)
	}
	safety, err := db.Replicated.RiskState(t.Context())
	check(err)
	fmt.Fprintf(&text, "halt: %q\n", safety.Halt.Level)
	for _, asset := range slices.Sorted(maps.Keys(safety.Limits.Assets)) {
		l := safety.Limits.Assets[asset]
		fmt.Fprintf(&text, "limits %s: %s %s %s %s %s\n", asset, l.Budget, l.SymbolBudget, l.DailyLoss, l.Drawdown, l.Reserve)
	}
	if most := safety.Limits.Leverage; most != nil { // since release 0.12
		fmt.Fprintf(&text, "leverage limit: %d\n", *most)
	}
	if s := safety.Account.Switch; s.Time != 0 { // since release 0.12
		fmt.Fprintf(&text, "switch to %s: at %d, prices since %d, %q\n", safety.Account.Exchange, s.Time, s.PricesSince, s.Abandoned)
	}
	former, err := db.Replicated.FormerAccounts(t.Context())
	check(err)
	for _, a := range former { // since release 0.13
		fmt.Fprintf(&text, "former account %s: %s from %d to %d, traded since %d\n", a.Exchange, a.Money, a.Start, a.End, a.TradingSince)
	}
	scripts, err := db.Replicated.Scripts(t.Context())
	check(err)
	for _, s := range scripts {
		fmt.Fprintf(&text, "script %s %d: %x\n", s.Name, s.Version, sha256.Sum256([]byte(s.Source)))
	}
	baskets, err := db.Replicated.Baskets(t.Context())
	check(err)
	for _, b := range baskets {
		fmt.Fprintf(&text, "basket %s: %s %s %s, %d of the top %d in %s without %v\n", b.Name(), b.Settings.Strategy, b.Settings.Status, b.Settings.Budget, b.Hold, b.Top, b.Quote, b.Without)
		if b.Follow == nil {
			continue
		}
		fmt.Fprintf(&text, "portfolio %s: %s put in, secret %s\n", b.Name(), b.Follow.Funded, b.SecretHash)
		if b.FormerSecretHash != "" { // since release 0.14
			fmt.Fprintf(&text, "former secret %s: %s\n", b.Name(), b.FormerSecretHash)
		}
		for _, symbol := range b.Follow.Symbols() {
			m := b.Follow.Members[symbol]
			fmt.Fprintf(&text, "weight %s %s: %s since %d\n", b.Name(), symbol, m.Weight, m.Time)
			if m.Began != 0 { // since release 0.12
				fmt.Fprintf(&text, "trade %s %s: began at %d\n", b.Name(), symbol, m.Began)
			}
			if s := m.Sender; s.Time != 0 { // since release 0.13
				fmt.Fprintf(&text, "sender %s %s: %s to %s at %d, last stop %s\n", b.Name(), symbol, s.Before, s.After, s.Time, m.LastStop)
			}
			if m.Sender.Assumed { // since release 0.14
				fmt.Fprintf(&text, "sender %s %s: its first position is assumed\n", b.Name(), symbol)
			}
		}
		signals, err := db.Replicated.Signals(t.Context(), b.Name(), 100)
		check(err)
		for _, r := range signals {
			fmt.Fprintf(&text, "signal %s %d: %s from %s at %d, %v, %s, traded %v\n", b.Name(), r.Number, r.ID, r.Source, r.Time, r.Weights, r.Fate, r.Traded)
			if len(b.Follow.Perpetuals()) > 0 { // since release 0.12
				fmt.Fprintf(&text, "ignored: %v\n", r.Ignored)
			}
			if r.IsLink() { // since release 0.13
				fmt.Fprintf(&text, "link %s %s: %s to %s\n", b.Name(), r.ID, r.From, r.To)
			}
		}
	}
	earnings, err := db.Replicated.Earnings(t.Context(), "")
	check(err)
	for _, e := range earnings {
		fmt.Fprintf(&text, "profit %s %s: %s in %d positions, %d open\n", e.Symbol, e.Book, e.Profit, e.Finished, e.Open)
	}
	open, err := db.Replicated.OpenPositions(t.Context(), "")
	check(err)
	var ids []string
	for _, p := range open {
		if p.UserExits { // since release 0.11
			fmt.Fprintf(&text, "own exits %s %s: %s to %s, keeps %s, trailed from %d, take-profit waits: %t, %d postings\n",
				p.Symbol, p.Book, p.Stop, p.Target, p.Part.Keep, p.TrailStart.Time, p.TakeProfitWaits, len(p.Postings))
		}
		if p.Origin != nil && !p.Origin.Held.IsZero() { // since release 0.13
			fmt.Fprintf(&text, "resized %s %s: from %s contracts\n", p.Symbol, p.Book, p.Origin.Held)
		}
		for _, o := range p.Orders {
			ids = append(ids, o.ClientID)
		}
	}
	slices.Sort(ids)
	fmt.Fprintf(&text, "orders of open positions: %s\n", strings.Join(ids, " "))
	digest(t, &text, "orders", db.Market.SelectOrders(t.Context(), sqlite.Selection{}), func(o exchange.Order) string {
		return fmt.Sprintln(o.Symbol, o.ID, o.ClientID, o.Side, o.Status, o.Price, o.OriginalQuantity, o.ExecutedQuantity, o.QuoteQuantity, o.Time, o.UpdateTime)
	})
	digest(t, &text, "fills", db.Market.SelectFills(t.Context(), sqlite.Selection{}), func(f exchange.Fill) string {
		return fmt.Sprintln(f.Symbol, f.OrderID, f.TradeID, f.Side, f.Price, f.Quantity, f.Commission, f.CommissionAsset, f.Maker, f.Time)
	})
	digest(t, &text, "candles", db.Market.SelectCandles(t.Context(), sqlite.Selection{}, 0), func(c exchange.Candle) string {
		return fmt.Sprintln(c.Symbol, c.Minutes, c.StartTime, c.Open, c.High, c.Low, c.Close, c.Volume, c.Trades)
	})
	digest(t, &text, "trades", db.Market.SelectTrades(t.Context(), sqlite.Selection{}), func(e exchange.TradeEvent) string {
		return fmt.Sprintln(e.Symbol, e.ID, e.Price, e.Quantity, e.TradeTime, e.BuyerIsMaker)
	})
	books, err := db.Replicated.BookStates(t.Context(), "SOLUSDT")
	check(err)
	for _, b := range books {
		if b.Running.Time != 0 { // since release 0.13
			fmt.Fprintf(&text, "run %s %s: since %d with the settings %d\n", b.Symbol, b.Book, b.Running.Time, b.Running.Settings)
		}
	}
	return text.String()
}

// digest writes the number of rows, and a digest of their text.
func digest[T any](t *testing.T, to *strings.Builder, name string, rows iter.Seq2[T, error], line func(T) string) {
	t.Helper()
	sum, count := sha256.New(), 0
	for row, err := range rows {
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprint(sum, line(row))
		count++
	}
	fmt.Fprintf(to, "%s: %d %x\n", name, count, sum.Sum(nil))
}

// lostContent compares two decoded JSON values, and describes each part of the former one that is missing or has changed.
// Objects may have gained fields.
func lostContent(at string, is, was any) (found []string) {
	switch was := was.(type) {
	case map[string]any:
		is, ok := is.(map[string]any)
		if !ok {
			break
		}
		for _, name := range slices.Sorted(maps.Keys(was)) {
			if value, ok := is[name]; ok {
				found = append(found, lostContent(at+"."+name, value, was[name])...)
			} else {
				found = append(found, fmt.Sprintf("%s.%s: missing, was %s", at, name, layOut(was[name], "")))
			}
		}
		return found
	case []any:
		is, ok := is.([]any)
		if !ok || len(is) != len(was) {
			break
		}
		for i := range was {
			found = append(found, lostContent(fmt.Sprintf("%s[%d]", at, i), is[i], was[i])...)
		}
		return found
	default:
		if is == was {
			return nil
		}
	}
	return []string{fmt.Sprintf("%s: %s, was %s", at, layOut(is, ""), layOut(was, ""))}
}
