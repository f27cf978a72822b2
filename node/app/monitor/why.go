package monitor

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/node/app/baskets"
	"hedgehog/node/app/problems"
	"hedgehog/node/app/service"
	"hedgehog/node/member"
	"hedgehog/node/parts"
	"hedgehog/node/trading"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
	"hedgehog/strategy/builtin/manual"
)

// Why explains the state of strategies. A symbol's owner knows their decisions; the rest comes from the replicated state.
type Why struct {
	db           *replicated.DB
	member       *member.Member
	symbols      *symbols.Registry
	parts        *parts.Runner
	books        *trading.Books
	positions    *Positions
	exchangeTime func() exchange.Micros
	log          *slog.Logger
}

// Get explains the strategies of a symbol, or the books with a name.
func (y *Why) Get(ctx context.Context, q api.WhyQuery) (api.Why, error) {
	selected, bySymbol, err := y.find(ctx, q.Name)
	if err != nil {
		return api.Why{}, err
	}
	stored, err := y.db.Baskets(ctx)
	if err != nil {
		return api.Why{}, err
	}
	w, members := api.Why{TimeUS: y.exchangeTime()}, make(map[string]map[string]string)
	for i := range stored {
		b := &stored[i]
		if members[b.Name()] = baskets.MemberWaiting(b); !bySymbol && b.Name() == q.Name {
			w.Basket = baskets.Why(b)
		}
	}
	if len(selected) == 0 && w.Basket == nil {
		return api.Why{}, &service.Error{Kind: service.ErrNotFound, Text: fmt.Sprintf("%.50q is not a known symbol, a running strategy, a basket or a portfolio: 'hedgehog status' lists them", q.Name)}
	}
	if w.Books, err = y.explain(ctx, q, selected); err != nil {
		return api.Why{}, err
	}
	var open []*strategy.Position // of the book's symbol
	for i := range w.Books {
		b := &w.Books[i]
		if text := members[b.Book][b.Symbol]; text != "" && b.State != api.WhyStopped {
			b.Waiting = slices.Insert(b.Waiting, 0, text)
		}
		if b.State == api.WhyStopped {
			b.Blockers = append(b.Blockers, baskets.Dropped(stored, b)...)
		}
		baskets.NoteTurn(stored, b)
		baskets.NoteSignal(stored, b)
		if i == 0 || b.Symbol != w.Books[i-1].Symbol {
			if open, err = y.db.OpenPositions(ctx, b.Symbol); err != nil {
				return api.Why{}, err
			}
		}
		addDeal(b, selected, open)
		if err := y.addPositions(ctx, b, open, bySymbol); err != nil {
			return api.Why{}, err
		}
	}
	noteIdleMembers(&w)
	return w, nil
}

// noteIdleMembers corrects the summary of a running basket or portfolio if none of its members can buy.
func noteIdleMembers(w *api.Why) {
	if w.Basket == nil || w.Basket.Status != api.BasketOn || len(w.Books) == 0 {
		return
	}
	runs := func(b api.BookWhy) bool { return b.State.Runs() }
	if w.BasketBlocked() {
		w.Basket.Waiting, w.Basket.NextDecisionUS = []string{"its blockers to clear: every running symbol is blocked"}, 0
	} else if !slices.ContainsFunc(w.Books, runs) && len(w.Basket.Waiting) > 0 {
		w.Basket.Waiting[0] += "; all its symbols are stopped"
	}
}

// find returns the books with a name, grouped by symbol, or else the symbol with that name.
func (y *Why) find(ctx context.Context, name string) (selected []replicated.Settings, bySymbol bool, err error) {
	all, err := y.db.AllSettings(ctx)
	index := func(symbol string) int {
		return slices.IndexFunc(all, func(s replicated.Settings) bool { return s.Symbol == symbol })
	}
	for _, s := range all {
		if book, ok := s.Book(name); ok {
			s.Books = []strategy.Settings{book}
			selected = append(selected, s)
		}
	}
	symbol, _ := human.FindSymbol(name, func(symbol string) bool { return index(symbol) >= 0 }) // other names are not found below
	if i := index(symbol); i >= 0 && len(selected) == 0 {
		return all[i : i+1], true, nil
	}
	return selected, false, err
}

