package copies

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/storage/market"
)

// Orders and candles have no consecutive ids, and a row can change. So nodes compare digests: of all rows, and where these
// differ, of ever shorter periods. Only the rows of periods that differ are copied.

// steps are the lengths of these periods.
var steps = []exchange.Micros{32 * exchange.Day, exchange.Day, exchange.Hour, exchange.Minute}

const (
	// fewRows is the number of rows that are copied rather than compared further.
	fewRows = 32
	// maxReadRows is the maximum number of rows in an answer.
	maxReadRows = 50_000
	// maxDifferences bounds comparer.harmless.
	maxDifferences = 50_000
)

// period selects the rows of a set in [From, To).
type period struct {
	market.RowSet
	From exchange.Micros `json:"from"`
	To   exchange.Micros `json:"to"`
}

func periodOf(w Want, minutes int) period {
	return period{market.RowSet{Symbol: w.Symbol, Minutes: minutes}, min(max(w.From, 0), market.Forever), min(cmp.Or(w.To, market.Forever), market.Forever)}
}

// rowsQuery requests the digests of a period's parts, or its rows if Step is 0.
type rowsQuery struct {
	period
	Step exchange.Micros `json:"step,omitempty"`
}

type rowsAnswer struct {
	Digests []market.Digest         `json:"digests,omitempty"`
	Orders  []*exchange.OrderUpdate `json:"orders,omitempty"`
	Candles []market.PackedCandles  `json:"candles,omitempty"`
}

// comparer has what the kinds orders and candles share.
type comparer struct {
	c    *Copier
	kind string
	// bulk is the maximum number of rows that are copied at once if this node has none of them.
	bulk int64

	mu       sync.Mutex
	harmless map[difference]bool     // the other node had nothing to add
	complete map[source]completeCopy // the latest
}

// difference identifies two versions of a period by their hashes.
type difference struct {
	period
	mine, theirs uint64
}

type source struct{ node, symbol string }

// completeCopy is a moment at which this node had all rows of a source.
type completeCopy struct {
	time  exchange.Micros
	epoch uint64 // of the symbol's assignment
}

func newComparer(c *Copier, kind string, bulk int64) *comparer {
	return &comparer{c: c, kind: kind, bulk: bulk, harmless: make(map[difference]bool), complete: make(map[source]completeCopy)}
}

func (k *comparer) now() exchange.Micros { return exchange.MicrosOf(k.c.config.Now()) }

// symbols returns all symbols that the cluster has ever assigned.
func (k *comparer) symbols(context.Context) ([]string, error) {
	return slices.Sorted(maps.Keys(k.c.cluster.State().Assignments)), nil
}

// alone reports whether the cluster has no other member, so that nobody needs digests.
func (k *comparer) alone() bool {
	if len(k.c.cluster.State().Members) > 1 { // listing the members for each symbol would cost more than its digests
		return false
	}
	living, silent := k.c.otherMembers()
	return len(living)+len(silent) == 0
}

func (k *comparer) digest(ctx context.Context, p period) (market.Digest, error) {
	all, err := k.c.db.Market.Digests(ctx, p.RowSet, p.From, p.To, market.Forever)
	if len(all) == 0 {
		return market.Digest{}, err
	}
	return all[0], nil
}

func (k *comparer) read(ctx context.Context, q rowsQuery) (a rowsAnswer, err error) {
	db, level := k.c.db.Market, slices.Index(steps, q.Step)
	switch {
	case !exchange.ValidSymbolName(q.Symbol), q.Minutes != 0 && !slices.Contains(exchange.CandleMinutes[:], q.Minutes):
		return a, fmt.Errorf("invalid symbol %.60q or timeframe %d", q.Symbol, q.Minutes)
	case q.From < 0, q.From > q.To, q.To > market.Forever, q.Step != 0 && level < 0, level > 0 && q.To-q.From > steps[level-1]:
		return a, fmt.Errorf("invalid period from %d to %d in steps of %d", q.From, q.To, q.Step)
	case q.Step != 0:
		a.Digests, err = db.Digests(ctx, q.RowSet, q.From, q.To, q.Step)
		return a, err
	}
	switch d, err := k.digest(ctx, q.period); {
	case err != nil:
		return a, err
	case d.Rows > maxReadRows:
		return a, fmt.Errorf("the period has %d rows: want at most %d", d.Rows, maxReadRows)
	}
	if q.Minutes == 0 {
		a.Orders, err = db.OrdersIn(ctx, q.Symbol, q.From, q.To)
		return a, err
	}
	candles, err := db.IntactCandles(ctx, q.RowSet, q.From, q.To)
	return rowsAnswer{Candles: market.PackCandles(candles)}, err
}

