package copies

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/storage/market"
)

// kind is one kind of history. H describes what a node stores, Q is a request for rows, and A is the response. They are
// encoded as JSON, unless A is member.Bytes.
type kind[H, Q, A any] interface {
	// symbols returns the symbols of which the cluster may have history.
	symbols(ctx context.Context) ([]string, error)
	// holding describes what this node has of one symbol. If H has a method validate() error, a node whose holding
	// fails it counts as silent.
	holding(ctx context.Context, w Want) (H, error)
	// read answers another node's Copier.read, with about a megabyte at most.
	read(ctx context.Context, q Q) (A, error)
	// fetch stores what this node lacks, and returns what is still missing.
	fetch(ctx context.Context, s *survey[H]) ([]api.Gap, error)
	// coverage returns which nodes have which ranges.
	coverage(ctx context.Context, s *survey[H]) ([]api.Coverage, error)
}

// survey is what the members hold of one symbol.
type survey[H any] struct {
	Want
	mine     H
	peers    map[string]H // by node
	silent   []string     // members that have not said what they hold, sorted
	asked    time.Time    // before the peers were asked
	deadline time.Time    // the end of Want.Wait
}

// copying returns the context for requests that copy rows. It ends after Want.Wait. Without that limit, requests
// to the exchange can wait for all others.
func (s *survey[H]) copying(ctx context.Context) (context.Context, context.CancelFunc) {
	if s.Wait <= 0 {
		return context.WithCancel(exchange.WithHistory(ctx))
	}
	return context.WithDeadline(exchange.WithLowPriority(ctx), s.deadline)
}

// silentGap returns the wanted range as an uncertain gap that names the silent nodes.
func (s *survey[H]) silentGap() api.Gap {
	g := api.Gap{Kind: s.Kind, Symbol: s.Symbol, Minutes: s.Minutes, FromUS: s.From, ToUS: s.To, Uncertain: true}
	var reasons []string
	for _, node := range s.silent {
		g.Nodes, reasons = append(g.Nodes, node), append(reasons, NoAnswer(node))
	}
	g.Reason = strings.Join(reasons, "; ")
	return g
}

// anyKind is a kind without its type parameters.
type anyKind interface {
	answerHolding(ctx context.Context, w Want) (any, error)
	answerRead(ctx context.Context, query json.RawMessage) (any, error)
	fetchAll(ctx context.Context, w Want) ([]api.Gap, error)
	coverAll(ctx context.Context, w Want) (ranges []api.Coverage, silent []string, err error)
}

type registered[H, Q, A any] struct {
	kind[H, Q, A]
	copier *Copier
}

func register[H, Q, A any](c *Copier, name string, k kind[H, Q, A]) {
	c.kinds[name] = registered[H, Q, A]{k, c}
}

func (k registered[H, Q, A]) answerHolding(ctx context.Context, w Want) (any, error) {
	return k.held(ctx, w)
}

func (k registered[H, Q, A]) held(ctx context.Context, w Want) (H, error) {
	if w.Background {
		ctx = market.WithoutBuffered(ctx)
	}
	return k.holding(ctx, w)
}

func (k registered[H, Q, A]) answerRead(ctx context.Context, query json.RawMessage) (any, error) {
	var q Q
	if err := json.Unmarshal(query, &q); err != nil {
		return nil, err
	}
	return k.read(ctx, q)
}

func (k registered[H, Q, A]) fetchAll(ctx context.Context, w Want) (gaps []api.Gap, err error) {
	err = k.eachSurvey(ctx, w, func(s *survey[H]) error {
		more, err := k.fetch(ctx, s)
		gaps = append(gaps, more...)
		return err
	})
	return gaps, err
}

func (k registered[H, Q, A]) coverAll(ctx context.Context, w Want) (ranges []api.Coverage, silent []string, err error) {
	err = k.eachSurvey(ctx, w, func(s *survey[H]) error {
		more, err := k.coverage(ctx, s)
		ranges, silent = append(ranges, more...), s.silentGap().Nodes
		return err
	})
	return ranges, silent, err
}

