package command

import (
	"encoding/json"
	"errors"
	"flag"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/node/api"
	"hedgehog/node/api/access"
)

// port is an address at which a test runs one program after another.
type port struct {
	*httptest.Server
	address string

	mu      sync.Mutex
	program http.Handler
	tokens  []string // the paths of the program's requests that had a token
}

func newPort(t *testing.T) *port {
	p := new(port)
	p.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p.mu.Lock()
		program := p.program
		if r.Header.Get("Authorization") != "" {
			p.tokens = append(p.tokens, r.URL.Path)
		}
		p.mu.Unlock()
		program.ServeHTTP(w, r)
	}))
	t.Cleanup(p.Close)
	p.address = p.Listener.Addr().String()
	return p
}

func (p *port) run(program http.Handler) {
	p.CloseClientConnections()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.program, p.tokens = program, nil
}

func (p *port) gotToken() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.tokens)
}

func (p *port) gotHalt() bool { return slices.Contains(p.gotToken(), "/api/v1/halt") }

// proxy returns a program that passes all requests on to the port, and closes each connection after one.
func (p *port) proxy() http.Handler {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: p.address})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Connection", "close")
		proxy.ServeHTTP(w, r)
	})
}

// startCluster runs fake nodes, and gives commands a token and the first node as the default.
func startCluster(t *testing.T, size int) ([]*port, *access.Authenticator) {
	newUser(t)
	token, auth := access.NewToken(), access.New("cookie", time.Now)
	auth.SetTokens([]access.Token{{Role: access.Admin, Hash: access.HashOf(token)}}, true)
	var ports []*port
	var nodes []api.ClusterNode
	for i := range size {
		ports = append(ports, newPort(t))
		nodes = append(nodes, api.ClusterNode{Name: string(rune('a' + i)), State: api.StateAlive, HTTP: ports[i].address})
	}
	for i, n := range nodes {
		ports[i].run(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch session := (api.Session{Node: n.Name, ClusterID: "ours"}); {
			case r.URL.Path == "/api/v1/session":
				session.Proof = auth.Prove(r)
				_ = json.NewEncoder(w).Encode(session)
			case auth.Authenticate(r).Kind == access.Unauthenticated:
				w.WriteHeader(http.StatusUnauthorized)
			default:
				_ = json.NewEncoder(w).Encode(api.ClusterStatus{Node: n.Name, ClusterID: "ours", Nodes: nodes})
			}
		}))
	}
	t.Setenv("HEDGEHOG_TOKEN", token.Text())
	t.Setenv("HEDGEHOG_NODE", ports[0].URL)
	if err := RememberNode(netip.MustParseAddrPort(ports[0].address), "ours"); err != nil {
		t.Fatal(err)
	}
	if notes, err := halt(t); err != nil || notes != "" || !ports[0].gotHalt() {
		t.Fatalf("while all nodes run: notes %q, %v", notes, err)
	}
	return ports, auth
}

// newClient returns the client of a command with the arguments.
func newClient(t *testing.T, notes io.Writer, args ...string) (node *api.Client) {
	t.Helper()
	app := &cli.App{Flags: ClientFlags(), ErrWriter: notes, Action: func(c *cli.Context) (err error) {
		node, err = Client(c)
		return err
	}}
	if err := app.RunContext(t.Context(), append([]string{"command"}, args...)); err != nil {
		t.Fatal(err)
	}
	return node
}

func halt(t *testing.T, args ...string) (string, error) {
	t.Helper()
	var notes strings.Builder
	_, err := newClient(t, &notes, args...).Halt(t.Context(), api.Halt{})
	return notes.String(), err
}

// otherPrograms returns programs that can take a node's port while another node is alive.
func otherPrograms() map[string]func(alive *port) http.Handler {
	return map[string]func(*port) http.Handler{
		"web server": func(*port) http.Handler { return http.NotFoundHandler() },
		"redirect": func(alive *port) http.Handler {
			return http.RedirectHandler(alive.URL+"/api/v1/session", http.StatusTemporaryRedirect)
		},
		"relay": (*port).proxy,
		"copy of a node's answer": func(*port) http.Handler {
			return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				_ = json.NewEncoder(w).Encode(api.Session{Node: "a", ClusterID: "ours"})
			})
		},
	}
}