// transfer copies rows from one node.
type transfer struct {
	*comparer
	node string
	// merge validates and stores the rows of a period, and returns how many were new or newer.
	merge func(context.Context, period, rowsAnswer) (int64, error)

	copied  int64
	reached exchange.Micros // earlier rows have been compared
}

// run copies what differs in p, of which theirs is the other node's digest. It returns a gap for the rest if that node
// fails or ctx ends.
func (t *transfer) run(ctx context.Context, p period, theirs market.Digest) ([]api.Gap, error) {
	if theirs.Rows == 0 || theirs.Last < p.From {
		return nil, nil
	}
	mine, err := t.digest(ctx, p)
	if err == nil {
		err = t.compare(ctx, p, 0, mine, theirs)
	}
	reason, ok := errors.AsType[sourceError](err)
	if err != nil && ctx.Err() != nil {
		reason = sourceError(fmt.Sprintf("they have not been copied from node %s yet", t.node))
	} else if !ok {
		return nil, err
	}
	return []api.Gap{{
		Kind: t.kind, Symbol: p.Symbol, Minutes: p.Minutes, FromUS: max(t.reached, theirs.First), ToUS: theirs.Last,
		Nodes: []string{t.node}, Uncertain: true, Reason: string(reason),
	}}, nil
}

// compare copies what differs in p. level is the index of the step at which p can be divided.
func (t *transfer) compare(ctx context.Context, p period, level int, mine, theirs market.Digest) (err error) {
	d, before := difference{p, mine.Hash, theirs.Hash}, t.copied
	t.mu.Lock()
	harmless := t.harmless[d]
	t.mu.Unlock()
	if mine.Hash == theirs.Hash || harmless {
		return nil
	}
	t.reached = p.From
	if level == len(steps) || theirs.Rows <= fewRows || mine.Rows == 0 && theirs.Rows <= t.bulk {
		err = t.copyRows(ctx, p)
	} else {
		err = t.compareParts(ctx, p, level, theirs)
	}
	if err == nil && t.copied == before {
		t.mu.Lock()
		defer t.mu.Unlock()
		if len(t.harmless) >= maxDifferences {
			clear(t.harmless)
		}
		t.harmless[d] = true
	}
	return err
}

func (t *transfer) compareParts(ctx context.Context, p period, level int, whole market.Digest) (err error) {
	step, theirs := steps[level], rowsAnswer{Digests: []market.Digest{whole}}
	if whole.First/step != whole.Last/step {
		if theirs, err = t.ask(ctx, rowsQuery{p, step}); err != nil {
			return err
		}
	}
	local, err := t.c.db.Market.Digests(ctx, p.RowSet, p.From, p.To, step)
	if err != nil {
		return err
	}
	mine := make(map[exchange.Micros]market.Digest)
	for _, d := range local {
		mine[d.First/step] = d
	}
	for _, d := range theirs.Digests {
		n := d.First / step
		part := period{p.RowSet, max(p.From, n*step), min(p.To, (n+1)*step)}
		if part.From >= part.To {
			return t.invalid(errors.New("a digest of another period"))
		}
		if err := t.compare(ctx, part, level+1, mine[n], d); err != nil {
			return err
		}
	}
	return nil
}

func (t *transfer) copyRows(ctx context.Context, p period) error {
	if t.c.config.Room() <= 0 {
		return sourceError(fmt.Sprintf("the disk of node %s is nearly full", t.c.cluster.Name()))
	}
	a, err := t.ask(ctx, rowsQuery{period: p})
	if err != nil {
		return err
	}
	n, err := t.merge(ctx, p, a)
	t.copied += n
	return err
}

