package api

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/human/phrase"
	"hedgehog/node/api/access"
)

// DefaultNode is the URL at which a node listens by default.
const DefaultNode = "http://127.0.0.1:8080"

// DefaultDataDir is the data directory that a node has by default.
const DefaultDataDir = ".hedgehog"

const (
	maxResponse = 64 << 20 // maximum size of a response, in bytes
	maxLine     = 1 << 20  // maximum size of a line of a streamed response, in bytes
)

// Client calls the API of a node. It is safe for concurrent use once it is configured.
type Client struct {
	base      *url.URL
	plain     *connector
	withToken *connector // nil: plain
	pinned    *connector // replaces both after TrustKeys
	token     access.Secret
	agent     string
	timeout   time.Duration // of requests whose response is not streamed
	missing   func(nodes []string, gaps []Gap)
	dryRun    *DryRun // if not nil, changes are dry runs, and this gets the answer
	noEffects bool    // see WithoutEffects
}

// NewClient returns a client for the node at the given URL. The scheme may be omitted.
func NewClient(node string) (*Client, error) {
	if !strings.Contains(node, "://") {
		node = "http://" + node
	}
	base, err := url.Parse(node)
	if err != nil || base.Host == "" || base.Scheme != "http" && base.Scheme != "https" {
		return nil, fmt.Errorf("node %q: want an address such as %s", exchange.RedactURL(node), DefaultNode)
	}
	return &Client{base: base, plain: &connector{transport, new(net.Dialer).DialContext}, timeout: callTimeout}, nil
}

// At returns a client for another node with the same token.
func (c *Client) At(node string) (*Client, error) {
	other, err := NewClient(node)
	if err != nil {
		return nil, err
	}
	at := *c
	at.base = other.base
	if at.base.Host != c.base.Host {
		at.pinned = nil
	}
	return &at, nil
}

// Address returns the URL of the node. It can contain a password: use exchange.RedactURL before you print it.
func (c *Client) Address() string { return c.base.String() }

// SetTimeout sets the timeout of requests whose response is not streamed. It must be called before the
// first request.
func (c *Client) SetTimeout(d time.Duration) { c.timeout = d }

// SetDial sets the function that opens connections. It must be called before the first request.
func (c *Client) SetDial(dial Dial) { c.plain = newConnector(dial) }

// OnMissing sets a function that is called when a response is incomplete, with the names
// of the nodes that did not respond, and the gaps of a list. It must be called before the first request.
func (c *Client) OnMissing(f func(nodes []string, gaps []Gap)) { c.missing = f }

// StatusError is an error response of a node.
type StatusError struct {
	Status  int // HTTP status
	Message string
}

// Error returns the node's message.
func (e *StatusError) Error() string { return e.Message }

// ErrUnreachable is returned when no node responds at the client's address, or not within the client's
// timeout. After a timeout, the node may still carry out the request.
var ErrUnreachable = errors.New("no node answers")

// Alive returns an error if the node does not answer. It needs no token.
func (c *Client) Alive(ctx context.Context) error {
	return c.call(ctx, http.MethodGet, "/../../healthz", nil, nil, nil) // is not below /api/v1
}

// Status returns the status of the node and of all active symbols.
func (c *Client) Status(ctx context.Context) (Status, error) {
	return get[Status](ctx, c, "/status", nil)
}

// Symbols returns the settings of all symbols, or only of the active ones.
func (c *Client) Symbols(ctx context.Context, activeOnly bool) ([]Settings, error) {
	query := url.Values{"active": {strconv.FormatBool(activeOnly)}}
	return get[[]Settings](ctx, c, "/symbols", query)
}

// Symbol returns the settings of one symbol.
func (c *Client) Symbol(ctx context.Context, symbol string) (Settings, error) {
	return get[Settings](ctx, c, "/symbols/"+url.PathEscape(symbol), nil)
}

// Change changes settings of a symbol and returns the new settings.
func (c *Client) Change(ctx context.Context, symbol string, change Change) (Settings, error) {
	return fetch[Settings](ctx, c, http.MethodPatch, "/symbols/"+url.PathEscape(symbol), nil, change)
}

