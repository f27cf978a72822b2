//go:build linux

package e2e_test

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/node/checkertest"
	"hedgehog/strategy"
)

// operator changes settings, moves symbols and drains nodes during storms. It sends each request to a random
// node, and records the history of the settings.
type operator struct {
	s       *soak
	random  *rand.Rand
	clients []*api.Client
	history checkertest.History // of the budgets
	budgets int                 // number of budgets sent so far
	// keepVoters prevents drains. It must not change while the operator is started.
	keepVoters bool
	// acknowledged and unanswered are the numbers of successful and failed requests of any kind.
	acknowledged, unanswered int
}

// operatorPatience is the timeout of the operator's requests.
const operatorPatience = 3 * time.Second

func newOperator(s *soak) *operator {
	o := &operator{s: s, random: rand.New(rand.NewPCG(s.seed, 2))}
	for _, name := range s.names {
		o.clients = append(o.clients, s.c.members[name].client)
	}
	return o
}

// start makes random changes in a goroutine until stop is called.
func (o *operator) start() (stop func()) {
	ctx, cancel := context.WithCancel(o.s.t.Context())
	var working sync.WaitGroup
	working.Go(func() {
		for {
			timer := time.NewTimer(200*time.Millisecond + time.Duration(o.random.Int64N(int64(800*time.Millisecond))))
			select {
			case <-timer.C:
				o.change(ctx)
			case <-ctx.Done():
				timer.Stop()
				return
			}
		}
	})
	return func() {
		cancel()
		working.Wait()
	}
}

// change makes a random change.
func (o *operator) change(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, operatorPatience)
	defer cancel()
	client := o.clients[o.random.IntN(len(o.clients))]
	node := o.s.names[o.random.IntN(len(o.s.names))]
	symbol := o.s.c.symbols[o.random.IntN(len(o.s.c.symbols))]
	var err error
	switch o.random.IntN(10) {
	case 0:
		if o.keepVoters {
			return
		}
		_, err = client.ChangeNode(ctx, "drain", api.NodeRequest{Node: node})
	case 1:
		_, err = client.ChangeNode(ctx, "undrain", api.NodeRequest{Node: node})
	case 2:
		_, err = client.Pin(ctx, api.PinRequest{Symbols: []string{symbol}, Node: node})
	case 3:
		_, err = client.Pin(ctx, api.PinRequest{Symbols: []string{symbol}})
	case 4:
		_, err = client.Assign(ctx, api.AssignRequest{Symbols: []string{symbol}, Node: node})
	case 5:
		_, err = client.ChangeNode(ctx, "transfer-leader", api.NodeRequest{})
	case 6:
		err = o.readBudget(ctx, client, symbol)
	default:
		err = o.setBudget(ctx, client, symbol)
	}
	if err != nil {
		o.unanswered++
	} else {
		o.acknowledged++
	}
}

// setBudget sets the symbol's budget to a value that it has not used before.
func (o *operator) setBudget(ctx context.Context, client *api.Client, symbol string) error {
	o.budgets++
	budget := decimal.New(100_000-int64(o.budgets), -2) // at most checkertest.Config.Budget
	call := o.history.Invoke(now(), checkertest.Call{Client: "operator", Key: symbol, Write: map[string]string{"budget": budget.String()}})
	_, err := client.Change(ctx, symbol, api.Change{Book: "naive", Trading: json.RawMessage(`{"budget":"` + budget.String() + `"}`)})
	if err == nil {
		o.history.Return(now(), call, nil)
	}
	return err
}

// readBudget reads the symbol's budget from a node.
func (o *operator) readBudget(ctx context.Context, client *api.Client, symbol string) error {
	call := o.history.Invoke(now(), checkertest.Call{Client: "operator", Key: symbol, Stale: true})
	settings, err := client.Symbol(ctx, symbol)
	if err == nil {
		naive := slices.IndexFunc(settings.Books, func(b strategy.Settings) bool { return b.Book == "naive" })
		if naive < 0 {
			return errors.New("the node does not have the book yet")
		}
		o.history.Return(now(), call, map[string]string{"budget": settings.Books[naive].Budget.String()})
	}
	return err
}

func now() exchange.Micros { return exchange.MicrosOf(time.Now()) }

// undo removes all drains and pins.
func (o *operator) undo() {
	o.s.t.Helper()
	for _, name := range o.s.names {
		o.retry("undrain "+name, func(ctx context.Context, client *api.Client) error {
			_, err := client.ChangeNode(ctx, "undrain", api.NodeRequest{Node: name})
			return err
		})
	}
	o.retry("unpin all", func(ctx context.Context, client *api.Client) error {
		_, err := client.Pin(ctx, api.PinRequest{Symbols: o.s.c.symbols})
		return err
	})
}

// retry repeats a request until it succeeds.
func (o *operator) retry(what string, ask func(context.Context, *api.Client) error) {
	o.s.t.Helper()
	eventuallyEvery(o.s.t, 100*time.Millisecond, what, func() bool {
		ctx, cancel := context.WithTimeout(o.s.t.Context(), operatorPatience)
		defer cancel()
		return ask(ctx, o.clients[o.random.IntN(len(o.clients))]) == nil
	})
}

// checkHistory adds the final budgets in the databases of all nodes to the history, and checks that it is
// linearizable: one order of the changes, which includes all acknowledged ones, must explain all budgets.
func (o *operator) checkHistory() {
	t := o.s.t
	t.Helper()
	for _, name := range o.s.names {
		db := openDatabase(t, o.s.c.members[name].database())
		type row struct{ symbol, budget string }
		for _, r := range query(t, db, "SELECT symbol, settings ->> 'budget' FROM books WHERE book = 'naive'", func(rows *sql.Rows, r *row) error {
			return rows.Scan(&r.symbol, &r.budget)
		}) {
			call := o.history.Invoke(now(), checkertest.Call{Client: name, Key: r.symbol})
			o.history.Return(now(), call, map[string]string{"budget": r.budget})
		}
	}
	for _, v := range o.history.Check(time.Minute) {
		t.Errorf("violation: %s", v)
	}
}
