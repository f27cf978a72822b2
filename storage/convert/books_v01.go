package convert

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// bookB596399 is the name of the only strategy of release b596399, and of the book that it becomes.
const bookB596399 = "naive"

var fieldB596399 = regexp.MustCompile(`"[A-Z]\w*":`)

// rulesB596399 returns a JSON value with the names of fields that trading rules have today.
func rulesB596399(text string) string {
	return fieldB596399.ReplaceAllStringFunc(text, func(name string) string {
		if name == `"Name":` {
			return `"symbol":`
		}
		return strings.ToLower(regexp.MustCompile(`(\w)([A-Z])`).ReplaceAllString(name, "${1}_$2"))
	})
}

// copyRulesB596399 copies the trading rules, also those in the definitions of studies.
func copyRulesB596399(ctx context.Context, tx sqlite.Tx) error {
	for _, c := range []struct{ query, put string }{
		{"SELECT symbol, rules FROM b596399.symbol_rules", "INSERT INTO symbol_rules (symbol, rules) VALUES (?, ?)"},
		{"SELECT name, definition FROM studies", "UPDATE studies SET definition = ?2 WHERE name = ?1"},
	} {
		rows, err := sqlite.Collect(ctx, tx, func(row sqlite.Scanner) (r [2]string, err error) { return r, row.Scan(&r[0], &r[1]) }, c.query)
		if err != nil {
			return err
		}
		for _, r := range rows {
			if _, err := tx.Exec(ctx, c.put, r[0], rulesB596399(r[1])); err != nil {
				return err
			}
		}
	}
	return nil
}

// copyBooksB596399 makes a book of the settings and positions of each symbol that was ever traded or configured.
func copyBooksB596399(ctx context.Context, tx sqlite.Tx) error {
	books, err := sqlite.Collect(ctx, tx, func(row sqlite.Scanner) (b converterB596399, err error) {
		var rules []byte
		s := strategy.DefaultSettings(bookB596399)
		var chunks, down, target, rebuy decimal.Decimal
		err = row.Scan(&b.symbol.Name, &s.Status, &s.Budget, &chunks, &down, &target, &rebuy, &rules, &b.epoch)
		s.Params = strategy.Params{"chunks": chunks, "buy_down_interval": down, "profit_target": target, "rebuy_interval": rebuy}
		b.settings = s
		if err == nil && len(rules) > 0 {
			err = json.Unmarshal(rules, &b.symbol)
		}
		return b, err
	}, `SELECT symbol, status, budget, chunks, buy_down_interval, profit_target, rebuy_interval,
			(SELECT rules FROM symbol_rules r WHERE r.symbol = t.symbol), coalesce((SELECT epoch FROM assignments a WHERE a.symbol = t.symbol), 0)
		FROM b596399.trading_settings t
		WHERE status <> 'off' OR budget <> '1000' OR chunks <> 5 OR buy_down_interval <> '0.0001' OR profit_target <> '0.002' OR rebuy_interval <> '0.001'
			OR EXISTS (SELECT 1 FROM b596399.positions p WHERE p.symbol = t.symbol) ORDER BY symbol`)
	if err != nil {
		return err
	}
	assets := make(map[string]*risk.Asset)
	for i := range books {
		if err := books[i].copy(ctx, tx, assets); err != nil {
			return fmt.Errorf("%s: %w", books[i].symbol.Name, err)
		}
	}
	for name, a := range assets {
		a.ResetLosses()
		if err := replicated.PutRisk(ctx, tx, "asset", name, a); err != nil {
			return err
		}
	}
	return nil
}

// converterB596399 converts the positions of one symbol.
type converterB596399 struct {
	symbol   exchange.Symbol
	settings strategy.Settings
	epoch    int64
	state    strategy.BookState
	slots    []slotB596399 // the strategy's memory
}

type slotB596399 struct {
	Lot       int  `json:"lot"`
	Triggered bool `json:"triggered,omitempty"`
}

// positionB596399 is a row of the old table.
type positionB596399 struct {
	id, state, profit string
	slot              int
	triggered         bool
	buy, sell         string // client order ids; empty: none
	start, end        exchange.Micros
}

func (c *converterB596399) copy(ctx context.Context, tx sqlite.Tx, assets map[string]*risk.Asset) error {
	text, err := json.Marshal(c.settings)
	if err != nil {
		return err
	}
	if _, err := tx.Exec(ctx, "INSERT INTO books (symbol, book, settings) VALUES (?, ?, ?)", c.symbol.Name, bookB596399, string(text)); err != nil {
		return err
	}
	positions, err := sqlite.Collect(ctx, tx, func(row sqlite.Scanner) (p positionB596399, err error) {
		return p, row.Scan(&p.id, &p.slot, &p.state, &p.triggered, &p.buy, &p.sell, &p.start, &p.end, &p.profit)
	}, `SELECT position_id, slot, state, rebuy_triggered, buy_client_id, sell_client_id, start_time, end_time, profit
		FROM b596399.positions WHERE symbol = ? ORDER BY start_time, position_id`, c.symbol.Name)
	if err != nil || len(positions) == 0 {
		return err
	}
	c.state = strategy.BookState{
		Symbol: c.symbol.Name, Book: bookB596399, Epoch: c.epoch, Revision: 1, Generation: 1,
		Totals: strategy.Totals{Asset: c.symbol.QuoteAsset},
	}
	for _, p := range positions {
		if err := c.copyPosition(ctx, tx, p); err != nil {
			return fmt.Errorf("position %s: %w", p.id, err)
		}
	}
	slices.SortFunc(c.slots, func(a, b slotB596399) int { return cmp.Compare(a.Lot, b.Lot) })
	if len(c.slots) > 0 {
		if c.state.Memory, err = json.Marshal(c.slots); err != nil {
			return err
		}
	}
	if err := replicated.PutBookState(ctx, tx, c.state); err != nil {
		return err
	}
	if err := replicated.DeleteOldPositions(ctx, tx, c.state, 0); err != nil {
		return err
	}
	if assets[c.symbol.QuoteAsset] == nil {
		assets[c.symbol.QuoteAsset] = new(risk.Asset)
	}
	sums := new(risk.Symbol)
	assets[c.symbol.QuoteAsset].ReplaceTotals(sums, &strategy.Totals{}, &c.state.Totals)
	return replicated.PutRisk(ctx, tx, "symbol", c.symbol.Name, sums)
}

