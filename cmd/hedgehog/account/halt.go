package account

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// HaltCommand returns "hedgehog halt".
func HaltCommand() *cli.Command {
	return &cli.Command{
		Name:  "halt",
		Usage: "block entries in the whole cluster at once",
		Description: "Within one second no node opens or enlarges a position, and all open entry orders are cancelled. The\n" +
			"command waits for that. Positions keep their stop-losses and other exits. It lasts until\n" +
			"hedgehog resume, even across restarts. With --sell it says what was sold, missing and left, and the exit\n" +
			"code is 1 if more than dust is left, such as coins that a restore has left\n" +
			"without a strategy. It is always 1 while a buy order may still be open, or if the node cannot see\n" +
			"the result because it is isolated or behind. Examples:\n\n" +
			"  hedgehog halt --reason 'news about the exchange'\n" +
			"  hedgehog halt --sell",
		Flags: command.ClientFlags(
			&cli.BoolFlag{Name: "cancel", Usage: "cancel open buy orders, as it does without this flag", DisableDefaultText: true},
			&cli.BoolFlag{Name: "sell", Usage: "also sell all positions at the market price", DisableDefaultText: true},
			&cli.StringFlag{Name: "reason", Usage: "show `TEXT` as the reason to everybody"},
			command.YesFlag(),
			command.DryRunFlag(),
		),
		Action: func(c *cli.Context) error {
			halt := api.Halt{Level: strategy.HaltBuying, Reason: c.String("reason")}
			switch {
			case c.Bool("sell"):
				halt.Level = strategy.HaltSell
			case c.Bool("cancel"):
				halt.Level = strategy.HaltCancel
			}
			return changeHalt(c, halt)
		},
	}
}

// ResumeCommand returns "hedgehog resume".
func ResumeCommand() *cli.Command {
	return &cli.Command{
		Name:  "resume",
		Usage: "allow trading again after hedgehog halt",
		Description: "Symbols continue with their settings. It also releases the brake, and restarts a loss limit that was reached.\n" +
			"The other loss limits keep counting. Example:\n\n  hedgehog resume",
		Flags:  command.ClientFlags(command.YesFlag(), command.DryRunFlag()),
		Action: func(c *cli.Context) error { return changeHalt(c, api.Halt{}) },
	}
}

// haltTimeout is short, because in an emergency another node can do it. It is longer than a node waits for
// a leader, so that the node can say why it has failed.
const haltTimeout = 15 * time.Second

// changeHalt changes the state of the emergency stop. It asks for a confirmation if that can cost money.
func changeHalt(c *cli.Context, halt api.Halt) error {
	if err := command.NoArguments(c); err != nil {
		return err
	}
	node, err := command.Client(c)
	if err != nil {
		return err
	}
	node.SetTimeout(haltTimeout)
	question := map[strategy.HaltLevel]string{
		strategy.HaltSell:  "This sells all positions at the market price.",
		strategy.NotHalted: "This allows trading again, also after a loss limit or the brake.",
	}[halt.Level]
	if question != "" && !c.Bool("yes") && !c.Bool("dry-run") {
		account, err := node.Account(c.Context)
		if err != nil {
			return err
		}
		if err := command.Confirm(c, account.Money.Label()+": "+question, "yes"); err != nil {
			return err
		}
	}
	if halt.Level == strategy.NotHalted || c.Bool("dry-run") {
		account, err := command.Apply(c, node, func(node *api.Client) (api.Account, error) { return node.Halt(c.Context, halt) })
		if err != nil {
			return err
		}
		command.Warn(c, account.Warnings...)
		return command.Print(c, account, func(w io.Writer) { writeHalt(w, account, command.Zone(c)) })
	}
	return stop(c, node, halt)
}

func writeHalt(w io.Writer, account api.Account, zone *time.Location) {
	fmt.Fprintf(w, "%s: %s\n", account.Money.Label(), formatHalt(account.Halt, zone))
}

// formatHalt says what is halted in the whole cluster, by whom and why.
func formatHalt(h api.Halt, zone *time.Location) string {
	text := map[strategy.HaltLevel]string{
		strategy.NotHalted:  "trading is allowed",
		strategy.HaltBuying: "entries are blocked",
		strategy.HaltCancel: "entries are blocked",
		strategy.HaltSell:   "entries are blocked, and all positions are to be closed",
	}[h.Level]
	if h.Level == strategy.NotHalted {
		return text
	}
	var why []string
	if h.By != "" {
		why = append(why, "by "+h.By)
	}
	if h.TimeUS != 0 {
		why = append(why, "since "+command.FormatTime(h.TimeUS, zone))
	}
	if h.Reason != "" {
		why = append(why, "reason: "+h.Reason)
	}
	if len(why) > 0 {
		text += " (" + strings.Join(why, ", ") + ")"
	}
	return text + "; to resume: hedgehog resume"
}
