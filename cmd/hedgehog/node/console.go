package node

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
)

// noteworthy has the beginnings of the messages below a warning that a terminal shows: the address, trades, long waits and the
// ends of problems.
var noteworthy = []string{
	"node started", "node stopped", "no access tokens", "order filled", "strategy printed", "trading resumed", "member gone",
	"converting the database", "joining the new cluster", "waiting before trading",
	"fault has ended", "storing works again", "trades and candles are stored again", "backups are written again",
	"books compared with the exchange again", "problem with the API key or its account solved",
}

// newLogger returns the node's logger. On a terminal, it leaves out the routine unless the user has chosen a level or a format.
func newLogger(c *cli.Context) (*slog.Logger, error) {
	chosen := c.IsSet("log-level") || c.String("log-format") != "auto"
	if chosen || !command.IsTerminal(c.App.ErrWriter) {
		return command.Logger(c)
	}
	return slog.New(console{out: command.Prose(c.App.ErrWriter)}), nil
}

// console is a slog.Handler for a user who watches the node. out must be safe for concurrent use.
type console struct {
	out   io.Writer
	attrs []slog.Attr
}

func (console) Enabled(context.Context, slog.Level) bool { return true }

func (h console) WithGroup(string) slog.Handler { return h }

func (h console) WithAttrs(attrs []slog.Attr) slog.Handler {
	return console{h.out, slices.Concat(h.attrs, attrs)}
}

func (h console) Handle(_ context.Context, r slog.Record) error {
	severity := ""
	switch {
	case r.Level >= slog.LevelError:
		severity = "error: "
	case r.Level >= slog.LevelWarn:
		severity = "warning: "
	case !slices.ContainsFunc(noteworthy, func(start string) bool { return strings.HasPrefix(r.Message, start) }):
		return nil
	}
	words := []string{severity + r.Message}
	for _, a := range h.attrs {
		if a.Key != "node" { // it is the same in each line
			words = append(words, formatAttr(a))
		}
	}
	for a := range r.Attrs {
		words = append(words, formatAttr(a))
	}
	_, err := fmt.Fprintf(h.out, "%s  %s\n", r.Time.Format(time.TimeOnly), strings.Join(words, " "))
	return err
}

func formatAttr(a slog.Attr) string {
	value := a.Value.Resolve().String()
	if strings.ContainsAny(value, " \n") {
		return fmt.Sprintf("%s=%q", a.Key, value)
	}
	return a.Key + "=" + value
}
