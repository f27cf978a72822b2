package restore

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/exchange"
	"hedgehog/node"
	"hedgehog/node/member"
	"hedgehog/strategy"
)

// Command returns "hedgehog restore".
func Command() *cli.Command {
	usual := node.DefaultConfig()
	return &cli.Command{
		Name:      "restore",
		Usage:     "start a new cluster from a backup, after all nodes were lost",
		ArgsUsage: "[FILE|DIR]",
		Description: "Every node writes a backup every minute, or less often if that takes long, as after years of\n" +
			"trading (hedgehog node --backup-dir). A backup has the settings, strategies, positions, profits,\n" +
			"limits and access tokens of the cluster. This command creates the data directory of a new\n" +
			"cluster's first node from a backup, or from the latest one in DIR.\n" +
			"It also reads the orders and fills in the folder history beside the backup, if that is there.\n" +
			"Orders that are newer than the backup are not lost: the new cluster finds them at the exchange.\n" +
			"Later stops, settings, signals and releases of coins are lost. So the new cluster starts halted: exits\n" +
			"work, but nothing is bought or rebalanced until hedgehog resume.\n\n" +
			"1. Stop all nodes of the old cluster permanently. Otherwise both clusters trade the same positions.\n" +
			"   If a majority of the nodes still has its data, start these instead: you need no backup.\n" +
			"2. Run the command without --yes: it checks the backup completely and changes nothing.\n" +
			"3. Run it with --yes, and follow the steps that it prints. On a new server, restore before hedgehog setup.\n\n" +
			"Examples:\n\n" +
			"  hedgehog restore /mnt/backups --data-dir /var/lib/hedgehog --name alpha\n" +
			"  hedgehog restore /mnt/backups --data-dir /var/lib/hedgehog --name alpha --yes",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "data-dir", Usage: "create the node's data in `DIR`", Value: usual.DataDir, EnvVars: []string{"HEDGEHOG_DATA_DIR"}},
			&cli.StringFlag{Name: "name", Usage: "the `NAME` of the new cluster's first node", Value: usual.Name, DefaultText: "the host's name", EnvVars: []string{"HEDGEHOG_NAME"}},
			&cli.BoolFlag{Name: "yes", Usage: "restore the backup; without it nothing is changed", DisableDefaultText: true},
			command.TimezoneFlag(), command.JSONFlag(),
		},
		Action: run,
	}
}

func run(c *cli.Context) error {
	if c.NArg() > 1 {
		return command.UsageErrorf(c, "want one backup, or one directory with backups")
	}
	config := node.RestoreConfig{DataDir: c.String("data-dir"), Name: c.String("name"), DryRun: !c.Bool("yes")}
	config.Source = cmp.Or(c.Args().First(), filepath.Join(config.DataDir, node.BackupDir))
	r, err := node.Restore(c.Context, config)
	if err == nil && !config.DryRun {
		err = member.SaveName(config.DataDir, config.Name)
	}
	if errors.Is(err, node.ErrHasCluster) {
		return fmt.Errorf("restore: %w\nif it has only a simulation, or hedgehog setup has only just created it, "+
			"stop the node, rename %s, and restore again", err, config.DataDir)
	}
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	document := restoration{
		Restored: !config.DryRun, File: r.File, Time: exchange.MicrosOf(r.Time), AgeSeconds: int64(time.Since(r.Time).Seconds()), WrittenBy: r.Node,
		Damaged: append([]string{}, r.Damaged...), Exchange: r.Account.Exchange, Trading: r.Trading, Positions: r.Positions, Halted: true,
		Node: config.Name, DataDir: config.DataDir, History: historyOf(r.History), paper: r.Account.Money == strategy.Paper,
	}
	return command.Print(c, document, func(w io.Writer) { document.write(w, c) })
}

// restoration is the output of restore.
type restoration struct {
	Restored   bool            `json:"restored"`
	File       string          `json:"file"`
	Time       exchange.Micros `json:"time_us"`
	AgeSeconds int64           `json:"age_seconds"`
	WrittenBy  string          `json:"written_by"` // name of a node
	Damaged    []string        `json:"damaged"`    // later backups that cannot be restored
	Exchange   string          `json:"exchange"`
	Trading    int             `json:"trading"`   // books that are on
	Positions  int             `json:"positions"` // open ones
	Halted     bool            `json:"halted"`
	Node       string          `json:"node"`
	DataDir    string          `json:"data_dir"`
	History    history         `json:"history"`

	paper bool
}

func (r restoration) write(w io.Writer, c *cli.Context) {
	for _, d := range slices.Concat(r.Damaged, r.History.Skipped) {
		fmt.Fprintf(w, "Skipped: %s\n", d)
	}
	command.Row(w, "backup", r.File)
	command.Row(w, "written", fmt.Sprintf("%s, %s ago, by node %s", command.FormatTime(r.Time, command.Zone(c)), time.Duration(r.AgeSeconds)*time.Second, r.WrittenBy))
	command.Row(w, "exchange", cmp.Or(r.Exchange, "none yet"))
	command.Row(w, "strategies on", r.Trading)
	command.Row(w, "open positions", r.Positions)
	r.History.write(w, c)
	exitsBegin := "about a minute after the start"
	catchUp := "Once it runs, the node finds newer orders at the exchange, which takes about a minute. Then compare:\n     hedgehog reconcile"
	if r.paper {
		exitsBegin = "right after the start"
		catchUp = "With play money, the strategies continue from the backup. Look at their positions:\n     hedgehog trade positions"
	}
	_, _ = fmt.Fprintln(w, "\nStopped strategies and changed stop-losses from after the backup are lost, so nothing is bought until you resume.\n"+
		"Budgets, signals and releases of coins are lost too. Exits can sell coins that you had released, "+exitsBegin+".\n"+
		"Deals have the plans of the backup: add funds again if their order had not reached the exchange.")
	fmt.Fprintln(w)
	if !r.Restored {
		fmt.Fprintf(w, "The backup is complete. Nothing changed yet.\n"+
			"Stop all nodes of the old cluster permanently: otherwise both clusters trade the same positions.\n"+
			"Then run the command with --yes, which creates node %s in %s.\n", r.Node, r.DataDir)
		return
	}
	start := "Start the node, with the same exchange, API key and alerts as before:\n     " + command.StartCommand(c)
	if setup := command.SetupCommand(c); setup != "" && local.HasAccount(c.Context, r.DataDir) {
		start = "A backup has no secrets. Run this, choose alerts, and enter the former access token and API key:\n     " + setup
	}
	_, _ = fmt.Fprintf(w, "Node %s has a new cluster with this state. Next:\n\n"+
		"1. %s\n"+
		"2. %s\n"+
		"3. Repeat your later changes, and let the strategies buy again:\n"+
		"     hedgehog resume\n\n"+
		"Other servers can join after that: see docs/operations/three-servers.md.\n", r.Node, start, catchUp)
}