// ChangeSymbols changes settings of several symbols in one step. Symbols that cannot be changed do not stop the others.
func (c *Client) ChangeSymbols(ctx context.Context, change SymbolsChange) (ChangedSymbols, error) {
	return fetch[ChangedSymbols](ctx, c, http.MethodPatch, "/symbols", nil, change)
}

// ChangeAll is ChangeSymbols with an error that says why each of the other symbols was not changed.
func (c *Client) ChangeAll(ctx context.Context, symbols []string, change Change) ([]Settings, error) {
	changed, err := c.ChangeSymbols(ctx, SymbolsChange{symbols, change})
	if err != nil {
		return nil, err
	}
	return changed.Settings, JoinFailed(symbols, changed.Failed)
}

// JoinFailed returns the reasons why symbols have failed as an error, each once and in the order of the symbols. It
// returns nil if there are none.
func JoinFailed(symbols []string, failed map[string]string) error {
	var errs []error
	seen := make(map[string]bool)
	// A node reports a symbol under its own spelling, which may not be that of the request.
	for _, symbol := range slices.Concat(symbols, slices.Sorted(maps.Keys(failed))) {
		if reason := failed[symbol]; reason != "" && !seen[reason] {
			errs, seen[reason] = append(errs, errors.New(reason)), true
		}
	}
	return errors.Join(errs...)
}

// Strategies returns the strategies that the node knows, sorted by name.
func (c *Client) Strategies(ctx context.Context) ([]Strategy, error) {
	return get[[]Strategy](ctx, c, "/strategies", nil)
}

// Strategy returns a strategy, with the source if it is a script. Without a version in the name it is
// the latest one.
func (c *Client) Strategy(ctx context.Context, name string) (Strategy, error) {
	return get[Strategy](ctx, c, "/strategies/"+url.PathEscape(name), nil)
}

// AddScript adds a version of a script, unless the latest one is the same.
func (c *Client) AddScript(ctx context.Context, script NewScript) (Strategy, error) {
	return post[Strategy](ctx, c, "/strategies", script)
}

// RemoveScript removes a version of a script, or all of them if the name has none.
func (c *Client) RemoveScript(ctx context.Context, name string) error {
	return c.call(ctx, http.MethodDelete, "/strategies/"+url.PathEscape(name), nil, nil, nil)
}

// Orders returns the stored orders of a symbol, or of all symbols if it is empty, newest
// first.
func (c *Client) Orders(ctx context.Context, symbol string, openOnly bool, limit int) ([]exchange.Order, error) {
	return c.OrdersPage(ctx, symbol, openOnly, limit, Page{})
}

// OrdersPage is Orders for a page.
func (c *Client) OrdersPage(ctx context.Context, symbol string, openOnly bool, limit int, page Page) ([]exchange.Order, error) {
	query := url.Values{"symbol": {symbol}, "open": {strconv.FormatBool(openOnly)}, "limit": {strconv.Itoa(limit)}}
	return get[[]exchange.Order](ctx, c, "/orders", page.addTo(query))
}

// Positions returns the open positions of a symbol, or of all traded symbols if it is
// empty. If all is set, they include the positions that have ended last.
func (c *Client) Positions(ctx context.Context, symbol string, all bool) ([]*Position, error) {
	query := url.Values{"symbol": {symbol}, "all": {strconv.FormatBool(all)}}
	return get[[]*Position](ctx, c, "/positions", query)
}

// PositionsPage returns up to limit positions that have ended, and on the first page the open ones, sorted by start time.
func (c *Client) PositionsPage(ctx context.Context, symbol string, limit int, page Page) ([]*Position, error) {
	query := url.Values{"symbol": {symbol}, "all": {"true"}, "limit": {strconv.Itoa(limit)}}
	return get[[]*Position](ctx, c, "/positions", page.addTo(query))
}

// Position returns a position, also if it has ended, or nil if the node does not know it.
func (c *Client) Position(ctx context.Context, r PositionRequest) (*Position, error) {
	found, err := get[[]*Position](ctx, c, "/positions", url.Values{"id": {r.String()}})
	if err != nil || len(found) == 0 {
		return nil, err
	}
	return found[0], nil
}

