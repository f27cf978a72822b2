package cluster

import (
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/node/api"
)

const outdatedOwners = "this node has no quorum, so the owners may be outdated: see hedgehog cluster status"

func symbolsCommand() *cli.Command {
	return viewCommand(view{
		name: "symbols", usage: "list the assigned symbols and their owners", args: "[PATTERN…]",
		description: "In a pattern * matches any characters, ? a single one. EPOCH increases with every change\n" +
			"of the owner, SINCE is the time of the last one. Examples:\n\n" +
			"  hedgehog cluster symbols\n" +
			"  hedgehog cluster symbols 'XRP*' --watch",
		flags: []cli.Flag{&cli.BoolFlag{Name: "all", Usage: "include symbols that are no longer assigned", DisableDefaultText: true}},
		read: func(c *cli.Context, node *api.Client) (any, func(io.Writer), error) {
			patterns, err := command.Patterns(c)
			if err != nil {
				return nil, nil, err
			}
			symbols, err := node.ClusterSymbols(c.Context, c.Bool("all"))
			if err != nil {
				return nil, nil, err
			}
			status, err := node.Cluster(c.Context)
			outdated := err == nil && !status.Quorum
			if outdated && !c.Bool("watch") {
				command.Warn(c, outdatedOwners)
			}
			if len(patterns) > 0 {
				symbols = slices.DeleteFunc(symbols, func(s api.ClusterSymbol) bool { return !command.Matches(s.Symbol, patterns...) })
			}
			return symbols, func(w io.Writer) {
				writeOwners(w, symbols, command.Zone(c))
				if outdated && c.Bool("watch") { // a refresh would erase a warning
					_, _ = fmt.Fprintln(w, outdatedOwners)
				}
			}, nil
		},
	})
}

func writeOwners(w io.Writer, symbols []api.ClusterSymbol, zone *time.Location) {
	if len(symbols) == 0 {
		fmt.Fprintln(w, "no assigned symbols found; to assign some: hedgehog cluster assign SYMBOL…")
		return
	}
	command.UseLayout(w, command.Layout{Minor: []string{"WEIGHT", "EPOCH", "SINCE", "PIN", "NEXT"}})
	command.Row(w, "SYMBOL", "NODE", "EPOCH", "SINCE", "WEIGHT", "PIN", "NEXT")
	for _, s := range symbols {
		command.Row(w, s.Symbol, ownerOf(s), s.Epoch, command.FormatTime(s.SinceUS, zone), s.Weight, orNone(s.Pin), orNone(s.Next))
	}
}

func ownerOf(s api.ClusterSymbol) string {
	switch {
	case s.Node != "":
		return s.Node
	case s.Active:
		return "none yet"
	default:
		return "not assigned"
	}
}

func eventsCommand() *cli.Command {
	return viewCommand(view{
		name: "events", usage: "show recent events of the cluster",
		description: "The latest events that the node knows of, oldest first: changes of leader, members, owners,\n" +
			"quorum and the exchange's rules, and commands of users. Example:\n\n" +
			"  hedgehog cluster events --limit 100",
		flags: command.PageFlags(30),
		read: func(c *cli.Context, node *api.Client) (any, func(io.Writer), error) {
			page, limit, err := command.Page(c)
			if err != nil {
				return nil, nil, err
			}
			events, err := node.ClusterEvents(c.Context, limit, page)
			return events, func(w io.Writer) {
				if len(events) == 0 && page != (api.Page{}) {
					fmt.Fprintln(w, "there are no older entries")
					return
				}
				if writeEvents(w, events, command.Zone(c)); len(events) == limit {
					command.WriteNextPage(w, api.NextPage(page, events, func(e api.ClusterEvent) exchange.Micros { return e.TimeUS }))
				}
			}, err
		},
	})
}

func writeEvents(w io.Writer, events []api.ClusterEvent, zone *time.Location) {
	if len(events) == 0 {
		fmt.Fprintln(w, "no events since the node started")
		return
	}
	command.UseLayout(w, command.Layout{Minor: []string{"KIND"}, Text: []string{"EVENT"}})
	command.Row(w, "TIME", "KIND", "NODE", "SYMBOL", "EVENT")
	for _, e := range events {
		command.Row(w, command.FormatTime(e.TimeUS, zone), e.Kind, orNone(e.Node), orNone(e.Symbol), e.Text)
	}
}