// maxHoldingAge is the age from which this node's holding is read again before it is used: a user may have pruned meanwhile.
const maxHoldingAge = time.Second

// eachSurvey calls visit for each wanted symbol. An error of one symbol does not stop the others.
func (k registered[H, Q, A]) eachSurvey(ctx context.Context, w Want, visit func(*survey[H]) error) error {
	symbols, err := []string{w.Symbol}, w.validate()
	if err == nil && w.Symbol == "" {
		symbols, err = k.symbols(ctx)
	}
	if err != nil {
		return err
	}
	origin, err := k.copier.db.Market.Origin(ctx)
	if err != nil {
		return err
	}
	var deadline time.Time
	var errs []error
	living, silent := k.copier.otherMembers()
	if w.Kind == Funding {
		symbols = slices.DeleteFunc(symbols, func(symbol string) bool { return !exchange.IsPerpetual(symbol) })
	}
	for batch := range slices.Chunk(symbols, maxSymbols) {
		asked := k.copier.config.Now()
		holdings, failed := k.askHoldings(ctx, living, HoldingsRequest{w, batch, origin.Account})
		living = slices.DeleteFunc(living, func(node string) bool { return holdings[node] == nil })
		silent = append(silent, failed...)
		slices.Sort(silent)
		if deadline.IsZero() { // a node that hangs must not use up the time for copying from the others
			deadline = time.Now().Add(w.Wait)
		}
		// All holdings are read first, because a query between two small copies would keep them from sharing a transaction.
		surveys, unread := make([]*survey[H], len(batch)), make([]error, len(batch))
		for i, symbol := range batch {
			s := &survey[H]{Want: w, peers: make(map[string]H), silent: silent, asked: asked, deadline: deadline}
			s.Symbol, surveys[i] = symbol, s
			for node, all := range holdings {
				s.peers[node] = all[i]
			}
			s.mine, unread[i] = k.held(ctx, s.Want)
		}
		read := time.Now()
		for i, s := range surveys {
			if time.Since(read) > maxHoldingAge {
				s.mine, unread[i] = k.held(ctx, s.Want)
			}
			if err = unread[i]; err == nil {
				err = visit(s)
			}
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			if err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", s.Symbol, err))
			}
		}
	}
	return errors.Join(errs...)
}

// askHoldings asks nodes what they hold. Each one in holdings has an element for each symbol.
func (k registered[H, Q, A]) askHoldings(ctx context.Context, nodes []string, q HoldingsRequest) (holdings map[string][]H, silent []string) {
	c := k.copier
	answers, errs := askInTurn(ctx, nodes, c.cluster.Name()+q.Want.Symbol, func(node string) (theirs []H, err error) {
		ctx, cancel := context.WithTimeout(ctx, holdingsTimeout+time.Duration(len(q.Symbols))*timeoutPerSymbol)
		defer cancel()
		if err := c.cluster.Query(ctx, node, HoldingsPath, q, &theirs); err != nil {
			return nil, err
		}
		return theirs, validateHoldings(theirs, len(q.Symbols))
	})
	holdings = make(map[string][]H)
	for i, node := range nodes {
		if errs[i] != nil {
			c.log.Debug("node did not list its history", "peer", node, "kind", q.Want.Kind, "error", errs[i])
			silent = append(silent, node)
			continue
		}
		holdings[node] = answers[i]
	}
	return holdings, silent
}

func validateHoldings[H any](holdings []H, symbols int) error {
	if len(holdings) != symbols {
		return fmt.Errorf("%d holdings for %d symbols", len(holdings), symbols)
	}
	for i := range holdings {
		if h, ok := any(&holdings[i]).(interface{ validate() error }); ok {
			if err := h.validate(); err != nil {
				return err
			}
		}
	}
	return nil
}