func (c *converterB596399) copyPosition(ctx context.Context, tx sqlite.Tx, old positionB596399) error {
	p := &strategy.Position{Symbol: c.symbol.Name, Book: bookB596399, Number: c.state.NextNumber, Lot: old.slot, Start: old.start, End: old.end}
	if old.state == "open" {
		for slices.ContainsFunc(c.slots, func(s slotB596399) bool { return s.Lot == p.Lot }) {
			p.Lot++
		}
		c.slots = append(c.slots, slotB596399{p.Lot, old.triggered})
		if old.buy == "" {
			return nil // it waits for its buy order, as a slot without a position does
		}
	}
	if err := c.copyOrders(ctx, tx, p, old); err != nil {
		return err
	}
	profit, err := decimal.NewFromString(old.profit)
	if err != nil {
		return err
	}
	switch old.state {
	case "finished": // its profit does not include what was too little to be sold
		p.Cost, p.Held = p.Income.Sub(profit), decimal.Zero
	case "dropped":
		p.Bought, p.Cost, p.Sold, p.Income, p.Held = decimal.Zero, decimal.Zero, decimal.Zero, decimal.Zero, decimal.Zero
	}
	if err := replicated.PutPosition(ctx, tx, p, true); err != nil {
		return err
	}
	if old.state == "finished" && p.Bought.IsZero() { // another node has its orders
		if _, err := tx.Exec(ctx, "UPDATE positions SET finished = 1 WHERE symbol = ? AND book = ? AND number = ?", p.Symbol, p.Book, p.Number); err != nil {
			return err
		}
	}
	c.state.NextNumber++
	c.addTotals(p)
	return nil
}

func (c *converterB596399) addTotals(p *strategy.Position) {
	t := &c.state.Totals
	t.Cash = t.Cash.Add(p.Profit())
	for asset, fee := range p.Fees {
		if t.Fees == nil {
			t.Fees = make(map[string]decimal.Decimal)
		}
		t.Fees[asset] = t.Fees[asset].Add(fee)
	}
	if p.End != 0 {
		return
	}
	t.Positions++
	t.Held, t.Invested = t.Held.Add(p.Held), t.Invested.Add(p.Invested())
	for i := range p.Orders {
		t.Buying = t.Buying.Add(p.Orders[i].Unspent())
	}
}

// copyOrders adds the orders of a position, with what they have bought and sold. The ids of the orders begin with
// that of the position.
func (c *converterB596399) copyOrders(ctx context.Context, tx sqlite.Tx, p *strategy.Position, old positionB596399) error {
	prefix := "hh-" + old.id
	orders, err := market.QueryOrders(ctx, tx, " WHERE symbol = ? AND client_order_id BETWEEN ? AND ? ORDER BY order_time, order_id",
		p.Symbol, prefix+"-", prefix+".")
	if err != nil {
		return err
	}
	for _, id := range []string{old.buy, old.sell} {
		if id != "" && !slices.ContainsFunc(orders, func(o exchange.Order) bool { return o.ClientID == id }) {
			orders = append(orders, exchange.Order{Symbol: p.Symbol, ClientID: id, ListID: exchange.NoList, Type: exchange.Limit, Time: p.Start})
		}
	}
	for i, o := range orders {
		name := o.ClientID[strings.LastIndex(o.ClientID, "-")+1:] // such as B1
		attempt, err := strconv.ParseInt(name[1:], 36, 32)
		if err != nil {
			return fmt.Errorf("order %s: %w", o.ClientID, err)
		}
		if o.Side = exchange.Sell; name[0] == 'B' {
			o.Side = exchange.Buy
		}
		order := strategy.Order{Order: o, Attempt: int(attempt), State: strategy.Open, SendBy: o.Time}
		if order.Fills, err = market.QueryFills(ctx, tx, o.Symbol, o.ID); err != nil {
			return err
		}
		filled := decimal.Zero
		for i := range order.Fills {
			filled = filled.Add(order.Fills[i].Quantity)
			p.Apply(&order.Fills[i], &c.symbol)
		}
		// The trader queries the latest order of an open position, and then goes on with it.
		last := i == len(orders)-1
		switch {
		case old.state != "open", !last && o.Status.Done() && !filled.LessThan(o.ExecutedQuantity):
			order.State, order.Fills = strategy.Closed, nil
		case o.Status == "":
			order.State = strategy.Unknown
		}
		p.Orders = append(p.Orders, order)
	}
	p.Postings, p.Disposed = nil, strategy.Disposal{} // the cluster does not have strategy.V11 yet
	return nil
}
