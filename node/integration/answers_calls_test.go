package integration_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gorilla/websocket"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/member"
)

// settleTime is how long the node has to carry out a change before the next call, and how long a stream is read
// after the last call or trade.
const settleTime = 2 * time.Second

// callers send calls to a node.
type callers struct {
	*solitaryNode
	client *http.Client
	tokens map[string]string // by caller
	latest map[string]string // by field: its latest value in an answer
}

// send starts a node in virtual time and sends it the calls, one after the other. It sets their answers.
func send(t *testing.T, calls []*call) {
	dir := t.TempDir()
	// The ids of orders contain that of the cluster.
	writeFile(t, filepath.Join(dir, "data", "cluster-id"), "transcriptanswer founding\n")
	synctest.Test(t, func(t *testing.T) {
		n, stop := startSolitaryNode(t, dir, "XRPUSDT", "BTCUSDT")
		defer stop()
		transport := &http.Transport{DialContext: n.api.dial, DisableCompression: true}
		defer transport.CloseIdleConnections()
		jar, err := cookiejar.New(nil)
		if err != nil {
			t.Fatal(err)
		}
		from := &callers{n, &http.Client{Transport: transport}, make(map[string]string), make(map[string]string)}
		endStream := func() {}
		for _, c := range calls {
			if c.heading != "" {
				endStream()
				endStream = func() {}
				sleepUntilMinute()
			}
			synctest.Wait() // for what the last call has started
			if from.happens(t, c) {
				continue
			}
			from.client.Jar = nil
			if c.caller == "browser" {
				from.client.Jar = jar
			}
			if end := from.call(t, c); end != nil {
				endStream()
				endStream = end
			}
			c.asked = n.calls.takeAsked()
		}
		endStream()
	})
}

// happens makes what the call describes happen if it is no request to the node, and reports whether it was none.
func (s *callers) happens(t *testing.T, c *call) bool {
	t.Helper()
	switch c.method {
	case "TRADE":
		s.trade(t, c)
	case "JOIN":
		s.gossip.join()
	case "RENEW":
		s.running.Go(func() { s.calls.renew(s.ctx) })
	default:
		return false
	}
	time.Sleep(settleTime)
	return true
}

// sleepUntilMinute returns in the next minute, at a moment at which no timer of the node fires.
func sleepUntilMinute() {
	time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(time.Minute + 314159*time.Microsecond)))
}

// trade makes the trade of a call, in the next minute.
func (s *callers) trade(t *testing.T, c *call) {
	t.Helper()
	sleepUntilMinute()
	price, quantity, _ := strings.Cut(c.body, " ")
	s.solitaryNode.trade(t, exchange.TradeEvent{Symbol: c.path, Price: exchange.MustParseUnits(price), Quantity: exchange.MustParseUnits(quantity)})
}

// call sends a call and sets its answer. That of a stream has what arrives until the caller calls end, which is
// nil for other calls.
func (s *callers) call(t *testing.T, c *call) (end func()) {
	t.Helper()
	r := s.request(t, c)
	if r.URL.Path == "/api/v1/live" && c.body != "" {
		return s.live(t, c, r)
	}
	// Virtual time stands still while a worker process waits for candles.
	if c.method == http.MethodGet && r.URL.Path == "/api/v1/profit/results" {
		s.instant.Store(true)
		defer s.instant.Store(false)
	}
	ctx, cancel := context.WithCancel(r.Context())
	var response *http.Response
	if c.caller == "n2" {
		w := httptest.NewRecorder()
		s.calls.handler.ServeHTTP(w, r.WithContext(member.WithCaller(ctx, "n2")))
		response = w.Result()
	} else {
		var err error
		if response, err = s.client.Do(r.WithContext(ctx)); err != nil {
			t.Fatalf("%s: %v", c, err)
		}
	}
	body := make(chan []byte, 1)
	go func() {
		defer response.Body.Close()
		content, _ := io.ReadAll(response.Body) // that of a stream ends with an error
		body <- content
	}()
	finish := func() {
		content := <-body
		cancel()
		c.setAnswer(response, content)
		s.remember(c, content)
	}
	if r.URL.Path == "/api/v1/watch" && response.StatusCode == http.StatusOK && c.method == http.MethodGet {
		return func() {
			time.Sleep(settleTime)
			cancel()
			finish()
		}
	}
	finish()
	if c.method != http.MethodGet && c.method != http.MethodHead {
		time.Sleep(settleTime)
	}
	return nil
}

var (
	references  = regexp.MustCompile(`<[a-z_]+>`)
	repetitions = regexp.MustCompile(`<(\d+) (.)>`)
)