// Buying returns the positions with a buy order that may still be filled, also if they have ended.
func (c *Client) Buying(ctx context.Context) ([]*Position, error) {
	return get[[]*Position](ctx, c, "/positions", url.Values{"buying": {"true"}})
}

// Unanswered returns the positions with an order that the exchange does not have but may still accept, also if they have ended.
func (c *Client) Unanswered(ctx context.Context) ([]*Position, error) {
	return get[[]*Position](ctx, c, "/positions", url.Values{"unanswered": {"true"}})
}

// Candles returns the latest stored candles of the given length in minutes, oldest first.
func (c *Client) Candles(ctx context.Context, symbol string, minutes, limit int) ([]exchange.Candle, error) {
	return c.CandlesPage(ctx, symbol, minutes, limit, Page{})
}

// CandlesPage is Candles for a page.
func (c *Client) CandlesPage(ctx context.Context, symbol string, minutes, limit int, page Page) ([]exchange.Candle, error) {
	query := url.Values{"symbol": {symbol}, "minutes": {strconv.Itoa(minutes)}, "limit": {strconv.Itoa(limit)}}
	return get[[]exchange.Candle](ctx, c, "/candles", page.addTo(query))
}

// Trades returns the latest stored trades of a symbol, oldest first.
func (c *Client) Trades(ctx context.Context, symbol string, limit int) ([]exchange.TradeEvent, error) {
	return c.TradesPage(ctx, symbol, limit, Page{})
}

// TradesPage is Trades for a page.
func (c *Client) TradesPage(ctx context.Context, symbol string, limit int, page Page) ([]exchange.TradeEvent, error) {
	query := url.Values{"symbol": {symbol}, "limit": {strconv.Itoa(limit)}}
	return get[[]exchange.TradeEvent](ctx, c, "/trades", page.addTo(query))
}

// Fills returns the latest stored fills of the account's orders, newest first.
func (c *Client) Fills(ctx context.Context, symbol string, limit int) ([]exchange.Fill, error) {
	return c.FillsPage(ctx, symbol, limit, Page{})
}

// FillsPage is Fills for a page.
func (c *Client) FillsPage(ctx context.Context, symbol string, limit int, page Page) ([]exchange.Fill, error) {
	query := url.Values{"symbol": {symbol}, "limit": {strconv.Itoa(limit)}}
	return get[[]exchange.Fill](ctx, c, "/fills", page.addTo(query))
}

