// Package v01 lets a node continue with a database that storage/convert has converted from release 0.1, whose Raft log cannot be
// read any more.
package v01

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/member"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// Node is the node that starts with the database.
type Node struct {
	Name, DataDir string
	Join          []string
	Account       replicated.Account
	Unverified    bool // real money at its exchange needs the user's consent
	// CreateCluster makes the database's state that of a new cluster, which continues the one with the id former.
	CreateCluster func(ctx context.Context, dir, name, former string, db *storage.DB) error
	Now           func() time.Time
	Log           *slog.Logger
}

// Continue does nothing unless the database was converted. The only node of a cluster begins a new one with the converted state.
// If there were others, a user decides which node does that, since two of them would trade the same symbols: node.Recover makes it
// the only one. The others join it.
func (n Node) Continue(ctx context.Context, db *storage.DB) error {
	converted, err := db.Replicated.IsConverted(ctx)
	if err != nil || !converted {
		return err
	}
	state, err := db.Replicated.ClusterState(ctx)
	if err != nil {
		return err
	}
	dir, joins := n.DataDir, len(state.Members) > 1
	if joins && len(n.Join) == 0 {
		return fmt.Errorf("it was in a cluster with %d nodes, which has to begin again: stop all of them, run 'hedgehog cluster recover' for one and start it, then start the others with --join", len(state.Members))
	}
	former, err := member.ClusterOf(dir)
	if err != nil {
		return err
	}
	if err := setAside(filepath.Join(dir, "raft")); err != nil {
		return err
	}
	if joins {
		n.Log.Info("joining the new cluster: 'hedgehog cluster recover' begins it on one of the former nodes", "join", n.Join)
		return errors.Join(member.ForgetCluster(dir), db.Replicated.StartLog(ctx, 0))
	}
	if err := db.Replicated.StartLog(ctx, 1); err != nil {
		return err
	}
	if err := n.adoptAccount(ctx, db, state); err != nil {
		return err
	}
	if err := n.CreateCluster(ctx, dir, n.Name, former, db); err != nil {
		return err
	}
	return db.Replicated.EndConversion(ctx)
}

// setAside renames a directory of the former release, or deletes it if an interrupted start has done so already.
func setAside(dir string) error {
	aside := dir + ".b596399"
	if _, err := os.Lstat(aside); err == nil {
		return os.RemoveAll(dir)
	}
	if err := os.Rename(dir, aside); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// adoptAccount makes the account of this node that of the converted books. Orders with real money stay allowed if the former
// release has traded with it, which needed no permission. Play money is what the wallet has and the books have made of it.
func (n Node) adoptAccount(ctx context.Context, db *storage.DB, state replicated.ClusterState) error {
	account := n.Account
	commands := []replicated.Command{{Account: &replicated.AccountChange{Account: account}}}
	trades := slices.ContainsFunc(state.Settings, func(s replicated.Settings) bool {
		return slices.ContainsFunc(s.Books, func(b strategy.Settings) bool { return b.Status != strategy.Off })
	})
	if trades && account.Money == strategy.RealMoney && !n.Unverified {
		commands = append(commands, replicated.Command{Account: &replicated.AccountChange{AllowRealMoney: true}})
	}
	if account.Wallet != nil {
		safety, err := db.Replicated.RiskState(ctx)
		if err != nil {
			return err
		}
		marks := &replicated.MarksChange{Node: n.Name, Time: exchange.MicrosOf(n.Now()), Balances: make(map[string]decimal.Decimal)}
		for asset, sums := range safety.Assets {
			marks.Balances[asset] = decimal.Max(decimal.Zero, account.Wallet[asset].Add(sums.Cash))
		}
		commands = append(commands, replicated.Command{Marks: marks})
	}
	for i, c := range commands {
		data, err := c.Encode()
		if err != nil {
			return err
		}
		results, err := db.Replicated.ApplyEntries(ctx, []replicated.Entry{{Index: uint64(i) + 2, Term: 1, Data: data}})
		if err == nil {
			err = results[0].Err
		}
		if err != nil {
			return err
		}
	}
	return nil
}
