package sqlite

import (
	"context"
	"database/sql/driver"
	"errors"
	"time"
)

// Lane is a group of connections for reading. Queries wait only for those of their own lane.
type Lane uint8

// The lanes. A query is in Own unless its context names another.
const (
	Own       Lane = iota // the node's own work, such as Raft, traders and halts
	Changes               // users' changes
	Lookups               // users' reads of the present state
	Searches              // their other reads, which can take seconds; see ErrBusy
	Downloads             // reads that last as long as their client takes
)

// MaxDownloads is how many downloads the lane has connections for. Each can need two.
const MaxDownloads = 4

// laneSizes has the number of connections of each lane. More searches at a time would take the processors from trading.
var laneSizes = [...]int{Own: 4, Changes: 2, Lookups: 4, Searches: 2, Downloads: 2 * MaxDownloads}

// Up to maxWaiting queries in the lane Searches wait for a connection, each for maxWait.
const (
	maxWaiting = 32
	maxWait    = 10 * time.Second
)

// ErrBusy is returned for a query in the lane Searches if too many others wait, or it has waited too long.
var ErrBusy = errors.New("the node is busy with other searches and reports: try again in a few seconds, or ask another node")

type laneKey struct{}

// InLane returns a context whose queries use a lane.
func InLane(ctx context.Context, l Lane) context.Context { return context.WithValue(ctx, laneKey{}, l) }

// LaneOf returns the lane of a context's queries.
func LaneOf(ctx context.Context) Lane {
	l, _ := ctx.Value(laneKey{}).(Lane)
	return l
}

// readers has a pool for each lane. It implements Querier.
type readers [len(laneSizes)]*pool

// newReaders returns pools that call before for each query or transaction.
func newReaders(path string, before func(context.Context)) (r *readers, err error) {
	r = new(readers)
	for lane, size := range laneSizes {
		if r[lane], err = newPool(path, size, "query_only(1)"); err != nil {
			return r, err
		}
		r[lane].before = before
	}
	r[Searches].queue = make(chan struct{}, maxWaiting)
	return r, nil
}

func (r *readers) of(ctx context.Context) *pool { return r[LaneOf(ctx)] }

func (r *readers) Row(ctx context.Context, text string, args ...any) Scanner {
	return r.of(ctx).Row(ctx, text, args...)
}

func (r *readers) Each(ctx context.Context, visit func(Scanner) error, text string, args ...any) error {
	return r.of(ctx).Each(ctx, visit, text, args...)
}

func (r *readers) EachRaw(ctx context.Context, visit func(row []driver.Value) error, text string, args ...driver.Value) error {
	return r.of(ctx).EachRaw(ctx, visit, text, args...)
}

// close closes all connections. They must have been released.
func (r *readers) close() (err error) {
	for _, p := range r {
		if p != nil {
			err = errors.Join(err, p.close())
		}
	}
	return err
}
