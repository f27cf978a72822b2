package command

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/urfave/cli/v2"

	"hedgehog/node/api"
)

// member is a fake node that records the requests which have a token.
type member struct {
	*httptest.Server
	address string

	mu       sync.Mutex
	status   api.ClusterStatus
	requests []string
	crashes  bool // when it gets a change
}

func newMember(t *testing.T, name, cluster string, others ...*member) *member {
	m := &member{status: api.ClusterStatus{Node: name, ClusterID: cluster}}
	for _, other := range others {
		m.status.Nodes = append(m.status.Nodes, api.ClusterNode{State: api.StateAlive, HTTP: other.address})
	}
	m.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		m.mu.Lock()
		defer m.mu.Unlock()
		if r.Header.Get("Authorization") != "" || r.Method != http.MethodGet {
			m.requests = append(m.requests, r.Method+" "+r.URL.Path)
		}
		if m.crashes && r.Method != http.MethodGet {
			panic(http.ErrAbortHandler)
		}
		_ = json.NewEncoder(w).Encode(m.status) // also has the fields of a session
	}))
	t.Cleanup(m.Close)
	m.address = m.Listener.Addr().String()
	return m
}

func (m *member) received() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.requests)
}

func (m *member) rememberAs(t *testing.T, cluster string) {
	t.Helper()
	if err := RememberNode(netip.MustParseAddrPort(m.address), cluster); err != nil {
		t.Fatal(err)
	}
}

// sendChange sends a change as a command does for which the node is the default, and returns the command's notes.
func sendChange(t *testing.T, usual *member) (string, error) {
	t.Helper()
	node, err := api.NewClient(usual.address)
	if err != nil {
		t.Fatal(err)
	}
	node.SetToken("hh_token")
	var notes strings.Builder
	useFallback(node, &notes)
	_, err = node.Rebalance(t.Context(), false)
	return notes.String(), err
}

func newUser(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
}

func TestCommandUsesAnotherNodeWhileTheDefaultOneIsDown(t *testing.T) {
	newUser(t)
	b, c := newMember(t, "b", "ours"), newMember(t, "c", "ours")
	a := newMember(t, "a", "ours", b, c)
	if notes, err := sendChange(t, a); err != nil || notes != "" || len(b.received())+len(c.received()) > 0 {
		t.Fatalf("with the default node: notes %q, %v", notes, err)
	}
	a.Close()
	b.Close()
	notes, err := sendChange(t, a)
	if want := "note: no node answers at " + a.address + "; using node c of the same cluster at " + c.address + "\n"; err != nil || notes != want {
		t.Errorf("notes %q, %v; want %q", notes, err, want)
	}
	if got := c.received(); !slices.Equal(got, []string{"POST /api/v1/cluster/rebalance"}) {
		t.Errorf("c has received %q, want the change once", got)
	}
	c.Close()
	if _, err := sendChange(t, a); !errors.Is(err, api.ErrUnreachable) {
		t.Errorf("without any node: %v", err)
	}
}

func TestNodeFromTheEnvironmentFailsOverButNotFromTheFlag(t *testing.T) {
	newUser(t)
	a, b := newMember(t, "a", "ours"), newMember(t, "b", "ours")
	a.rememberAs(t, "ours")
	b.rememberAs(t, "ours")
	a.Close()
	halt := func(args ...string) error {
		app := &cli.App{Flags: ClientFlags(), ErrWriter: io.Discard, Action: func(c *cli.Context) error {
			node, err := Client(c)
			if err == nil {
				_, err = node.Halt(c.Context, api.Halt{})
			}
			return err
		}}
		return app.RunContext(t.Context(), append([]string{"halt"}, args...))
	}
	if err := halt("--node", a.URL); !errors.Is(err, api.ErrUnreachable) {
		t.Errorf("with --node: %v", err)
	}
	t.Setenv("HEDGEHOG_NODE", a.URL)
	if err := halt(); err != nil || !slices.Equal(b.received(), []string{"POST /api/v1/halt"}) {
		t.Errorf("%v; the other node has received %q", err, b.received())
	}
}

func TestNodeOfAnotherClusterGetsNeitherCommandNorToken(t *testing.T) {
	for name, cluster := range map[string]string{"another cluster": "theirs", "no cluster": ""} {
		t.Run(name, func(t *testing.T) {
			newUser(t)
			a, stranger := newMember(t, "a", "ours"), newMember(t, "b", cluster)
			a.rememberAs(t, "ours")
			stranger.rememberAs(t, "ours") // one of our nodes had its address
			a.Close()
			if _, err := sendChange(t, a); !errors.Is(err, api.ErrUnreachable) || len(stranger.received()) > 0 {
				t.Errorf("%v; the other node has received %q", err, stranger.received())
			}
		})
	}
}

func TestFormerClusterOfTheDefaultAddressIsNotUsed(t *testing.T) {
	newUser(t)
	a, former := newMember(t, "a", "new"), newMember(t, "b", "former")
	a.rememberAs(t, "former")
	former.rememberAs(t, "former")
	if _, err := sendChange(t, a); err != nil {
		t.Fatal(err)
	}
	a.Close()
	if _, err := sendChange(t, a); !errors.Is(err, api.ErrUnreachable) || len(former.received()) > 0 {
		t.Errorf("%v; the former cluster has received %q", err, former.received())
	}
}

func TestChangeThatWasSentIsNotRepeatedAtAnotherNode(t *testing.T) {
	newUser(t)
	b := newMember(t, "b", "ours")
	a := newMember(t, "a", "ours", b)
	a.mu.Lock()
	a.crashes = true
	a.mu.Unlock()
	if _, err := sendChange(t, a); !errors.Is(err, api.ErrUnreachable) || len(b.received()) > 0 {
		t.Errorf("%v; the other node has received %q", err, b.received())
	}
}

func TestAddressesOfOtherMachinesAreNotRemembered(t *testing.T) {
	newUser(t)
	for _, address := range []string{"192.0.2.1:8080", "127.0.0.2:8080"} {
		if err := RememberNode(netip.MustParseAddrPort(address), "ours"); err != nil {
			t.Fatal(err)
		}
	}
	if got := rememberedNodes("ours"); !slices.Equal(got, []string{"127.0.0.2:8080"}) {
		t.Errorf("remembered %q", got)
	}
}
