package replicated

import (
	"cmp"
	"context"
	"fmt"

	"hedgehog/storage/sqlite"
)

// PinChange pins a symbol to a member, or removes the pin if Node is empty. It fails with
// ErrUnknownSymbol, ErrUnknownNode, or ErrConflict if the member is draining.
type PinChange struct {
	Symbol string `json:"symbol"`
	Node   string `json:"node,omitempty"`
}

func (c *PinChange) validate() error {
	return cmp.Or(validSymbol(c.Symbol), validNode("node", c.Node, true))
}

func (c *PinChange) scope() Scope { return Scope{Symbols: []string{c.Symbol}} }

func (c *PinChange) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	if _, err := storedSettings(ctx, tx, c.Symbol); err != nil {
		return Result{}, err
	}
	if c.Node != "" {
		m, err := storedMember(ctx, tx, c.Node)
		if err != nil {
			return Result{}, err
		}
		if m.Draining {
			return Result{}, fmt.Errorf("%w: pin %s: node %s is draining: undrain it first", ErrConflict, c.Symbol, c.Node)
		}
	}
	_, err := tx.Exec(ctx, "INSERT INTO cluster_symbols (symbol, pin) VALUES (?1, ?2) ON CONFLICT DO UPDATE SET pin = ?2", c.Symbol, c.Node)
	return Result{Applied: 1}, err
}