// request returns the HTTP request of a call.
func (s *callers) request(t *testing.T, c *call) *http.Request {
	t.Helper()
	fill := func(text string) string {
		text = references.ReplaceAllStringFunc(text, func(name string) string { return s.latest[strings.Trim(name, "<>")] })
		return repetitions.ReplaceAllStringFunc(text, func(found string) string {
			parts := repetitions.FindStringSubmatch(found)
			count, _ := strconv.Atoi(parts[1])
			return strings.Repeat(parts[2], count)
		})
	}
	r, err := http.NewRequestWithContext(t.Context(), c.method, "http://127.0.0.1:8080"+fill(c.path), strings.NewReader(fill(c.body)))
	if err != nil {
		t.Fatalf("%s: %v", c, err)
	}
	if c.body != "" {
		r.Header.Set("Content-Type", "application/json")
	}
	if token := s.tokens[c.caller]; token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	for _, h := range c.headers {
		name, value, _ := strings.Cut(h, ": ")
		switch missing, isMissing := strings.CutPrefix(h, "no "); {
		case isMissing:
			r.Header.Del(missing)
		case name == "Host":
			r.Host = value
		default:
			r.Header.Set(name, value)
		}
	}
	return r
}

// remember keeps the fields of an answer for later calls.
func (s *callers) remember(c *call, body []byte) {
	var keep func(v any)
	keep = func(v any) {
		switch v := v.(type) {
		case map[string]any:
			for _, name := range slices.Sorted(maps.Keys(v)) {
				if text, ok := v[name].(string); ok {
					s.latest[name] = text
				} else if name == "number" { // of a position
					s.latest[name] = fmt.Sprint(v[name])
				}
				keep(v[name])
			}
		case []any:
			for _, element := range v {
				keep(element)
			}
		}
	}
	keep(parseContent(string(body)))
	if c.path == "/api/v1/tokens" && c.answer.status == http.StatusOK && c.method == http.MethodPost {
		s.tokens[s.latest["name"]] = s.latest["token"]
	}
}

// live opens a websocket and sends it each JSON value in the body of the call. The answer has the first frame of
// each kind, topic and error.
func (s *callers) live(t *testing.T, c *call, r *http.Request) (end func()) {
	t.Helper()
	dialer := websocket.Dialer{NetDialContext: s.api.dial}
	socket, response, err := dialer.DialContext(r.Context(), strings.Replace(r.URL.String(), "http", "ws", 1), http.Header{"Authorization": r.Header["Authorization"]})
	if err != nil {
		t.Fatalf("%s: %v", c, err)
	}
	frames, ended := make(map[string][]byte), make(chan struct{})
	go func() {
		defer close(ended)
		for {
			_, frame, err := socket.ReadMessage()
			if err != nil {
				return
			}
			var f api.LiveFrame
			_ = json.Unmarshal(frame, &f) // the comparison finds what is wrong with it
			if key := string(f.Kind) + f.Topic + f.Error; frames[key] == nil {
				frames[key] = frame
			}
		}
	}()
	for message := range strings.SplitSeq(c.body, "} ") { // while frames are read, as a pipe has no buffer
		if err := socket.WriteMessage(websocket.TextMessage, []byte(strings.TrimSuffix(message, "}")+"}")); err != nil {
			t.Fatalf("%s: %v", c, err)
		}
	}
	return func() {
		time.Sleep(settleTime)
		_ = socket.Close()
		<-ended
		var all [][]byte
		for _, key := range slices.Sorted(maps.Keys(frames)) {
			all = append(all, frames[key])
		}
		c.setAnswer(response, bytes.Join(all, []byte("\n")))
	}
}

// usualHeaders are the headers that a transcript leaves out if they have these values. It has no headers but these.
var usualHeaders = map[string]string{
	"Allow": "", "Cache-Control": "no-store", "Content-Security-Policy": "", "Content-Type": "application/json", "Location": "", "Set-Cookie": "",
	"WWW-Authenticate": "", "X-Content-Type-Options": "nosniff", api.MissingHeader: "",
}

// setAnswer sets the answer, without what differs between runs.
func (c *call) setAnswer(response *http.Response, body []byte) {
	c.answer = &answer{status: response.StatusCode, content: parseContent(withoutRun(string(body)))}
	if c.caller == "n2" {
		return // nodes read no headers
	}
	for _, name := range slices.Sorted(maps.Keys(usualHeaders)) {
		switch value := response.Header.Get(name); value {
		case usualHeaders[name]:
		case "":
			c.answer.headers = append(c.answer.headers, "no "+name)
		default:
			c.answer.headers = append(c.answer.headers, name+": "+withoutRun(value))
		}
	}
}