func TestProgramAtThePortOfADeadNodeGotTheToken(t *testing.T) {
	for name, program := range otherPrograms() {
		t.Run(name, func(t *testing.T) {
			nodes, _ := startCluster(t, 3)
			slices.SortFunc(nodes[1:], func(a, b *port) int { return strings.Compare(a.address, b.address) })
			a, b, alive := nodes[0], nodes[1], nodes[2]
			running := newClient(t, io.Discard)
			if _, err := running.Cluster(t.Context()); err != nil {
				t.Fatal(err)
			}
			a.run(program(alive))
			b.run(program(alive))

			if notes, err := halt(t); err != nil || !alive.gotHalt() || !strings.Contains(notes, alive.address) {
				t.Errorf("notes %q, %v; want a halt at the node that is alive", notes, err)
			}
			if _, err := running.Cluster(t.Context()); err != nil {
				t.Errorf("a command that was running: %v", err)
			}
			_, _ = halt(t, "--node", a.URL)
			other, _ := running.At(b.URL) // as top does
			_, _ = other.Live(t.Context())
			if got := slices.Concat(a.gotToken(), b.gotToken()); len(got) > 0 {
				t.Errorf("the program got the token with %q", got)
			}
		})
	}
}

func TestProgramAtThePortOfANodeWithoutAKnownProofGotTheToken(t *testing.T) {
	for _, name := range []string{"web server", "redirect"} {
		t.Run(name, func(t *testing.T) {
			nodes, _ := startCluster(t, 2)
			if err := os.Remove(proofFile(nodes[0].address)); err != nil {
				t.Fatal(err)
			}
			nodes[0].run(otherPrograms()[name](nodes[1]))
			if _, err := halt(t); err != nil || !nodes[1].gotHalt() {
				t.Errorf("%v; want a halt at the node that is alive", err)
			}
			nodes[1].Close()
			if _, err := halt(t); !errors.Is(err, api.ErrUnreachable) {
				t.Errorf("without any node: %v", err)
			}
			if got := nodes[0].gotToken(); len(got) > 0 {
				t.Errorf("the program got the token with %q", got)
			}
		})
	}
}

func TestCommandsFollowedRedirects(t *testing.T) {
	nodes, _ := startCluster(t, 1)
	p := newPort(t)
	p.run(otherPrograms()["redirect"](nodes[0]))
	s, err := Identify(cli.NewContext(cli.NewApp(), new(flag.FlagSet), nil), p.URL)
	if err == nil || !strings.Contains(err.Error(), "redirect") {
		t.Errorf("session %+v, %v", s, err)
	}
}

func TestProxyGetsTheToken(t *testing.T) {
	nodes, _ := startCluster(t, 1)
	p := newPort(t)
	t.Setenv("HEDGEHOG_NODE", p.URL)
	if err := RememberNode(netip.MustParseAddrPort(p.address), "ours"); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{nil, nil, {"--node", p.URL}} {
		p.run(nodes[0].proxy())
		if notes, err := halt(t, args...); err != nil || notes != "" || !p.gotHalt() {
			t.Errorf("%q: notes %q, %v", args, notes, err)
		}
	}
}

func TestNodeThatDoesNotKnowTheTokenAnswersAsWithoutOne(t *testing.T) {
	nodes, auth := startCluster(t, 2)
	nodes[0].Close()
	t.Setenv("HEDGEHOG_TOKEN", access.NewToken().Text())
	notes, err := halt(t)
	if s, ok := errors.AsType[*api.StatusError](err); !ok || s.Status != http.StatusUnauthorized || !strings.Contains(notes, "the token is not sent") {
		t.Errorf("with a wrong token: notes %q, %v", notes, err)
	}
	auth.SetTokens(nil, true)
	if _, err := halt(t); err != nil {
		t.Errorf("after all tokens were revoked: %v", err)
	}
}
