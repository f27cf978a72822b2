package top

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/data/bus"
	"hedgehog/exchange"
	"hedgehog/node/api"
)

// Snapshot is the state of the cluster as one node sees it.
type Snapshot struct {
	TimeUS  exchange.Micros    `json:"time_us"` // of the node
	Address string             `json:"address"` // of the node
	Cluster *api.ClusterStatus `json:"cluster"`
	Symbols []Row              `json:"symbols"`
	// Overview is nil if the node did not send it in time.
	Overview *api.Overview `json:"overview"`
	// Events are the latest events, oldest first.
	Events []api.ClusterEvent `json:"events"`
	// Missing are nodes that did not answer, and whose data the snapshot lacks.
	Missing []string `json:"missing"`
}

// snapshotTimeout is the longest time that Once takes. settleTime is how long it waits for
// prices and profits after everything else has arrived.
const (
	snapshotTimeout = 10 * time.Second
	settleTime      = 3 * time.Second
)

// Once returns a snapshot of the cluster. It takes one or two seconds, because it waits for
// prices and for a second status, from which it computes trades per second.
func Once(ctx context.Context, client *api.Client, zone *time.Location) (Snapshot, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, snapshotTimeout, fmt.Errorf("%s did not send everything within %s", exchange.RedactURL(client.Address()), snapshotTimeout))
	defer cancel()
	news := make(chan any)
	f := newFollower(client, defaultTiming(), func(what any) {
		select {
		case news <- what:
		case <-ctx.Done():
		}
	})
	var following sync.WaitGroup
	defer following.Wait()
	defer cancel()
	following.Go(func() { f.run(ctx) })
	return collect(ctx, f, news, zone)
}

// collect applies messages of the follower until the state is complete.
func collect(ctx context.Context, f *follower, news <-chan any, zone *time.Location) (Snapshot, error) {
	s := newState(f.client.Address(), zone)
	var enough <-chan time.Time
	for !s.complete() || enough == nil {
		select {
		case what := <-news:
			if failed, ok := what.(disconnectedMsg); ok {
				return Snapshot{}, failed.err
			}
			s.apply(what)
			if t, ok := what.(frameMsg); ok && t.frame.Kind == api.LiveSymbols {
				f.watch(topicsOf(s.rows(), 0))
			}
			if enough == nil && s.cluster != nil && s.ownersKnown && s.eventsKnown {
				timer := time.NewTimer(settleTime)
				defer timer.Stop()
				enough = timer.C
			}
		case <-enough:
			return s.snapshot(), nil
		case <-ctx.Done():
			return Snapshot{}, context.Cause(ctx)
		}
	}
	return s.snapshot(), nil
}

// complete reports whether the state has everything that a snapshot shows.
func (s *state) complete() bool {
	return s.cluster != nil && s.ownersKnown && s.eventsKnown && s.profitsAsked && s.statusCount > 1
}

func (s *state) snapshot() Snapshot {
	return Snapshot{TimeUS: s.nodeTime, Address: s.address, Overview: s.overview, Cluster: s.cluster, Symbols: s.rows(),
		Events: append([]api.ClusterEvent{}, s.events...), Missing: append([]string{}, s.missing...)}
}

// topicsOf returns the trade topics of the rows around the given one, as many as can be
// subscribed to at a time.
func topicsOf(rows []Row, among int) []string {
	from := max(0, min(among-api.MaxLiveTopics/2, len(rows)-api.MaxLiveTopics))
	var topics []string
	for _, row := range rows[from:min(len(rows), from+api.MaxLiveTopics)] {
		topics = append(topics, string(bus.TradeEvents(row.Symbol)))
	}
	return topics
}

// printedEvents is the number of events in the text of a snapshot.
const printedEvents = 10

// Write writes the snapshot as text. Cells are separated by tabs.
func (s Snapshot) Write(w io.Writer, zone *time.Location) {
	if s.Overview != nil {
		fmt.Fprintf(w, "%s\t%s\n", "money", s.Overview.Account.Money.Label())
		for _, issue := range problemsOf(s.Overview) {
			fmt.Fprintf(w, "%s\t%s\n", issue.Severity, clean(command.FormatIssue(issue)))
		}
	}
	for _, r := range s.Symbols {
		if r.AtRisk != "" {
			_, _ = fmt.Fprintf(w, "perpetual\t%s: %s\n", clean(r.Symbol), r.AtRisk)
		}
	}
	c := s.Cluster
	nodes, single := c.Nodes, command.HidesCluster(c)
	if single {
		nodes = nil
	} else {
		command.Row(w, "leader", leaderOf(c))
		command.Row(w, "quorum", quorumOf(c))
	}
	if len(s.Missing) > 0 {
		fmt.Fprintf(w, "%s\t%s; their data is missing\n", "no answer", clean(strings.Join(s.Missing, ", ")))
	}
	for _, t := range []struct {
		columns []column
		layout  command.Layout
		count   int
		cell    func(i int, c column) string
	}{
		{nodeColumns, nodeLayout, len(nodes), func(i int, col column) string { return col.node(nodes[i]) }},
		{symbolColumnsOf(single), symbolLayout, len(s.Symbols), func(i int, col column) string { return col.symbol(s.Symbols[i]) }},
	} {
		if t.count == 0 {
			continue
		}
		columns := slices.DeleteFunc(slices.Clone(t.columns), func(c column) bool { return c.live })
		fmt.Fprintln(w)
		command.UseLayout(w, t.layout)
		writeRow(w, columns, func(c column) string { return c.title })
		for i := range t.count {
			writeRow(w, columns, func(c column) string { return t.cell(i, c) })
		}
	}
	events := eventsOf(s.Events, single)
	if len(events) > 0 {
		fmt.Fprintln(w)
	}
	for _, e := range events[max(0, len(events)-printedEvents):] {
		fmt.Fprintln(w, formatEvent(e, zone))
	}
}

func writeRow(w io.Writer, columns []column, cell func(column) string) {
	cells := make([]string, len(columns))
	for i, c := range columns {
		cells[i] = cell(c)
	}
	fmt.Fprintln(w, strings.Join(cells, "\t"))
}
