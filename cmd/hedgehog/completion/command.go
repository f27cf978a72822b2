package completion

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node/api"
)

// Command returns "hedgehog completion".
func Command() *cli.Command {
	return &cli.Command{
		Name:      "completion",
		Usage:     "print a completion script for a shell",
		ArgsUsage: strings.Join(Shells, "|"),
		Description: "The script completes commands and flags, and if the node at --node or HEDGEHOG_NODE is\n" +
			"running also symbols and nodes. Examples for the current shell:\n\n" +
			"  hedgehog completion bash > hedgehog.bash && source hedgehog.bash\n" +
			"  hedgehog completion zsh > hedgehog.zsh && source hedgehog.zsh\n" +
			"  hedgehog completion fish | source",
		Action: func(c *cli.Context) error {
			if c.NArg() != 1 {
				return command.UsageErrorf(c, "want one shell of %s", strings.Join(Shells, ", "))
			}
			script, err := Script(c.Args().First())
			if err != nil {
				return command.UsageErrorf(c, "%v", err)
			}
			if _, err := fmt.Fprint(c.App.Writer, script); err != nil {
				return fmt.Errorf("print: %w", err)
			}
			return nil
		},
	}
}

// Timeout is the timeout of requests to the node. The user is waiting for the shell. Tests raise it.
var Timeout = 700 * time.Millisecond

// CandidatesCommand returns the hidden command "hedgehog __complete".
func CandidatesCommand() *cli.Command {
	return &cli.Command{
		Name:      "__complete",
		Usage:     "print completions, for the scripts of hedgehog completion",
		ArgsUsage: "WORD…",
		Description: "Each line has a candidate, a tab and its description; :files and :dirs stand for files and\n" +
			"directories. Example:\n\n" +
			"  hedgehog __complete -- trade start X",
		Hidden: true,
		Flags:  command.ClientFlags(),
		Action: func(c *cli.Context) error {
			words := c.Args().Slice()
			ctx, cancel := context.WithTimeout(c.Context, Timeout)
			defer cancel()
			for _, found := range Candidates(c.App, words, nodeCandidates{ctx, c, words}) {
				line := found.Word
				if found.Description != "" {
					line += "\t" + strings.ReplaceAll(found.Description, "\n", " ")
				}
				if _, err := fmt.Fprintln(c.App.Writer, line); err != nil {
					return fmt.Errorf("print: %w", err)
				}
			}
			return nil
		},
	}
}

// nodeCandidates implements Known with the node that the incomplete command line is for. It ignores
// errors, because messages would disturb the user's typing.
type nodeCandidates struct {
	ctx   context.Context
	c     *cli.Context
	words []string
}

// node returns a client of the node, with the access token, and nil if that is impossible.
func (a nodeCandidates) node() *api.Client {
	at := a.c.String("node")
	for i, word := range a.words[:max(0, len(a.words)-2)] { // the last word is incomplete
		switch {
		case word == "--node" && strings.Contains(a.words[i+1], ":"):
			at = a.words[i+1]
		case word == "--token-file":
			if a.c.Set("token-file", a.words[i+1]) != nil {
				return nil
			}
		}
	}
	node, err := command.ClientAt(a.c, at)
	if err != nil {
		return nil
	}
	node.OnMissing(nil)
	return node
}

// Symbols returns the symbols that begin with the prefix. Without a prefix it prefers those
// that have something switched on.
func (a nodeCandidates) Symbols(prefix string) []string {
	node := a.node()
	if node == nil {
		return nil
	}
	settings, err := node.Symbols(a.ctx, prefix == "")
	if err == nil && len(settings) == 0 {
		settings, err = node.Symbols(a.ctx, false)
	}
	if err != nil {
		return nil
	}
	var symbols []string
	for _, s := range settings {
		if strings.HasPrefix(s.Symbol, prefix) {
			symbols = append(symbols, s.Symbol)
		}
	}
	return symbols
}

// Nodes returns the cluster's nodes with their addresses.
func (a nodeCandidates) Nodes() []Candidate {
	node := a.node()
	if node == nil {
		return nil
	}
	status, err := node.Cluster(a.ctx)
	if err != nil {
		return nil
	}
	var nodes []Candidate
	for _, n := range status.Nodes {
		address := url.URL{Scheme: "http", Host: n.HTTP}
		if strings.HasPrefix(node.Address(), "https:") {
			address.Scheme = "https"
		}
		nodes = append(nodes, Candidate{Word: n.Name, Description: address.String()})
	}
	return nodes
}
