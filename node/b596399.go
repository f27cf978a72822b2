package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/member"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// progressEvery is the interval at which the progress of a conversion is logged.
const progressEvery = 5 * time.Second

// logConversion returns a function that logs the progress of converting the database of an earlier release.
func (n *Node) logConversion() func(done float64) {
	var logged time.Time
	return func(done float64) {
		if now := time.Now(); done == 1 || now.Sub(logged) >= progressEvery {
			logged = now
			n.log.Info("converting the database of an earlier release; it can be interrupted without loss", "percent", int(100*done))
		}
	}
}

// continueConverted does nothing unless the database was converted from release b596399, whose Raft log cannot be read
// any more. The only node of a cluster begins a new one with the converted state. If there were others, a user decides
// which node does that, since two of them would trade the same symbols: Recover makes it the only one. The others join it.
func (n *Node) continueConverted(ctx context.Context, db *storage.DB) error {
	converted, err := db.Replicated.IsConverted(ctx)
	if err != nil || !converted {
		return err
	}
	state, err := db.Replicated.ClusterState(ctx)
	if err != nil {
		return err
	}
	dir, joins := n.config.DataDir, len(state.Members) > 1
	if joins && len(n.config.Join) == 0 {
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
		n.log.Info("joining the new cluster: 'hedgehog cluster recover' begins it on one of the former nodes", "join", n.config.Join)
		return errors.Join(member.ForgetCluster(dir), db.Replicated.StartLog(ctx, 0))
	}
	if err := db.Replicated.StartLog(ctx, 1); err != nil {
		return err
	}
	if err := n.adoptAccount(ctx, db, state); err != nil {
		return err
	}
	if err := createCluster(ctx, dir, n.config.Name, former, db); err != nil {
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
func (n *Node) adoptAccount(ctx context.Context, db *storage.DB, state replicated.ClusterState) error {
	account := n.account(sim.Prices{Kind: exchange.Classic, Seed: n.config.SimSeed})
	commands := []replicated.Command{{Account: &replicated.AccountChange{Account: account}}}
	trades := slices.ContainsFunc(state.Settings, func(s replicated.Settings) bool {
		return slices.ContainsFunc(s.Books, func(b strategy.Settings) bool { return b.Status != strategy.Off })
	})
	if trades && account.Money == strategy.RealMoney && !n.exchange.Unverified {
		commands = append(commands, replicated.Command{Account: &replicated.AccountChange{AllowRealMoney: true}})
	}
	if account.Wallet != nil {
		safety, err := db.Replicated.RiskState(ctx)
		if err != nil {
			return err
		}
		marks := &replicated.MarksChange{Node: n.config.Name, Time: exchange.MicrosOf(n.env.Now()), Balances: make(map[string]decimal.Decimal)}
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
