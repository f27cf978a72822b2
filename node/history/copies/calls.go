package copies

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"sync"
	"time"

	"hedgehog/cluster/gossip"
	"hedgehog/exchange"
)

// The paths at which other nodes call AnswerHoldings and AnswerRead.
const (
	HoldingsPath = "/history/holdings"
	ReadPath     = "/history/read"
)

const (
	// maxSymbols is the maximum number of symbols in a HoldingsRequest.
	maxSymbols = 100
	// A node has holdingsTimeout to answer a HoldingsRequest, plus timeoutPerSymbol for each symbol.
	holdingsTimeout  = 2 * time.Second
	timeoutPerSymbol = 53 * time.Millisecond
	// readTimeout is how long it has for a ReadRequest.
	readTimeout = 20 * time.Second
	// askAtOnce is the number of nodes that askInTurn begins with, and askPause the longest time until it asks one more.
	askAtOnce = 2
	askPause  = 211 * time.Millisecond
)

// HoldingsRequest asks a node what it holds of some symbols.
type HoldingsRequest struct {
	Want    Want            `json:"want"` // its symbol is ignored
	Symbols []string        `json:"symbols"`
	Account exchange.Micros `json:"account,omitempty"` // of the caller's market.Origin
}

// AnswerHoldings returns this node's holding of each symbol.
func (c *Copier) AnswerHoldings(ctx context.Context, q HoldingsRequest) (holdings []any, err error) {
	k, ok := c.kinds[q.Want.Kind]
	if !ok || len(q.Symbols) > maxSymbols || slices.Contains(q.Symbols, "") {
		return nil, fmt.Errorf("%.60q of %d symbols: want a kind of history and at most %d names", q.Want.Kind, len(q.Symbols), maxSymbols)
	}
	if err := c.checkAccount(ctx, q.Account); err != nil {
		return nil, err
	}
	holdings = make([]any, len(q.Symbols))
	for i, symbol := range q.Symbols {
		q.Want.Symbol = symbol
		if err := q.Want.validate(); err != nil {
			return nil, err
		}
		if holdings[i], err = k.answerHolding(ctx, q.Want); err != nil {
			return nil, err
		}
	}
	return holdings, nil
}

// checkAccount returns an error if only one of two nodes has completed a change of the account.
func (c *Copier) checkAccount(ctx context.Context, account exchange.Micros) error {
	origin, err := c.db.Market.Origin(ctx)
	if err == nil && origin.Account != account {
		return errors.New("the nodes have the history of different accounts")
	}
	return err
}

// askInTurn is member.AskAll for a few nodes at a time. When many symbols start, all nodes ask each other about each of them. At
// once, each of those calls would need a connection of its own, and the TLS handshakes would delay Raft's heartbeats. The key
// chooses the first node, so that concurrent callers ask different ones.
func askInTurn[A any](ctx context.Context, nodes []string, key string, ask func(node string) (A, error)) (answers []A, errs []error) {
	answers, errs = make([]A, len(nodes)), make([]error, len(nodes))
	first := int(uint16(crc32.ChecksumIEEE([]byte(key))))
	answered := make(chan struct{}, len(nodes))
	var asking sync.WaitGroup
	for turn := range nodes {
		if turn >= askAtOnce {
			select {
			case <-answered:
			case <-time.After(askPause):
			case <-ctx.Done():
			}
		}
		i := (first + turn) % len(nodes)
		asking.Go(func() {
			answers[i], errs[i] = ask(nodes[i])
			answered <- struct{}{}
		})
	}
	asking.Wait()
	return answers, errs
}

// ReadRequest asks a node for rows.
type ReadRequest struct {
	Kind    string          `json:"kind"`
	Query   json.RawMessage `json:"query"`
	Account exchange.Micros `json:"account,omitempty"` // of the caller's market.Origin
}

// AnswerRead returns the rows that another node copies.
func (c *Copier) AnswerRead(ctx context.Context, q ReadRequest) (any, error) {
	k, ok := c.kinds[q.Kind]
	if !ok {
		return nil, fmt.Errorf("unknown kind of history %.60q", q.Kind)
	}
	if err := c.checkAccount(ctx, q.Account); err != nil {
		return nil, err
	}
	return k.answerRead(ctx, q.Query)
}

// read calls the method read of a kind on another node. The caller must validate the answer.
func (c *Copier) read(ctx context.Context, node, kind string, query, answer any) error {
	encoded, err := json.Marshal(query)
	if err != nil {
		return err
	}
	origin, err := c.db.Market.Origin(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	return c.cluster.Query(ctx, node, ReadPath, ReadRequest{kind, encoded, origin.Account}, answer)
}

// NoAnswer returns the reason for a gap whose rows may be on a node that is down or silent.
func NoAnswer(node string) string { return "node " + node + " does not answer" }

// otherMembers returns the other members that can be asked, and those that cannot.
func (c *Copier) otherMembers() (living, silent []string) {
	removed := c.cluster.State().Removed
	for _, n := range c.cluster.Members() {
		switch {
		case n.Name == c.cluster.Name() || removed[n.Name]:
		case n.State == gossip.Alive && n.Refused == nil:
			living = append(living, n.Name)
		default:
			silent = append(silent, n.Name)
		}
	}
	return living, silent
}