// explain asks the owners of the selected symbols, and adds the blockers that the replicated state shows.
func (y *Why) explain(ctx context.Context, q api.WhyQuery, selected []replicated.Settings) ([]api.BookWhy, error) {
	const path = "/api/v1/why"
	owners := y.member.State().Assignments
	ask := func(ctx context.Context, node string) (theirs []api.BookWhy, err error) {
		if slices.ContainsFunc(selected, func(s replicated.Settings) bool { return owners[s.Symbol].Node == node }) {
			err = y.member.Get(ctx, node, path+"?"+api.EncodeQuery(q), &theirs)
		}
		return theirs, err
	}
	answers, _ := service.AskPeers(ctx, y.member, y.log, service.QueryTimeout, path, ask)
	known := append(y.owned(ctx, selected), slices.Concat(answers...)...)
	risk, err := y.db.RiskState(ctx)
	if err != nil {
		return nil, err
	}
	all, issues := []api.BookWhy{}, problems.OfAccount(risk)
	for _, s := range selected {
		rules, _ := y.symbols.Rules(s.Symbol) // zero if the exchange does not list it
		present, err := parts.PresentBudgets(ctx, y.db, s)
		if err != nil {
			return nil, err
		}
		for _, book := range s.Books {
			b := unanswered(s.Symbol, &book, owners[s.Symbol].Node)
			if i := slices.IndexFunc(known, func(k api.BookWhy) bool { return k.Symbol == b.Symbol && k.Book == b.Book }); i >= 0 {
				b = known[i]
			}
			if budget := (api.Budget{Given: book.Budget, Present: present[book.Book]}); budget.Differs() {
				b.Budget = budget.String()
			}
			b.Blockers = append(problems.Blockers(s.Symbol, rules.QuoteAsset, &book, issues), b.Blockers...)
			if book.Status != strategy.On {
				b.State = api.WhyStopped
			} else if len(b.Blockers) > 0 && b.State != api.WhyUnknown {
				b.State = api.WhyBlocked
			}
			all = append(all, b)
		}
	}
	return all, nil
}

// unanswered explains a book for which no node has answered.
func unanswered(symbol string, book *strategy.Settings, owner string) api.BookWhy {
	b := api.BookWhy{Symbol: symbol, Book: book.Book}
	text := "no node runs " + symbol
	if owner != "" {
		b.State, text = api.WhyUnknown, fmt.Sprintf("node %s owns %s, but is unreachable", owner, symbol)
	}
	if book.Status != strategy.Off {
		b.Blockers = []strategy.Blocker{{Kind: strategy.BlockedNode, Text: text + ": check 'hedgehog cluster status'"}}
	}
	return b
}

// Local explains the selected books that this node runs, for another node.
func (y *Why) Local(ctx context.Context, q api.WhyQuery) ([]api.BookWhy, error) {
	selected, _, err := y.find(ctx, q.Name)
	return y.owned(ctx, selected), err
}

func (y *Why) owned(ctx context.Context, selected []replicated.Settings) (all []api.BookWhy) {
	for _, s := range selected {
		status := y.parts.Status(s)
		if status.Node != y.member.Name() {
			continue
		}
		for _, book := range s.Books {
			ctx, cancel := context.WithTimeout(ctx, service.QueryTimeout/2) // a script can keep its trader busy for longer
			w := y.books.Why(ctx, s.Symbol, &book, parts.TraderError(&status, book.Book))
			cancel()
			if book.Strategy == manual.Name {
				w.Decision, w.Waiting = nil, append(w.Waiting, "manual orders")
			}
			all = append(all, api.BookWhy{Symbol: s.Symbol, Book: book.Book, State: api.WhyWaiting,
				Blockers: append(marketBlockers(&status), w.Blockers...), Waiting: w.Waiting, Decision: w.Decision, NextDecisionUS: w.Next})
		}
	}
	return all
}

