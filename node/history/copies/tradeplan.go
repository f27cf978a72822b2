package copies

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"
	"strings"

	"hedgehog/cluster"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
)

// maxDisorder is how much earlier than a trade with a lower id a trade can be.
const maxDisorder = exchange.Minute

// tradePlan decides which trades of a symbol this node fetches, and explains what is missing. It does no I/O.
type tradePlan struct {
	*survey[tradeHolding]
	self     string
	copies   int // see Config
	state    *cluster.State
	record   replicated.Collection
	holdings map[string]tradeHolding   // of the nodes that have answered, this one included
	held     map[string]exchange.IDSet // their usable trades
	anywhere exchange.IDSet            // the union of held
	spans    []market.TradeSpan        // of all in held
	seen     map[string]lastSeen       // of the other members
}

// lastSeen is what a node held when it last answered.
type lastSeen struct {
	ids           exchange.IDSet
	end, restarts int64 // of the record at that time
}

func newTradePlan(s *survey[tradeHolding], self string, copies int, state *cluster.State) *tradePlan {
	p := &tradePlan{survey: s, self: self, copies: copies, state: state, record: s.mine.record, held: make(map[string]exchange.IDSet)}
	p.holdings = map[string]tradeHolding{self: s.mine}
	for node, h := range s.peers {
		if h.Restarts != p.record.Restarts {
			h = tradeHolding{}
		}
		if p.holdings[node] = h; s.mine.End == 0 && h.End > p.record.End { // this node's state lags behind
			p.record.Since, p.record.End = h.End, h.End
		}
	}
	// The watermark can have risen since the owner answered.
	owner := state.Assignments[s.Symbol].Node
	if end := p.holdings[owner].End; end > 0 {
		p.record.End = min(p.record.End, end)
	}
	stale := staleSpans(p.holdings)
	for node, h := range p.holdings {
		var runs []exchange.IDRun
		reach := max(p.record.End, h.End)
		for _, span := range h.Spans {
			// Only the owner can have skipped trades after the watermark.
			if !stale(span) && (span.First <= reach || node == owner) {
				runs, p.spans, reach = append(runs, span.IDRun), append(p.spans, span), max(reach, span.End)
			}
		}
		p.held[node], p.anywhere = exchange.IDSet{}.With(runs...), p.anywhere.With(runs...)
	}
	return p
}

// staleSpans returns a test for spans that are older than a trade with a lower id. They are from another exchange, or from
// before a restart of the ids that the cluster has not counted, as it did not before release 0.6.
func staleSpans(holdings map[string]tradeHolding) func(market.TradeSpan) bool {
	var all []market.TradeSpan
	for _, h := range holdings {
		all = append(all, h.Spans...)
	}
	slices.SortFunc(all, func(a, b market.TradeSpan) int { return cmp.Compare(a.First, b.First) })
	latest := make([]exchange.Micros, len(all)+1) // the latest start of the first i spans
	for i, span := range all {
		latest[i+1] = max(latest[i], span.From)
	}
	return func(span market.TradeSpan) bool {
		lower := sort.Search(len(all), func(i int) bool { return all[i].First >= span.End })
		return max(span.From, span.To) < latest[lower]-maxDisorder
	}
}

// remember sets seen. A silent node that has never answered is assumed to have everything so far.
func (p *tradePlan) remember(before map[string]lastSeen) {
	p.seen = make(map[string]lastSeen)
	for node := range p.peers {
		p.seen[node] = lastSeen{p.held[node], min(p.record.End, p.holdings[node].End), p.record.Restarts}
	}
	for _, node := range p.silent {
		last, ok := before[node]
		if !ok || last.restarts != p.record.Restarts {
			last = lastSeen{exchange.IDs(1, p.record.End), p.record.End, p.record.Restarts}
		}
		p.seen[node] = last
	}
}

// mayHold returns the trades that a silent node may have.
func (p *tradePlan) mayHold(node string) exchange.IDSet {
	last := p.seen[node]
	return last.ids.With(exchange.IDRun{First: last.end, End: p.record.End}).Intersect(exchange.IDs(1, p.record.End)).Without(p.record.Skipped)
}

// offered returns the trades that can be copied from a node.
func (p *tradePlan) offered(node string) exchange.IDSet {
	if p.holdings[node].Importing {
		return p.held[node].Without(exchange.IDs(0, p.record.Since).With(p.record.Skipped...))
	}
	return p.held[node]
}