func (t *transfer) ask(ctx context.Context, q rowsQuery) (a rowsAnswer, err error) {
	if err := t.c.read(ctx, t.node, t.kind, q, &a); err != nil {
		return a, sourceError(fmt.Sprintf("node %s did not send them: %v", t.node, err))
	}
	return a, nil
}

func (t *transfer) invalid(err error) error {
	return sourceError(fmt.Sprintf("node %s sent invalid data: %v", t.node, err))
}

// copyFromPeers calls from with each node that has answered, first the symbol's owner, whose rows are the latest. It adds a gap
// for the silent nodes.
func copyFromPeers[H any](ctx context.Context, k *comparer, s *survey[H], from func(ctx context.Context, node string) ([]api.Gap, error)) (gaps []api.Gap, err error) {
	ctx, cancel := s.copying(ctx)
	defer cancel()
	a, assigned := k.c.cluster.State().Assignments[s.Symbol]
	nodes := slices.Sorted(maps.Keys(s.peers))
	if i := slices.Index(nodes, a.Node); i > 0 {
		nodes[0], nodes[i] = nodes[i], nodes[0]
	}
	for _, node := range nodes {
		more, err := from(ctx, node)
		if err != nil {
			return nil, err
		}
		if gaps = append(gaps, more...); len(more) == 0 && s.Background {
			k.mu.Lock()
			k.complete[source{node, s.Symbol}] = completeCopy{exchange.MicrosOf(s.asked), a.Epoch}
			k.mu.Unlock()
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	unknown := survey[H]{Want: s.Want}
	since := market.Forever
	for _, node := range s.silent {
		last, ok := k.complete[source{node, s.Symbol}]
		if !assigned || ok && last.epoch == a.Epoch && a.Node != node {
			continue // it has not owned the symbol since its rows were copied
		}
		if last.time -= exchange.Minute; k.kind == Candles { // rows are stored a little after their time
			last.time = exchange.CandleStart(last.time, cmp.Or(s.Minutes, 1440))
		}
		if s.To == 0 || last.time < s.To {
			unknown.silent, since = append(unknown.silent, node), min(since, last.time)
		}
	}
	if unknown.From = max(s.From, since); len(unknown.silent) > 0 {
		gaps = append(gaps, unknown.silentGap())
	}
	return gaps, nil
}

// cover returns a range for each version of a set, with the nodes that have these rows. Copies lag behind, so a version
// that begins like another and has more and later rows counts as that one and a range after it.
func (k *comparer) cover(set market.RowSet, digests map[string]market.Digest) (ranges []api.Coverage) {
	for _, node := range slices.Sorted(maps.Keys(digests)) {
		d := digests[node]
		if i := slices.IndexFunc(ranges, func(r api.Coverage) bool { return digests[r.Nodes[0]].Hash == d.Hash }); i >= 0 {
			ranges[i].Nodes = append(ranges[i].Nodes, node)
		} else if d.Rows > 0 {
			ranges = append(ranges, api.Coverage{Kind: k.kind, Symbol: set.Symbol, Minutes: set.Minutes, FromUS: d.First, ToUS: d.Last, Count: d.Rows, Nodes: []string{node}})
		}
	}
	slices.SortStableFunc(ranges, func(a, b api.Coverage) int {
		return cmp.Or(cmp.Compare(a.FromUS, b.FromUS), cmp.Compare(a.ToUS, b.ToUS))
	})
	for i := len(ranges) - 1; i > 0; i-- {
		if short, long := &ranges[i-1], &ranges[i]; short.FromUS == long.FromUS && short.ToUS < long.ToUS && short.Count < long.Count {
			long.FromUS, long.Count = short.ToUS+max(exchange.Minutes(set.Minutes), 1), long.Count-short.Count
			short.Nodes = append(short.Nodes, long.Nodes...)
			slices.Sort(short.Nodes)
		}
	}
	return ranges
}
