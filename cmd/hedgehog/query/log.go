package query

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/storage/auditlog"
)

// LogCommand returns "hedgehog log".
func LogCommand() *cli.Command {
	return &cli.Command{
		Name:      "log",
		Aliases:   []string{"logs"},
		Usage:     "show who changed what: the audit log",
		ArgsUsage: "[WORD...]",
		Description: "Changes by users in the whole cluster, newest first, with old and new values. Words such as a\n" +
			"symbol, a strategy or a setting select the entries that contain all of them. Examples:\n\n" +
			"  hedgehog log LTCUSDT stop-loss\n" +
			"  hedgehog log --by telegram --since 7d\n\n" +
			"A node's own messages go to its standard error; with systemd, use journalctl -u hedgehog.",
		Flags: command.ClientFlags(command.PageFlags(50,
			&cli.StringFlag{Name: "by", Usage: "only changes by `NAME`: a token, a Telegram @user, cli, web, api, telegram or webhook"},
			&cli.StringFlag{Name: "kind", Usage: "only these `KINDS`: settings, safety, orders, signals, cluster, access (admins only)"},
			&cli.StringFlag{Name: "since", Usage: "only changes since `WHEN`: a time such as 2026-03-01, or an age such as 12h"},
		)...),
		Action: rows[api.AuditEntry]{
			symbol: func(c *cli.Context) (string, error) { return strings.Join(c.Args().Slice(), " "), nil },
			time:   func(e api.AuditEntry) exchange.Micros { return e.Time },
			read:   readLog,
			none:   func(string) string { return "no changes found" },
			header: []any{"TIME", "BY", "ACTION", "CHANGES"},
			cells: func(e api.AuditEntry, zone *time.Location) []any {
				return []any{e.Time.Time().In(zone).Format("2006-01-02 15:04:05 MST"), e.By, e.Action, strings.Join(e.Lines, "; ")}
			},
		}.print,
	}
}

func readLog(c *cli.Context, node *api.Client, search string, limit int, page api.Page) (entries []api.AuditEntry, err error) {
	q := api.AuditQuery{Search: search, By: c.String("by"), Kind: c.String("kind"), Limit: limit, Page: page}
	if age, ok := command.ParseAge(c.String("since")); ok {
		q.SinceUS = max(0, exchange.MicrosOf(time.Now().Add(-age)))
	} else if q.SinceUS, err = command.Time(c, "since"); err != nil {
		return nil, command.UsageErrorf(c, "--since %.50q: want a time such as 2026-03-01, or an age such as 12h", c.String("since"))
	}
	for _, name := range human.SplitList(q.Kind) {
		if !slices.Contains(auditlog.Kinds(), auditlog.Kind(human.Keyword(name))) {
			return nil, command.UsageErrorf(c, "--kind %.40q: want one of %v", name, auditlog.Kinds())
		}
	}
	entries, err = node.AuditLog(c.Context, q)
	if refusal, ok := errors.AsType[*api.StatusError](err); ok && refusal.Status == http.StatusNotFound {
		return nil, errors.New("this node has no audit log: upgrade all nodes to release 0.7 or later")
	}
	return entries, err
}
