package cluster

import (
	"fmt"
	"io"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/node"
)

func recoverCommand() *cli.Command {
	usual := node.DefaultConfig()
	return &cli.Command{
		Name:  "recover",
		Usage: "rebuild a cluster that has permanently lost its quorum",
		Description: "If more than half of the voters are lost with their data, the cluster cannot change anything\n" +
			"any more. This command makes one stopped node the only member, with the assignments,\n" +
			"settings and positions in its data directory.\n\n" +
			"Changes that had not reached that node are lost. Orders are recovered from the exchange.\n\n" +
			"1. Stop all nodes. Otherwise two nodes could trade the same symbol.\n" +
			"2. Run the command without --yes on each node: it changes nothing and shows the latest\n" +
			"change that the node has. Choose the node with the highest number.\n" +
			"3. Run it there with --yes, and start the node.\n" +
			"4. Run hedgehog cluster reset on the other nodes, and start them. A node that has lost its\n" +
			"data joins again: hedgehog cluster invite on this node, hedgehog join there.\n\n" +
			"Example:\n\n" +
			"  hedgehog cluster recover --data-dir /var/lib/hedgehog --name alpha\n" +
			"  hedgehog cluster recover --data-dir /var/lib/hedgehog --name alpha --yes",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "data-dir", Usage: "the node's data directory `DIR`", Value: usual.DataDir, EnvVars: []string{"HEDGEHOG_DATA_DIR"}},
			&cli.StringFlag{Name: "name", Usage: "the node's `NAME`", Value: usual.Name, DefaultText: "the host's name", EnvVars: []string{"HEDGEHOG_NAME"}},
			&cli.BoolFlag{Name: "yes", Usage: "rebuild the cluster; without it nothing is changed", DisableDefaultText: true},
			command.JSONFlag(),
		},
		Action: func(c *cli.Context) error {
			if err := command.NoArguments(c); err != nil {
				return err
			}
			if err := local.UseSavedName(c); err != nil {
				return err
			}
			do := node.ReadRecoveryState
			if c.Bool("yes") {
				do = node.Recover
			}
			remains, err := do(c.Context, c.String("data-dir"), c.String("name"))
			if err != nil {
				return fmt.Errorf("recover from %s: %w", c.String("data-dir"), err)
			}
			document := recovery{c.Bool("yes"), remains.Node, append([]string{}, remains.Others...), remains.Symbols, remains.Index, remains.Converted}
			return command.Print(c, document, func(w io.Writer) { document.write(w) })
		},
	}
}

// recovery is the output of recover.
type recovery struct {
	Recovered bool     `json:"recovered"`
	Node      string   `json:"node"`
	Others    []string `json:"others"`
	Symbols   int      `json:"symbols"`
	Index     uint64   `json:"index"` // of the latest change that the node has
	Converted bool     `json:"-"`     // see node.RecoveryState
}

func (r recovery) write(w io.Writer) {
	others := "none"
	if len(r.Others) > 0 {
		others = strings.Join(r.Others, ", ")
	}
	command.Row(w, "node", r.Node)
	command.Row(w, "other members", others)
	command.Row(w, "symbols", fmt.Sprintf("%d assigned", r.Symbols))
	command.Row(w, "latest change", r.Index)
	fmt.Fprintln(w)
	if !r.Recovered {
		fmt.Fprintf(w, "Nothing changed yet. Stop all nodes, then run the command with --yes: %s becomes the only member,\nand changes after %d are lost.\n", r.Node, r.Index)
		return
	}
	fmt.Fprintf(w, "%s is now the only member. Start it as usual; trading resumes about a minute later.\n", r.Node)
	switch {
	case len(r.Others) == 0:
	case r.Converted:
		fmt.Fprintf(w, "Then start %s with --join: they get its state, and keep their trades.\n", others)
	default:
		fmt.Fprintf(w, "Run 'hedgehog cluster reset' on %s before you start them. A node that has lost its data joins again:\n'hedgehog cluster invite' here, 'hedgehog join' there.\n", others)
	}
}
