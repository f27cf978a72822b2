package data

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
)

func replayCommand() *cli.Command {
	return &cli.Command{
		Name:      "replay",
		Usage:     "replay stored trades on a running node",
		ArgsUsage: "SYMBOL",
		Description: "The node publishes the cluster's stored trades on the topic TRADE_EVENTS:SYMBOL, marked as\n" +
			"replayed. They are not traded on, stored or aggregated again. Interrupting the command stops\n" +
			"the replay. Examples:\n\n" +
			"  hedgehog data replay XRPUSDT --from 2026-01-01 --to 2026-01-02 --speed 60\n" +
			"  hedgehog watch TRADE_EVENTS:XRPUSDT",
		Flags: command.ClientFlags(slices.Concat(command.PeriodFlags(), []cli.Flag{
			&cli.StringFlag{Name: "speed", Usage: "replay at `N` times the original speed, max (as fast as subscribers read) or lockstep (the next trade waits until subscribers have handled the one before)", Value: "1"},
		})...),
		Action: func(c *cli.Context) error {
			what, err := replayOf(c)
			if err != nil {
				return err
			}
			node, err := command.Client(c)
			if err != nil {
				return err
			}
			return replay(c, node, what)
		},
	}
}

// replayOf returns the replay that the arguments and flags ask for.
func replayOf(c *cli.Context) (what api.Replay, err error) {
	if what.Symbol, err = command.RequireSymbol(c); err != nil {
		return what, err
	}
	if what.FromUS, what.ToUS, err = command.Period(c); err != nil {
		return what, err
	}
	what.Speed, what.Lockstep, err = command.ReplaySpeed(c)
	return what, err
}

// replay runs the replay and prints its progress.
func replay(c *cli.Context, node *api.Client, what api.Replay) error {
	var now atomic.Pointer[api.ReplayProgress]
	stop := command.ShowProgress(c, func() string {
		if now.Load() == nil {
			return "fetching missing trades"
		}
		return progressText(*now.Load(), command.Zone(c))
	})
	defer stop()
	last, err := node.Replay(c.Context, what, func(progress api.ReplayProgress) { now.Store(&progress) })
	stop()
	command.Warn(c, api.GapTexts(last.Gaps)...)
	if errors.Is(err, context.Canceled) && last.Published > 0 {
		return replayInterrupted(last, command.Zone(c))
	}
	if err != nil {
		return err
	}
	return command.Print(c, last, func(w io.Writer) { fmt.Fprintln(w, progressText(last, command.Zone(c))) })
}

func replayInterrupted(last api.ReplayProgress, zone *time.Location) error {
	return fmt.Errorf("interrupted: %s; continue with --from %s", progressText(last, zone), last.AtUS.Time().Format(time.RFC3339Nano))
}

// progressText returns the progress of a replay.
func progressText(progress api.ReplayProgress, zone *time.Location) string {
	return fmt.Sprintf("%s replayed, up to %s", human.Count(progress.Published, "trade"), command.FormatTime(progress.AtUS, zone))
}
