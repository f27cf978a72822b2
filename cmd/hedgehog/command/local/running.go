package local

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/storage"
	"hedgehog/storage/atomicfile"
)

// runningFile is in the data directory while a node runs on it, and stays there after a crash.
const runningFile = "running.json"

// running is the content of runningFile.
type running struct {
	Node string `json:"node"`
	URL  string `json:"url"`
	Dir  string `json:"dir"` // tells the directory from a copy of it
}

// Announce tells commands at which URL they reach the node that runs on a data directory, until withdraw is called.
func Announce(dataDir, node, url string) (withdraw func(), err error) {
	path := filepath.Join(dataDir, runningFile)
	withdraw = func() { _ = os.Remove(path) } // commands notice a stale file
	dir, err := filepath.Abs(dataDir)
	if err != nil {
		return withdraw, err
	}
	text, _ := json.Marshal(running{node, url, dir}) // cannot fail for strings
	return withdraw, atomicfile.Write(path, string(text)+"\n", true)
}

// Cluster is the cluster of a data directory, as a command that reads the directory sees it.
type Cluster struct {
	Others  []string    // the other members
	Node    *api.Client // the node that runs on the directory; nil if Offline is set
	Offline error       // why no node can be asked

	c *cli.Context
}

// OpenCluster looks for the node that runs on the command's Directory, whose database is db.
func OpenCluster(c *cli.Context, db *storage.DB) (*Cluster, error) {
	dir, err := Directory(c)
	if err != nil {
		return nil, err
	}
	members, err := db.Replicated.MemberNames(c.Context)
	if err != nil {
		return nil, err
	}
	cl := &Cluster{c: c}
	if self := Owner(dir); len(members) > 1 {
		cl.Others = slices.DeleteFunc(members, func(name string) bool { return name == self })
	}
	if db.IsArchive() {
		cl.Offline = fmt.Errorf("%s is this node's archive of a former account; do not start a node on it", dir)
		return cl, nil
	}
	cl.Node, cl.Offline = RunningNode(c, dir)
	return cl, nil
}

// RunningNode returns a client of the node that runs on a directory. It sends no token to any other node.
func RunningNode(c *cli.Context, dir string) (*api.Client, error) {
	r, announced := readRunning(dir)
	if !announced {
		return nil, fmt.Errorf("no node runs on %s; start it, or use another node", dir)
	}
	cluster, err := member.ClusterOf(dir)
	if err != nil {
		return nil, err
	}
	for _, url := range []string{r.URL, command.NodeAddress(c)} { // a certificate can require the second
		s, err := command.Identify(c, url)
		if err == nil && s.Node == r.Node && s.ClusterID == cluster {
			return command.ClientAt(c, url)
		}
	}
	return nil, fmt.Errorf("node %.63s does not answer at %.100s; start it, or set HEDGEHOG_NODE to its address", r.Node, r.URL)
}

// readRunning returns what a node has announced for this very directory.
func readRunning(dir string) (r running, ok bool) {
	text, err := command.ReadText(filepath.Join(dir, runningFile))
	ok = err == nil && json.Unmarshal(text, &r) == nil && sameFile(dir, r.Dir)
	return r, ok
}

func sameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errors.Join(errA, errB) == nil && os.SameFile(infoA, infoB)
}

// Fetch makes the running node copy history into the directory, and returns what is still missing. Without that node,
// everything that the other members have may be missing. The only error is an interruption.
func (cl *Cluster) Fetch(ctx context.Context, r api.FetchRequest) ([]api.Gap, error) {
	if cl.Node != nil {
		gaps, err := command.Fetch(cl.c, cl.Node, r)
		if err == nil || ctx.Err() != nil {
			return gaps, err
		}
		cl.Node, cl.Offline = nil, err
	}
	if len(cl.Others) == 0 {
		return nil, nil
	}
	g := api.Gap{Kind: r.Kind, Minutes: r.Minutes, FromUS: r.FromUS, ToUS: r.ToUS, Nodes: cl.Others, Uncertain: true, Reason: cl.Unasked()}
	if len(r.Symbols) == 1 {
		g.Symbol = r.Symbols[0]
	}
	g.Text = g.String()
	return []api.Gap{g}, nil
}

// Unasked says why the other members could not be asked.
func (cl *Cluster) Unasked() string {
	return fmt.Sprintf("the other nodes of the cluster (%s) were not asked: %v", strings.Join(cl.Others, ", "), cl.Offline)
}
