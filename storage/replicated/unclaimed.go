package replicated

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

const (
	unclaimedDocument = "unclaimed"
	// maxUnclaimed is the maximum number of symbols with unclaimed coins. It bounds the document; see maxLine.
	maxUnclaimed = 5000
)

// Unclaimed is the result of the search for coins that the cluster had bought before it was restored or recovered,
// and that no book holds.
type Unclaimed struct {
	// Generation is the one in which the search was made; 0: there was none. It has covered all earlier ones.
	Generation int64 `json:"generation"`
	// Final is when the search began that no order of an earlier generation can have followed, by the exchange's clock.
	// 0: it is still to come.
	Final exchange.Micros `json:"final,omitempty"`
	// Oldest is the lowest generation that the search covers. Earlier searches have dealt with lower ones.
	Oldest int64            `json:"oldest"`
	Coins  []UnclaimedCoins `json:"coins,omitempty"` // sorted by symbol
}

// Of returns the unclaimed coins of a symbol.
func (u *Unclaimed) Of(symbol string) (c UnclaimedCoins, ok bool) {
	if i := u.index(symbol); i >= 0 {
		return u.Coins[i], true
	}
	return UnclaimedCoins{}, false
}

func (u *Unclaimed) index(symbol string) int {
	return slices.IndexFunc(u.Coins, func(c UnclaimedCoins) bool { return c.Symbol == symbol })
}

// UnclaimedCoins is what the lost orders of a symbol have bought and not sold.
type UnclaimedCoins struct {
	Symbol   string          `json:"symbol"`
	Quantity decimal.Decimal `json:"quantity"` // in the base asset, after commissions
	Cost     decimal.Decimal `json:"cost"`     // in the quote asset
	Open     int             `json:"open"`     // number of lost orders that can still be filled
	// Missing is the part of Quantity that the account does not have beside the coins of the books.
	Missing decimal.Decimal `json:"missing,omitzero"`
	// Own is what lost orders sell or have sold without a purchase; see trader.Unbought. Quantity does not include it.
	Own decimal.Decimal `json:"own,omitzero"`
	// Oldest is the lowest generation whose orders count.
	Oldest int64 `json:"oldest"`
	// FirstID and Since are the exchange's id and the time of the first lost order.
	FirstID int64           `json:"first_id"`
	Since   exchange.Micros `json:"since"`
	// Baskets are those that have sent lost orders. Each is stopped when it is first listed: it would spend the money again.
	Baskets []string `json:"baskets,omitempty"`
}

// UnclaimedChange changes the unclaimed coins. It fails with ErrConflict unless Generation is the cluster's.
//
// Until the stored result of that generation is final, the change replaces it. After that, Coins replace only those
// that are still stored: a user may have claimed them meanwhile.
type UnclaimedChange struct {
	Unclaimed
	// Ended are the symbols whose coins were claimed or are gone.
	Ended []string `json:"ended,omitempty"`
	// Books are the stopped books whose lost orders are in Coins. They will not recover these when they are started.
	// The change fails with ErrConflict if one has another revision.
	Books []BookRevision `json:"books,omitempty"`
}

// BookRevision identifies a step of a book.
type BookRevision struct {
	Symbol   string `json:"symbol"`
	Book     string `json:"book"`
	Revision int64  `json:"revision"`
}

func (c *UnclaimedChange) validate() error {
	if len(c.Coins) > maxUnclaimed {
		return invalid("number of symbols", len(c.Coins), fmt.Sprint("at most ", maxUnclaimed))
	}
	err := cmp.Or(validNumber("generation", c.Generation, 2), validNumber("final", int64(c.Final), 0), validNumber("oldest", c.Oldest, 0))
	for i, u := range c.Coins {
		if i > 0 && strings.Compare(c.Coins[i-1].Symbol, u.Symbol) >= 0 {
			return invalid("symbol", fmt.Sprintf("%.40q", u.Symbol), "each once, in ascending order")
		}
		err = cmp.Or(err, validSymbol(u.Symbol), validAmounts(amount{"quantity", u.Quantity}, amount{"cost", u.Cost}, amount{"missing", u.Missing}), validNumber("open", int64(u.Open), 0),
			validNumber("oldest", u.Oldest, 0), validNumber("first_id", u.FirstID, 0), validNumber("since", int64(u.Since), 0))
		err = cmp.Or(err, validAmounts(amount{"own", u.Own}))
		if len(u.Baskets) > maxBaskets {
			return invalid("number of baskets", len(u.Baskets), fmt.Sprint("at most ", maxBaskets))
		}
		for _, name := range u.Baskets {
			err = cmp.Or(err, validBook(name, strategy.Off))
		}
	}
	for _, symbol := range c.Ended {
		err = cmp.Or(err, validSymbol(symbol))
	}
	for _, b := range c.Books {
		err = cmp.Or(err, validSymbol(b.Symbol), validBook(b.Book, strategy.Off))
	}
	return err
}

