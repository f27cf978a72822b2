package sqlite

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"net/url"
	"time"
)

// pool holds up to a fixed number of connections and opens them on demand.
type pool struct {
	db     *sql.DB
	idle   chan *connection
	open   chan struct{}         // holds one element for each open connection
	queue  chan struct{}         // holds one element for each query that waits; nil: any number may wait, for any time
	before func(context.Context) // called by acquire; may be nil
}

// newPool returns a pool of up to size connections, which run the given pragmas when they
// are opened.
func newPool(path string, size int, pragmas ...string) (*pool, error) {
	query := url.Values{
		"_pragma": append([]string{"busy_timeout(5000)", "foreign_keys(1)"}, pragmas...),
		"_txlock": {"immediate"}, // for the migrations; other transactions name their mode in BEGIN
	}
	address := url.URL{Scheme: "file", Path: path, RawQuery: query.Encode()}
	if path == inMemory {
		address.Opaque = inMemory
	}
	db, err := sql.Open("sqlite", address.String())
	if err != nil {
		return nil, err
	}
	db.SetMaxOpenConns(size)
	return &pool{db: db, idle: make(chan *connection, size), open: make(chan struct{}, size)}, nil
}

// acquire returns a connection and waits if all are in use. The caller must release it. It
// prefers an open connection, for its prepared statements.
func (p *pool) acquire(ctx context.Context) (*connection, error) {
	if p.before != nil {
		p.before(ctx)
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	select {
	case c := <-p.idle:
		return c, nil
	default:
	}
	var expired <-chan time.Time
	if p.queue != nil {
		select {
		case p.queue <- struct{}{}:
			defer func() { <-p.queue }()
			expired = time.After(maxWait)
		default:
			return nil, ErrBusy
		}
	}
	select {
	case <-expired:
		return nil, ErrBusy
	case c := <-p.idle:
		return c, nil
	case p.open <- struct{}{}:
		conn, err := p.db.Conn(ctx)
		if err != nil {
			<-p.open
			return nil, err
		}
		return &connection{conn: conn, prepared: make(map[string]*sql.Stmt), raw: make(map[string]rawStmt), memo: make(map[any]any)}, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

func (p *pool) release(c *connection) { p.idle <- c }

// Row returns the result of a query that has at most one row. It takes a connection only
// for the duration of Scan.
func (p *pool) Row(ctx context.Context, text string, args ...any) Scanner {
	return lazyRow(func(into ...any) error {
		c, err := p.acquire(ctx)
		if err != nil {
			return err
		}
		defer p.release(c)
		return c.Row(ctx, text, args...).Scan(into...)
	})
}

// Each calls visit with each row of the query's result. If visit returns an error, each
// stops and returns it.
func (p *pool) Each(ctx context.Context, visit func(Scanner) error, text string, args ...any) error {
	c, err := p.acquire(ctx)
	if err != nil {
		return err
	}
	defer p.release(c)
	return c.Each(ctx, visit, text, args...)
}

func (p *pool) EachRaw(ctx context.Context, visit func(row []driver.Value) error, text string, args ...driver.Value) error {
	c, err := p.acquire(ctx)
	if err != nil {
		return err
	}
	defer p.release(c)
	return c.EachRaw(ctx, visit, text, args...)
}

// closeIdle closes the connections that are not in use, so that p.db can open others.
func (p *pool) closeIdle() error {
	var errs []error
	for range len(p.idle) {
		errs = append(errs, (<-p.idle).close())
		<-p.open
	}
	return errors.Join(errs...)
}

// close closes all connections. They must have been released.
func (p *pool) close() error { return errors.Join(p.closeIdle(), p.db.Close()) }