// Watch calls visit with each Message of a topic, encoded as JSON. It blocks until ctx is
// done, visit returns an error, or the node closes the connection, which is not an error.
func (c *Client) Watch(ctx context.Context, topic string, visit func(line []byte) error) error {
	response, err := c.send(ctx, http.MethodGet, "/watch", url.Values{"topic": {topic}}, nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	return eachLine(ctx, "watch "+topic, response.Body, visit)
}

// Replay replays stored trades on the node and calls visit with the progress from time to
// time. It blocks until the replay has ended, and returns the last known progress and an
// error if not all trades were replayed. The replay stops when ctx is done.
func (c *Client) Replay(ctx context.Context, r Replay, visit func(ReplayProgress)) (last ReplayProgress, err error) {
	last.Symbol = r.Symbol
	response, err := c.send(ctx, http.MethodPost, "/replay", nil, r)
	if err != nil {
		return last, err
	}
	defer response.Body.Close()
	err = eachLine(ctx, "replay "+r.Symbol, response.Body, func(line []byte) error {
		if err := json.Unmarshal(line, &last); err != nil {
			return fmt.Errorf("replay %s: line %q: %w", r.Symbol, line, err)
		}
		visit(last)
		return nil
	})
	switch {
	case err != nil:
		return last, err
	case last.Error != "":
		return last, fmt.Errorf("replay %s: %s", r.Symbol, last.Error)
	case !last.Done:
		return last, fmt.Errorf("replay %s: the node closed the connection; it may be stopping", r.Symbol)
	}
	return last, nil
}

// eachLine calls visit with each line of a streamed response until the response ends, ctx
// is done or visit returns an error. It skips empty lines, which are heartbeats.
func eachLine(ctx context.Context, operation string, body io.Reader, visit func(line []byte) error) error {
	lines := bufio.NewScanner(body)
	lines.Buffer(nil, maxLine)
	for lines.Scan() {
		if len(lines.Bytes()) == 0 {
			continue
		}
		if err := visit(lines.Bytes()); err != nil {
			return err
		}
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("%s: %w", operation, err)
	}
	return nil
}

// callTimeout is the default timeout of requests whose response is not streamed. It is long
// because a change of settings waits until the symbol's parts have stopped.
const callTimeout = time.Minute

// get sends a GET request and returns the decoded response.
func get[T any](ctx context.Context, c *Client, path string, query url.Values) (T, error) {
	return fetch[T](ctx, c, http.MethodGet, path, query, nil)
}

// post sends a POST request and returns the decoded response.
func post[T any](ctx context.Context, c *Client, path string, body any) (T, error) {
	return fetch[T](ctx, c, http.MethodPost, path, nil, body)
}

// fetch sends any request and returns the decoded response.
func fetch[T any](ctx context.Context, c *Client, method, path string, query url.Values, body any) (T, error) {
	var result T
	err := c.call(ctx, method, path, query, body, &result)
	return result, err
}

// call sends a request and decodes the response into result, unless that is nil.
func (c *Client) call(ctx context.Context, method, path string, query url.Values, body, result any) error {
	ctx, cancel := context.WithTimeoutCause(ctx, c.timeout, c.timeoutError(method))
	defer cancel()
	response, err := c.send(ctx, method, path, query, body)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if c.isDryRun(method) {
		result = c.dryRun
	}
	gaps, err := headerList[Gap](response, GapsHeader)
	nodes := strings.FieldsFunc(response.Header.Get(MissingHeader), func(r rune) bool { return r == ',' })
	if len(nodes)+len(gaps) > 0 && c.missing != nil {
		c.missing(nodes, gaps)
	}
	if err != nil || result == nil {
		return err
	}
	err = json.NewDecoder(io.LimitReader(response.Body, maxResponse)).Decode(result)
	switch {
	case err != nil && ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil:
		return fmt.Errorf("response of %s to %s %s: %w", c.base.Host, method, path, err)
	}
	return nil
}

// send sends a request and returns the response, whose body the caller must close. A body that is no io.Reader is
// sent as JSON. An error response is returned as a *StatusError.
func (c *Client) send(ctx context.Context, method, path string, query url.Values, body any) (*http.Response, error) {
	root := "/api/v1"
	if c.isDryRun(method) {
		root += DryRunPath
	}
	address := c.base.JoinPath(root + path)
	if c.noEffects && query == nil {
		query = url.Values{"no_effects": {"true"}}
	}
	address.RawQuery = query.Encode()
	content, raw := body.(io.Reader)
	kind := "application/octet-stream"
	if body != nil && !raw {
		kind = "application/json"
		encoded, err := json.Marshal(body)
		if err != nil {
			return nil, fmt.Errorf("%s %s: %w", method, path, err)
		}
		content = bytes.NewReader(encoded)
	}
	request, err := http.NewRequestWithContext(ctx, method, address.String(), content)
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", method, path, err)
	}
	if body != nil {
		request.Header.Set("Content-Type", kind)
	}
	if file, ok := body.(fs.File); ok { // the node refuses a file that does not fit before it is sent
		request.Body = io.NopCloser(file) // it must stay open after ErrUnproven
		if stat, err := file.Stat(); err == nil && stat.Mode().IsRegular() {
			request.ContentLength = stat.Size()
			request.Header.Set("Expect", "100-continue")
		}
	}
	maps.Copy(request.Header, c.credentials())
	client := http.Client{Transport: c.connector().transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	response, err := client.Do(request)
	switch {
	case errors.Is(err, ErrUnproven) && c.token != "":
		return c.withoutToken().send(ctx, method, path, query, body)
	case err != nil && ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case err != nil:
		return nil, c.unreachable(err)
	case response.StatusCode/100 != 2:
		defer response.Body.Close()
		return nil, statusError(response)
	}
	return response, nil
}

func (c *Client) unreachable(err error) error {
	address := exchange.RedactURL(c.Address())
	if refused, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return fmt.Errorf("%w at %s: %w: %w", ErrUnreachable, address, ErrHandshake, refused)
	}
	if errors.Is(err, http.ErrSchemeMismatch) {
		return fmt.Errorf("%w at %s: %w: if the node was started without a certificate, use --node http://%s",
			ErrUnreachable, address, ErrHandshake, c.base.Host)
	}
	return fmt.Errorf("%w at %s: is it running (hedgehog node), and is --node or HEDGEHOG_NODE right? (%s)",
		ErrUnreachable, address, unwrapURL(err).Error())
}