func marketBlockers(s *api.SymbolStatus) []strategy.Blocker {
	switch {
	case s.Halted != "":
		return []strategy.Blocker{{Kind: strategy.BlockedMarket, Text: s.Halted}}
	case s.SilentSinceUS != 0:
		return []strategy.Blocker{{Kind: strategy.BlockedPrice, Text: fmt.Sprintf("node %s is not receiving trades: check its connection to the exchange", s.Node)}}
	default:
		return nil
	}
}

// addDeal describes the deal that a book has among its symbol's open positions, if any. selected has the book's settings.
func addDeal(b *api.BookWhy, selected []replicated.Settings, open []*strategy.Position) {
	hasDeal := func(p *strategy.Position) bool { return p.Book == b.Book && p.Deal != nil && p.Held.IsPositive() }
	at := slices.IndexFunc(open, hasDeal)
	if at < 0 {
		return
	}
	symbol := slices.IndexFunc(selected, func(s replicated.Settings) bool { return s.Symbol == b.Symbol })
	book, _ := selected[symbol].Book(b.Book)
	progress := dca.ProgressOf(&book, open[at])
	if progress == nil {
		return
	}
	b.Deal = fmt.Sprintf("position %d: %s", open[at].Number, progress.Describe(open[at].Deal))
	if book.KeepsDeal {
		b.State = api.WhyFinishing
	}
}

// addPositions notes what a book holds in its symbol's open positions. If list is true, it also sets the book's Positions.
func (y *Why) addPositions(ctx context.Context, b *api.BookWhy, open []*strategy.Position, list bool) error {
	held := slices.DeleteFunc(slices.Clone(open), func(p *strategy.Position) bool { return p.Book != b.Book || p.Held.IsZero() })
	if len(held) > 0 && b.State == api.WhyWaiting {
		b.State = api.WhyHolding
	}
	if len(held) > 0 && held[0].Perpetual() {
		described, _, err := y.positions.protected(ctx, b.Symbol, open)
		if err != nil {
			return err
		}
		p := described[slices.Index(open, held[0])]
		b.AtRisk = p.Label() + ", " + p.AtRisk()
	}
	if !list {
		return nil
	}
	closed, err := y.db.EndedPositions(ctx, replicated.EndedFilter{Symbol: b.Symbol, Book: b.Book, FinishedOnly: true, Limit: 1})
	for _, p := range slices.Concat(held[max(len(held)-1, 0):], closed) {
		w := api.PositionWhy{Number: p.Number, EntryDecision: p.EntryDecision}
		if p.End != 0 || p.Exit != "" {
			w.ExitDecision = p.ExitDecision
		}
		b.Positions = append(b.Positions, w)
	}
	return err
}

// BlockedMembers returns why members of a basket cannot carry out their signals, by symbol. It asks other nodes only while a
// signal is open, and omits the blockers that every start and handover has for a moment.
func (y *Why) BlockedMembers(ctx context.Context, b *replicated.Basket) map[string]string {
	open := b.OpenSignals()
	if len(open) == 0 {
		return nil
	}
	var books []api.BookWhy
	selected, _, err := y.find(ctx, b.Name())
	if err == nil {
		books, err = y.explain(ctx, api.WhyQuery{Name: b.Name()}, selected)
	}
	if err != nil {
		y.log.Debug("basket not explained", "basket", b.Name(), "error", err)
	}
	blocked := make(map[string]string)
	for _, book := range books {
		i := slices.IndexFunc(book.Blockers, func(b strategy.Blocker) bool {
			return b.Kind != strategy.BlockedNode && b.Kind != strategy.BlockedPrice
		})
		if i >= 0 && open[book.Symbol] != 0 && book.State != api.WhyStopped {
			blocked[book.Symbol] = strings.TrimSuffix(book.Blockers[i].Text, ".")
		}
	}
	return blocked
}