func (c *UnclaimedChange) scope() Scope { return Scope{All: c.hasBaskets()} }

func (c *UnclaimedChange) hasBaskets() bool {
	return slices.ContainsFunc(c.Coins, func(u UnclaimedCoins) bool { return len(u.Baskets) > 0 })
}

// stopBuyers stops the baskets that the change newly lists, given the result before it.
func (c *UnclaimedChange) stopBuyers(ctx context.Context, tx sqlite.Tx, before *Unclaimed) error {
	for _, coins := range c.Coins {
		known, _ := before.Of(coins.Symbol)
		for _, name := range coins.Baskets {
			b, exists, err := document[Basket](ctx, tx, basketDocument+name)
			if err == nil && exists && b.On() && !slices.Contains(known.Baskets, name) {
				err = b.stop(ctx, tx, 0)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *UnclaimedChange) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	var generation int64
	if err := tx.Row(ctx, selectGeneration).Scan(&generation); err != nil {
		return Result{}, err
	}
	if c.Generation != generation {
		return Result{}, fmt.Errorf("%w: the cluster has the generation %d, not %d", ErrConflict, generation, c.Generation)
	}
	stored, _, err := document[Unclaimed](ctx, tx, unclaimedDocument)
	if err != nil {
		return Result{}, err
	}
	if stored.Generation != generation || stored.Final == 0 {
		if err := c.stopBuyers(ctx, tx, &stored); err != nil {
			return Result{}, err
		}
		stored = c.Unclaimed
		stored.Coins = slices.Clone(c.Coins)
	}
	for _, coins := range c.Coins {
		if i := stored.index(coins.Symbol); i >= 0 {
			stored.Coins[i] = coins
		}
	}
	stored.Coins = slices.DeleteFunc(stored.Coins, func(u UnclaimedCoins) bool { return slices.Contains(c.Ended, u.Symbol) })
	for _, b := range c.Books {
		s, err := scanBookState(tx.Row(ctx, selectBookState, b.Symbol, b.Book))
		if sqlite.IsNoRows(err) || err == nil && s.Revision != b.Revision {
			return Result{}, fmt.Errorf("%w: book %s of %s has changed: search again", ErrConflict, b.Book, b.Symbol)
		}
		if err != nil {
			return Result{}, err
		}
		s.Generation = generation
		s.Revision++ // a trader that has just recovered the orders must not commit them
		if err := PutBookState(ctx, tx, s); err != nil {
			return Result{}, err
		}
	}
	return Result{Applied: 1}, putDocument(ctx, tx, unclaimedDocument, stored)
}

// Unclaimed returns the result of the latest search for unclaimed coins, which can be that of an earlier generation.
func (db *DB) Unclaimed(ctx context.Context) (Unclaimed, error) {
	u, _, err := document[Unclaimed](ctx, db.file, unclaimedDocument)
	return u, err
}

// BookStates returns the states of the books of a symbol, or of all symbols if it is empty, also of books that were
// removed. They are sorted by symbol and book.
func (db *DB) BookStates(ctx context.Context, symbol string) ([]strategy.BookState, error) {
	all, err := sqlite.Collect(ctx, db.file, scanBookState, "SELECT state FROM book_states WHERE ?1 IN ('', symbol) ORDER BY symbol, book", symbol)
	if err != nil {
		return nil, fmt.Errorf("read the books: %w", err)
	}
	return all, nil
}
