package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/exchange/human"
	"hedgehog/node/api/access"
	"hedgehog/node/member"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/manual"
)

// state is what a data directory has.
type state struct {
	replicated.RiskState
	// exchange is the name of the cluster's exchange. It is empty until a node has run or "hedgehog join" has succeeded.
	exchange string
	cluster  bool // there are other nodes
	tokens   []replicated.Token
	symbols  []string // of strategies and baskets, sorted
	budgets  []string // a line for each strategy and basket
	holding  int      // the number of positions that hold something
}

// readState reads a data directory, which need not exist. A node may run on it.
func readState(ctx context.Context, dir string) (state, error) {
	saved, err := member.ReadSaved(dir)
	if err != nil {
		return state{}, err
	}
	s := state{exchange: saved.Settings["exchange"], cluster: len(saved.Members) > 0}
	db, err := storage.OpenReadOnly(ctx, local.DatabasePath(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err != nil {
		return s, err
	}
	defer func() { _ = db.Close() }()
	members, err := db.Replicated.MemberNames(ctx)
	if err != nil {
		return s, err
	}
	if len(members) > 0 {
		s.cluster = len(members) > 1
	}
	if err := readSettings(ctx, db.Replicated, &s); err != nil {
		return s, err
	}
	open, err := db.Replicated.OpenPositions(ctx, "")
	if err != nil {
		return s, err
	}
	s.holding = len(slices.DeleteFunc(open, func(p *strategy.Position) bool { return p.Held.IsZero() }))
	s.RiskState, err = db.Replicated.RiskState(ctx)
	s.exchange = cmp.Or(s.Account.Exchange, s.exchange)
	return s, err
}

// readSettings reads the tokens, the symbols and the budgets.
func readSettings(ctx context.Context, db *replicated.DB, s *state) error {
	stored, err := db.ClusterState(ctx)
	if err != nil {
		return err
	}
	var symbols []string
	for _, settings := range stored.Settings {
		if len(settings.Books) > 0 {
			symbols = append(symbols, settings.Symbol)
		}
		for _, b := range settings.Books {
			if !b.Basket && b.Strategy != manual.Name {
				s.budgets = append(s.budgets, fmt.Sprintf("%s on %s: budget %s", b.Book, settings.Symbol, b.Budget))
			}
		}
	}
	baskets, err := db.Baskets(ctx)
	for _, b := range baskets {
		symbols = append(symbols, b.Symbols...)
		s.budgets = append(s.budgets, fmt.Sprintf("%s: budget %s", b.Settings.Book, b.Settings.Budget))
	}
	slices.Sort(symbols)
	s.tokens, s.symbols = stored.Tokens, slices.Compact(symbols)
	return err
}

// checkLeaving returns an error if a switch would abandon real positions.
func (s state) checkLeaving() error {
	if s.Account.Money != strategy.RealMoney || s.positions() == 0 {
		return nil
	}
	return fmt.Errorf("%s with REAL MONEY would be left unmanaged on %s, so run 'hedgehog halt --sell' first, while the node runs",
		s.describePositions(), s.Account)
}

// knows reports whether the cluster has an access token.
func (s state) knows(token access.Secret) bool {
	return slices.ContainsFunc(s.tokens, func(t replicated.Token) bool { return t.Hash == access.HashOf(token) })
}

// isNew reports whether no node has had an account in the directory yet.
func (s state) isNew() bool { return s.Account.Exchange == "" }

// describePositions counts the positions that hold something apart from those that only have an order.
func (s state) describePositions() string {
	text := human.Count(s.holding, "open position")
	if waiting := s.positions() - s.holding; waiting > 0 {
		text += " plus " + human.Count(waiting, "entry order")
	}
	return text
}

// positions returns the number of open positions, including those that wait for their first fill.
func (s state) positions() (n int) {
	for _, a := range s.Assets {
		n += a.Positions
	}
	return n
}
