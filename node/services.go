package node

import (
	"context"
	"errors"
	"log/slog"
	"slices"

	"golang.org/x/sync/errgroup"

	"hedgehog/cluster"
	"hedgehog/node/member"
	"hedgehog/node/process/systemd"
	"hedgehog/storage/replicated"
)

// services returns the components that the membership calls and runs.
func (n *Node) services(p *components) member.Services {
	return member.Services{
		Parts: p.runner, Events: p.clusterEvents, Codec: p.clusterEvents, Tasks: append(n.tasks(p), p.alerts.RunFallback),
		Health: p.monitor.Health, BeforeUpgrade: p.backups.WriteBeforeUpgrade,
		Leader: []func(context.Context) error{
			p.bot.Reconciler.ReconcileDaily, p.bot.Claims.EnforceHalt, p.bot.Baskets.ChooseMembers, p.alerts.Run,
		},
		StateChanged: func(stored replicated.ClusterState, before, changed *cluster.State) error {
			n.keepName(before, changed)
			p.claim.StateChanged(stored.Account)
			p.runner.StateChanged(stored, before, changed)
			return p.server.SetTokens(stored)
		},
	}
}

// tasks returns what runs while the node can commit changes to the cluster's state.
func (n *Node) tasks(p *components) []func(context.Context) error {
	tasks := []func(context.Context) error{
		p.books.Settings.Run, p.runner.ReportWatermarks, p.server.CatchUp,
		func(ctx context.Context) error { return p.books.Fees.Refresh(ctx, p.runner) },
		p.afterSwitch(p.risk.ReportMarks), p.risk.ApplyStandingRules, p.claim.Run, p.monitor.Run,
		p.afterSwitch(p.copier.Run), p.member.Replicas().SetAside,
		func(ctx context.Context) error { return p.exchange.shareLimits(ctx, p.member) },
	}
	if p.watcher != nil {
		tasks = append(tasks, p.watcher.Run)
	}
	if p.search != nil {
		tasks = append(tasks, p.afterSwitch(p.search.Run), p.afterSwitch(p.restored.Run))
	}
	if n.config.RevokeTokens {
		tasks = append(tasks, p.bot.Tokens.RevokeAll)
	}
	if n.config.KeepTrades > 0 {
		tasks = append(tasks, p.disk.retention.Run)
	}
	if n.env.DiskSpace != nil {
		tasks = append(tasks, p.disk.Run)
	}
	if n.config.BackupDir != "" {
		tasks = append(tasks, p.backups.Run, p.afterSwitch(p.orderBackups.Run))
	}
	return tasks
}

// afterSwitch delays a task that would mix the data of two accounts.
func (p *components) afterSwitch(task func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := p.claim.AwaitSwitch(ctx); err != nil {
			return err
		}
		return task(ctx)
	}
}

// run runs the components until ctx ends or one of them fails. After ProtectAtEnd, the API and the membership stop, which hands
// the symbols over to other nodes. Then the parts of the symbols stop, then the exchange, and last the database's commits.
func (p *components) run(ctx context.Context, log *slog.Logger) error {
	stopping := ctx // the services get contexts of their own
	return runStack(ctx, p.member.NoteFailure,
		p.db.File.RunCommits,
		p.exchange.Run,
		p.runner.Run,
		func(ctx context.Context) error {
			running, ctx := errgroup.WithContext(ctx)
			running.Go(func() error { return p.bot.Research.Run(ctx) })
			running.Go(func() error { return p.bot.Tickers.Run(ctx) })
			running.Go(func() error { return p.bot.Overview.Run(ctx) })
			running.Go(func() error { return p.checker.Run(ctx) })
			running.Go(func() error { return p.server.Run(ctx, p.api) })
			if p.signals != nil {
				running.Go(func() error { return p.server.RunSignals(ctx, p.signals) })
			}
			running.Go(func() error { return p.member.Run(ctx, p.server.PeerHandler()) })
			restarts := func() bool {
				return errors.Is(context.Cause(stopping), ErrRestart) || errors.Is(context.Cause(ctx), member.ErrRebuild)
			}
			running.Go(func() error { systemd.Run(ctx, p.checkAlive, restarts, log); return nil })
			return running.Wait()
		},
		p.bot.Positions.ProtectAtEnd,
	)
}

// runStack runs services until ctx ends or one of them returns. Then it stops them from the
// last to the first, and waits for each before it stops the next. ended gets the result of each service at once.
func runStack(ctx context.Context, ended func(error), services ...func(context.Context) error) error {
	ctx, stopAll := context.WithCancel(ctx)
	defer stopAll()
	type service struct {
		stop  context.CancelFunc
		ended chan error
	}
	var running []service
	for _, run := range services {
		own, stop := context.WithCancel(context.WithoutCancel(ctx))
		defer stop()
		s := service{stop, make(chan error, 1)}
		running = append(running, s)
		go func() {
			err := run(own)
			ended(err)
			s.ended <- err
			stopAll()
		}()
	}
	<-ctx.Done()
	var errs []error
	for _, s := range slices.Backward(running) {
		s.stop()
		if err := <-s.ended; !errors.Is(err, context.Canceled) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}
