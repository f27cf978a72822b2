package simulation_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/checkertest"
	"hedgehog/strategy"
)

// client is a user who changes and reads settings, one call at a time, at random nodes.
// The history of the calls is checked at the end of the run.
type client struct {
	w      *world
	name   string
	random *rand.Rand
	writes int
}

// startUsers starts clients, an administrator, a risk manager and the user of the basket. They use the cluster until ctx
// is canceled. The returned function waits for their last calls.
func (w *world) startUsers(ctx context.Context) (wait func()) {
	if *aimed { // they would halt the orders that the fault waits for
		return func() {}
	}
	var users sync.WaitGroup
	for i := range 5 {
		c := &client{w: w, name: fmt.Sprintf("client %d", i+1), random: rand.New(rand.NewPCG(w.seed, uint64(100+i)))}
		do := c.call
		switch i {
		case 0, 1:
			if len(w.ownBooks()) == 0 {
				continue
			}
		case 2:
			c.name = "administrator"
			do = (&administrator{client: c}).act
		case 3:
			c.name = "risk manager"
			do = (&riskManager{client: c}).act
		case 4:
			if !w.hasBasket() {
				continue
			}
			c.name = "basket user"
			do = (&basketUser{client: c}).act
		}
		users.Go(func() { c.run(ctx, do) })
	}
	for i := 0; i < 2 && *withSignals; i++ {
		s := &sender{client: &client{w: w, name: fmt.Sprintf("sender %d", i+1), random: rand.New(rand.NewPCG(w.seed, uint64(200+i)))}}
		users.Go(func() { s.run(ctx, s.act) })
	}
	return users.Wait
}

func (c *client) run(ctx context.Context, do func()) {
	for ctx.Err() == nil {
		do()
		pause := time.NewTimer(time.Duration(c.random.Int64N(int64(900 * time.Millisecond))))
		select {
		case <-pause.C:
		case <-ctx.Done():
			pause.Stop()
		}
	}
}

// call writes or reads the budget of a book. Reads go through the log or to the node's own
// copy.
func (c *client) call() {
	w, books := c.w, c.w.ownBooks()
	symbol, book := w.symbols[c.random.IntN(len(w.symbols))], books[c.random.IntN(len(books))]
	m := w.machines[w.names[c.random.IntN(len(w.names))]]
	call := checkertest.Call{Client: c.name, Key: symbol + " " + book}
	method, change, what := http.MethodPatch, api.Change{}, "reads the budget"
	switch c.random.IntN(4) {
	case 0, 1:
		c.writes++
		budget := fmt.Sprintf("%s.%s%03d1", budget, c.name[len(c.name)-1:], c.writes)
		change = bookChange(book, map[string]any{"budget": budget})
		call.Write = map[string]string{"budget": budget}
		what = "sets the budget to " + budget
	case 2:
		method, call.Stale = http.MethodGet, true
	}
	id := w.history.Invoke(exchange.MicrosOf(w.venue.now()), call)
	var s api.Settings
	err := w.callAPI(context.Background(), m, method, "/symbols/"+symbol, change, &s)
	var refused *api.StatusError
	switch {
	case err == nil:
		i := slices.IndexFunc(s.Books, func(b strategy.Settings) bool { return b.Book == book })
		shown := s.Books[i].Budget.String()
		w.history.Return(exchange.MicrosOf(w.venue.now()), id, map[string]string{"budget": shown})
		w.logf("%s: %s of %s at %s: %s", c.name, what, call.Key, m.name, shown)
	case errors.As(err, &refused) && refused.Status < 500:
		w.history.Fail(id)
		w.logf("%s: %s of %s at %s: rejected, %v", c.name, what, call.Key, m.name, err)
	default:
		w.logf("%s: %s of %s at %s: unknown outcome, %v", c.name, what, call.Key, m.name, err)
	}
}