// pruned returns the id below which some node has pruned.
func (p *tradePlan) pruned() (end int64) {
	for _, h := range p.holdings {
		end = max(end, h.Pruned)
	}
	return end
}

// known returns the trades that the cluster has or should have. The oldest ones are not missing if they were pruned.
func (p *tradePlan) known() exchange.IDSet {
	start := p.pruned()
	if len(p.anywhere) > 0 {
		start = min(start, p.anywhere[0].First)
	}
	return p.record.IDs().Without(exchange.IDs(0, start)).With(p.anywhere...)
}

// wanted returns the trades that this node should have after the fetch.
func (p *tradePlan) wanted() exchange.IDSet {
	if p.Background {
		return p.assigned()
	}
	ids := p.known()
	for _, node := range p.silent {
		ids = ids.With(p.mayHold(node)...)
	}
	first, end := int64(0), int64(math.MaxInt64)
	if p.SkipPruned {
		first = p.mine.Pruned
	}
	for _, span := range p.spans {
		if span.To < p.From {
			first = max(first, span.End)
		}
		if p.To > 0 && span.From >= p.To {
			end = min(end, span.First)
		}
	}
	if ids = ids.Intersect(exchange.IDs(first, end)); p.Last > 0 {
		ids = ids.Last(int64(p.Last))
	}
	if len(ids) == 0 {
		return nil
	}
	// A new owner continues after its last stored trade, so a copy must leave no hole after the watermark.
	return ids.With(p.anywhere.Intersect(exchange.IDs(p.record.End, ids[len(ids)-1].End))...)
}

// assigned returns the trades with too few copies for which this node is next in line. All nodes compute the same line.
// Copies on a silent member count until it is removed: otherwise restarts would spread all trades to all nodes.
func (p *tradePlan) assigned() exchange.IDSet {
	holders, declined := maps.Clone(p.held), make(map[string]exchange.IDSet)
	for _, node := range p.silent {
		holders[node] = p.seen[node].ids
	}
	for node, h := range p.holdings {
		declined[node] = exchange.IDs(0, h.Pruned).With(h.Declined...)
	}
	ids := p.anywhere.Intersect(exchange.IDs(0, p.record.End)).Without(p.record.Skipped)
	if len(p.silent) == 0 {
		lost := p.record.IDs().Without(exchange.IDs(0, p.pruned()))
		if len(p.spans) == 0 { // the newest trades tell how far back the others are kept
			lost = lost.Last(exchange.TradePageSize)
		}
		ids = ids.With(lost...)
	}
	line := slices.SortedFunc(maps.Keys(p.holdings), func(a, b string) int {
		x, y := sha256.Sum256([]byte(p.Symbol+" "+a)), sha256.Sum256([]byte(p.Symbol+" "+b))
		return bytes.Compare(x[:], y[:])
	})
	var mine []exchange.IDRun
	for _, run := range segments(ids, holders, declined) {
		have := nodesWith(holders, run.First)
		candidates := slices.DeleteFunc(slices.Clone(line), func(node string) bool {
			return slices.Contains(have, node) || declined[node].Contains(run.First)
		})
		if slices.Contains(p.place(have, candidates), p.self) {
			mine = append(mine, run)
		}
	}
	return exchange.IDSet{}.With(mine...)
}

// place adds the first candidates to the nodes that have a range, until there are enough. It prefers zones without a copy.
func (p *tradePlan) place(have, candidates []string) []string {
	copies := p.copies
	if len(have) == 0 {
		copies = 1 // one node asks the exchange, and the others copy from it
	}
	for len(have) < copies && len(candidates) > 0 {
		i := max(0, slices.IndexFunc(candidates, func(candidate string) bool {
			return !slices.ContainsFunc(have, func(node string) bool { return p.state.Members[node].Zone == p.state.Members[candidate].Zone })
		}))
		have = append(have, candidates[i])
		candidates = slices.Delete(candidates, i, i+1)
	}
	return have
}

// refetchable returns the missing trades that may be requested from the exchange.
func (p *tradePlan) refetchable(missing exchange.IDSet, failures map[string]string) exchange.IDSet {
	if p.PeersOnly || p.Background && len(failures) > 0 { // the next round tries the node again
		return nil
	}
	return missing.Intersect(p.record.IDs()).Intersect(p.known())
}