// timeoutError returns the error of a request that the node does not answer in time.
func (c *Client) timeoutError(method string) error {
	advice := "try another node with --node"
	if method != http.MethodGet && c.dryRun == nil {
		advice = "the change may still be carried out: look at another node with --node, and repeat the command there if nothing has changed"
	}
	return fmt.Errorf("%w at %s within %s: %s", ErrUnreachable, exchange.RedactURL(c.Address()), c.timeout, advice)
}

// statusError reads an error response.
func statusError(response *http.Response) error {
	e := &StatusError{Status: response.StatusCode}
	var p Problem
	text, err := io.ReadAll(io.LimitReader(response.Body, maxLine))
	switch to := response.Header.Get("Location"); {
	case to != "" && response.StatusCode/100 == 3:
		e.Message = fmt.Sprintf("the answer is a redirect to %.200q, which is not followed: give the node's own address with --node", exchange.RedactURL(to))
	case err == nil && json.Unmarshal(text, &p) == nil && p.Error != "":
		e.Message = p.Error
	case strings.Contains(string(text), "HTTP request to an HTTPS server"): // the answer of net/http
		e.Message = "the node expects HTTPS: on its machine, set HEDGEHOG_HTTP_CERT to the file of its --http-cert, and HEDGEHOG_HTTP " +
			"to its --http if it has one; an address in --node or HEDGEHOG_NODE must begin with https://"
	default:
		e.Message = fmt.Sprintf("the node answers with status %s", response.Status)
	}
	// The client uses only the fields and the addresses of its own release.
	// An address that ends in a slash lacks a name, which is the caller's error.
	unknownRoute := strings.HasPrefix(e.Message, phrase.NoSuchAddress+": ") && strings.Contains(e.Message, " /api/v1/") &&
		!strings.HasSuffix(e.Message, "/")
	if unknownRoute || strings.HasPrefix(e.Message, "body: json: unknown field") {
		e.Message = "the node runs an earlier release, so upgrade it first: " + e.Message
	}
	return e
}

// unwrapURL removes the method and URL that *url.Error adds to an error.
func unwrapURL(err error) error {
	var u *url.Error
	if errors.As(err, &u) {
		return u.Err
	}
	return err
}

// Dial opens a connection.
type Dial func(ctx context.Context, network, address string) (net.Conn, error)

// connector opens the connections of a client.
type connector struct {
	transport *http.Transport
	dial      Dial // of websockets
}

func newConnector(dial Dial) *connector {
	return &connector{&http.Transport{DialContext: discardOnClose(dial), ExpectContinueTimeout: callTimeout}, dial}
}

// transport is http.DefaultTransport with discardOnClose.
var transport = func() *http.Transport {
	t := http.DefaultTransport.(*http.Transport).Clone()
	t.DialContext = discardOnClose(t.DialContext)
	return t
}()

// discardOnClose makes connections discard unsent data when they are closed. Otherwise the system would go on sending a
// command after it has failed, and it could overwrite a later one.
func discardOnClose(dial Dial) Dial {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if tcp, ok := conn.(*net.TCPConn); ok {
			_ = tcp.SetLinger(0)
		}
		return conn, err
	}
}