// gaps explains missing trades. failures has the reasons of sources that have failed, by node; "" is the exchange.
func (p *tradePlan) gaps(missing exchange.IDSet, failures map[string]string) (gaps []api.Gap) {
	known := p.known()
	for _, run := range missing {
		ids := exchange.IDSet{run}
		g := api.Gap{Kind: Trades, Symbol: p.Symbol, FirstID: run.First, LastID: run.End - 1, Uncertain: len(ids.Intersect(known)) == 0}
		if g.FromUS, g.ToUS = p.period(run); g.Uncertain && g.FromUS == 0 {
			g.FirstID, g.LastID = 0, 0 // it is not known when collecting began
		}
		var reasons []string
		for _, node := range slices.Sorted(maps.Keys(p.peers)) {
			if len(ids.Intersect(p.held[node])) == 0 {
				continue
			}
			reason := fmt.Sprintf("node %s cannot read them", node)
			if p.holdings[node].Importing {
				reason = fmt.Sprintf("node %s shares them when its import has ended", node)
			}
			g.Nodes, reasons = append(g.Nodes, node), append(reasons, cmp.Or(failures[node], reason))
		}
		for _, node := range p.silent {
			if len(ids.Intersect(p.mayHold(node))) > 0 {
				g.Nodes, reasons = append(g.Nodes, node), append(reasons, NoAnswer(node))
			}
		}
		if len(reasons) == 0 {
			reasons = append(reasons, "no node has a copy")
		}
		if failures[""] != "" && !g.Uncertain {
			reasons = append(reasons, failures[""])
		}
		g.Reason = strings.Join(slices.Compact(reasons), "; ")
		gaps = append(gaps, g)
	}
	// Only the owner knows the trades after the watermark.
	for _, node := range p.silent {
		open := len(gaps) > 0 && gaps[len(gaps)-1].ToUS == 0
		if node == p.state.Assignments[p.Symbol].Node && p.record.End > 0 && !open && (p.To == 0 || p.To > p.latest()) {
			gaps = append(gaps, api.Gap{Kind: Trades, Symbol: p.Symbol, FromUS: p.latest(), Nodes: []string{node}, Uncertain: true, Reason: NoAnswer(node)})
		}
	}
	return gaps
}

func (p *tradePlan) coverage() (ranges []api.Coverage) {
	// Downloading a collected period marks its trades as imported. They are no longer shared, but still count as stored here.
	known, held := p.known(), maps.Clone(p.held)
	held[p.self] = p.mine.stored.Intersect(known)
	for _, run := range segments(known, held) {
		c := api.Coverage{Kind: Trades, Symbol: p.Symbol, FirstID: run.First, LastID: run.End - 1, Count: run.End - run.First, Nodes: nodesWith(held, run.First)}
		c.FromUS, c.ToUS = p.period(run)
		ranges = append(ranges, c)
	}
	return ranges
}

// period returns the closest known times that enclose some trades; 0: none is known.
func (p *tradePlan) period(ids exchange.IDRun) (from, to exchange.Micros) {
	consider := func(id int64, at exchange.Micros) {
		if id <= ids.First {
			from = max(from, at)
		}
		if id >= ids.End-1 && (to == 0 || at < to) {
			to = at
		}
	}
	for _, span := range p.spans {
		consider(span.First, span.From)
		consider(span.End-1, span.To)
	}
	return from, to
}

// latest returns the time of the latest trade that a node has, or 0.
func (p *tradePlan) latest() (at exchange.Micros) {
	for _, span := range p.spans {
		at = max(at, span.To)
	}
	return at
}

// segments divides ids into runs that each of the sets contains either completely or not at all.
func segments(ids exchange.IDSet, sets ...map[string]exchange.IDSet) (runs []exchange.IDRun) {
	all := slices.Clone(ids)
	for _, byNode := range sets {
		for _, set := range byNode {
			all = append(all, set...)
		}
	}
	var edges []int64
	for _, run := range all {
		edges = append(edges, run.First, run.End)
	}
	slices.Sort(edges)
	edges = slices.Compact(edges)
	for i := 1; i < len(edges); i++ {
		if ids.Contains(edges[i-1]) {
			runs = append(runs, exchange.IDRun{First: edges[i-1], End: edges[i]})
		}
	}
	return runs
}

// nodesWith returns the nodes whose sets contain an id, sorted.
func nodesWith(sets map[string]exchange.IDSet, id int64) []string {
	nodes := []string{}
	for node, set := range sets {
		if set.Contains(id) {
			nodes = append(nodes, node)
		}
	}
	slices.Sort(nodes)
	return nodes
}
