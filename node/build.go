package node

import (
	"cmp"
	"context"
	"net"
	"time"

	"hedgehog/data/bus"
	"hedgehog/data/collector"
	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/alerts"
	"hedgehog/node/api"
	"hedgehog/node/api/access"
	"hedgehog/node/app"
	"hedgehog/node/app/admin"
	"hedgehog/node/app/problems"
	"hedgehog/node/app/unclaimed"
	"hedgehog/node/history/copies"
	"hedgehog/node/history/imports"
	"hedgehog/node/history/restored"
	"hedgehog/node/httpapi"
	"hedgehog/node/member"
	"hedgehog/node/member/backup"
	"hedgehog/node/parts"
	"hedgehog/node/process/health"
	"hedgehog/node/process/metrics"
	"hedgehog/node/process/worker"
	"hedgehog/node/trading"
	"hedgehog/node/trading/account"
	"hedgehog/node/trading/check"
	"hedgehog/node/trading/symbols"
	"hedgehog/strategy"
)

// components are what one start of a node consists of.
type components struct {
	resources
	events       *bus.Bus
	member       *member.Member
	metrics      *metrics.Metrics
	exchange     connection
	exchangeTime func() exchange.Micros

	// Set by buildTrading.
	watcher  *account.Watcher // nil: the node has no API key
	claim    *account.Claim
	symbols  *symbols.Registry
	books    *trading.Books
	workers  *worker.Pool
	importer *imports.Runner
	copier   *copies.Copier
	writes   health.Writes
	runner   *parts.Runner
	risk     *trading.Risk
	search   *unclaimed.Search // nil without an account at the exchange
	restored *restored.Fetcher // likewise
	checker  *check.Checker

	backups       *backup.Writer
	orderBackups  *backup.HistoryWriter
	alerts        *alerts.Alerts
	disk          *diskWatch
	monitor       *health.Monitor
	clusterEvents *admin.Events
	bot           app.App
	server        *httpapi.Server
}

// build creates the components. Nothing runs yet.
func (n *Node) build(r resources) (p *components, err error) {
	c, db, log := n.config, r.db, n.log
	memberConfig := c.member(r.api.Addr())
	memberConfig.Timings.Lease = cmp.Or(n.env.Lease, memberConfig.Timings.Lease)
	p = &components{resources: r, events: bus.New(), member: member.New(memberConfig, n.env.Environment, db.Replicated, log)}
	n.member.Store(p.member)
	p.metrics = metrics.New(n.env.Now, func(ctx context.Context) (metrics.Snapshot, error) { return p.bot.Metrics.Snapshot(ctx) }, log)
	db.File.OnWrite(p.metrics.ObserveWrite)
	backups := n.backupConfig()
	backups.Paused = func() bool { return len(p.member.Differs()) > 0 }
	backups.Changed = p.member.Changed
	p.backups = backup.New(backups, db.Replicated, p.member.Cluster, log)
	p.orderBackups = backup.NewHistoryWriter(backups, db, p.member.Cluster, log)
	if p.exchange, err = n.openExchange(db, p.member); err != nil {
		return nil, err
	}
	p.exchangeTime = p.exchange.clock(n.env.Now)
	n.buildTrading(p)
	old := retention{c.KeepTrades, db, p.importer, n.env.Now, log}
	p.disk = &diskWatch{
		dir: c.DataDir, space: n.env.DiskSpace, every: n.env.DiskCheckEvery, db: db, runner: p.runner, retention: old, log: log,
	}
	p.monitor = n.newMonitor(p)
	p.clusterEvents = admin.NewEvents(p.events, p.member, p.symbols)
	tokens := access.New(httpapi.CookieName(c.Name, r.api.Addr()), n.env.Now)
	p.bot = app.New(n.appConfig(p.exchange.url, p.exchangeTime), app.Node{
		DB: db, Member: p.member, Symbols: p.symbols, Parts: p.runner, Books: p.books, Risk: p.risk, Check: p.checker, Client: p.exchange.client,
		Bus: p.events, Events: p.clusterEvents, Access: tokens, Account: p.watcher, Unclaimed: p.search,
		Workers: p.workers, Imports: p.importer, Copies: p.copier, Outputs: func() problems.Outputs { return n.outputs(p) },
		TestAlert: func(ctx context.Context) error { return p.alerts.SendTest(ctx) },
	}, log)
	p.alerts = alerts.New(n.alertsConfig(), p.bot.Alerts, log)
	serverConfig := httpapi.Config{Node: c.Name, Version: c.Version, TLS: c.HTTPCert != "", Joining: len(c.Join) > 0, DataDir: c.DataDir}
	if r.signals != nil {
		serverConfig.SignalPort = r.signals.Addr().(*net.TCPAddr).Port
	}
	p.server = httpapi.New(serverConfig, p.bot, p.member, tokens, p.metrics, log)
	return p, nil
}

func (n *Node) alertsConfig() alerts.Config {
	c := n.config.Alerts
	if n.mayTrade() {
		c.Money = n.account(sim.Prices{}).Money
	}
	return c
}

// outputs returns what is wrong with the node's optional outputs.
func (n *Node) outputs(p *components) problems.Outputs {
	backups := cmp.Or(p.backups.Problem(), p.orderBackups.Problem())
	o := problems.Outputs{Backup: backups, FailingAlerts: p.alerts.Failing(), UnknownCheck: p.alerts.HasUnknownCheck()}
	if c := n.alertsConfig(); c.Money == strategy.RealMoney {
		needed := []api.Severity{api.Critical}
		if n.exchange.RealFutures() {
			needed = append(needed, api.Warning)
		}
		o.NoAlerts, o.NoHeartbeat = c.Obstacle(needed...), c.HeartbeatURL == "" && len(p.member.Members()) == 1
	}
	if p.certificate != nil {
		o.Certificate, o.RenewalErr = p.certificate.Leaf()
		o.Now = n.env.Now()
	}
	if n.env.Log != nil {
		o.LogErr = n.env.Log.Err()
	}
	return o
}

// buildTrading creates the components that use the exchange.
func (n *Node) buildTrading(p *components) {
	c, db, client, log := n.config, p.db, p.exchange.client, n.log
	traits := client.Traits()
	if n.exchange.Config.APIKey != "" {
		p.watcher = account.New(client, account.Config{AllowWithdrawals: c.AllowWithdrawals, Now: n.env.Now, Jitter: n.env.Jitter}, log)
	}
	p.claim = account.NewClaim(account.ClaimConfig{
		Find: p.exchange.account, Replace: c.NewAccount, Switching: p.switching, Info: client.ExchangeInfo, Now: n.env.Now,
		Archive: account.Archive{DB: db, Node: c.Name, Release: c.Version, Log: log},
	}, p.watcher, p.member, log)
	p.symbols = symbols.New(p.claim, db, p.member, p.events, n.env.Jitter, log)
	config := &trading.Node{
		MayTrade: n.mayTrade(), Paper: n.exchange.Paper, Traits: traits.AccountTraits,
		RecvWindow: c.recvWindow(), SendTimeout: cmp.Or(n.env.SendTimeout, c.sendTimeout()),
		SlowStep: c.slowStep(), RecoverAfter: n.recoverAfter(), Announced: p.claim.Announced(), Now: n.env.Now,
		DB: db, Client: client, Member: p.member, Symbols: p.symbols, Bus: p.events, Metrics: p.metrics, Log: log,
		ExchangeTime: p.exchangeTime, StaggerStep: n.env.StaggerStep, AwaitTurn: n.env.AwaitTurn, InspectBook: n.env.InspectBook,
	}
	if p.watcher != nil {
		config.KeyRejected = p.watcher.Recheck
	}
	p.books = trading.NewBooks(config)
	p.workers = worker.NewPool(c.databasePath())
	p.workers.BeforeStart = func(ctx context.Context) { _ = db.Market.Flush(ctx, "") } // collectors report the error
	p.importer = imports.New(n.importsConfig(traits.MarketTraits), db, p.workers, client, p.symbols, log)
	copiesConfig := n.copiesConfig(p.importer, client)
	if p.watcher != nil && !n.exchange.Paper {
		p.restored = restored.New(restored.Config{
			Symbols: p.symbols.All, RecoverAfter: config.RecoverAfter, ExchangeTime: p.exchangeTime,
			Reads:    func() bool { return p.risk.AccountReader() == c.Name },
			Streamed: func(symbol string) bool { return p.runner.StoresOrders(symbol) },
		}, db, client, p.member, log)
		copiesConfig.FollowOpen = p.restored.Follow
	}
	p.copier = copies.New(copiesConfig, db, p.member, client, log)
	partsConfig := n.partsConfig(traits, &p.writes, p.exchangeTime)
	p.runner = parts.New(partsConfig, db, client, p.member, p.symbols, p.books, p.copier, p.events, p.metrics, log)
	p.risk = trading.NewRisk(p.books, p.runner)
	if p.watcher != nil && !n.exchange.Paper { // with play money, the books are the account
		p.search = unclaimed.New(unclaimed.Config{
			Symbols: p.symbols.All, Reads: func() bool { return p.risk.AccountReader() == c.Name }, RecoverAfter: config.RecoverAfter,
			Now: n.env.Now, ExchangeTime: p.exchangeTime,
		}, db, client, p.member, log)
	}
	evidence := trading.Evidence{Books: p.books, Markets: p.runner}
	p.checker = check.New(n.checkConfig(p.exchangeTime), db, client, p.member, p.symbols, evidence, log)
}

// recoverAfter returns how long books wait after a restore or a recovery.
func (n *Node) recoverAfter() time.Duration {
	if n.exchange.Paper { // no order of the former cluster can reach this one's wallet
		return 0
	}
	return cmp.Or(n.env.RecoverAfter, n.config.recoverAfter())
}

func (n *Node) partsConfig(traits exchange.Traits, writes *health.Writes, exchangeTime func() exchange.Micros) parts.Config {
	return parts.Config{
		Exchange: n.config.Exchange, KeepsIDs: n.exchange.KeepsTradeIDs, Traits: traits, MayTrade: n.mayTrade(), Paper: n.exchange.Paper,
		MaxBackfill: n.config.MaxBackfill, WatermarkAge: n.env.WatermarkAge, Jitter: n.env.Jitter, Now: n.env.Now,
		ExchangeTime: exchangeTime, Generated: n.exchange.Generated, AwaitTurn: n.env.AwaitTurn,
		Store: func(s collector.Store) collector.Store { return writes.Watch(n.env.Store(s)) },
	}
}

func (n *Node) copiesConfig(importer *imports.Runner, client exchange.Client) copies.Config {
	return copies.Config{
		Copies: n.config.HistoryCopies, KeepTrades: n.config.KeepTrades, Importing: importer.Importing, Fills: client.Fills, Now: n.env.Now,
		Room: func() int64 { return n.env.RoomForImports(n.config.DataDir) },
	}
}

func (n *Node) checkConfig(exchangeTime func() exchange.Micros) check.Config {
	return check.Config{MayTrade: n.mayTrade(), Paper: n.exchange.Paper, ExchangeTime: exchangeTime}
}

func (n *Node) appConfig(exchangeURL string, exchangeTime func() exchange.Micros) app.Config {
	c := n.config
	config := app.Config{
		Version: c.Version, Zone: c.Zone, Profile: c.Profile, DataDir: c.DataDir,
		Exchange: c.Exchange, Venue: n.exchange.Name, ExchangeURL: exchangeURL, MayTrade: n.mayTrade(),
		Started: n.env.Now(), Now: n.env.Now, ExchangeTime: exchangeTime, SignalTimeout: n.env.SignalTimeout,
	}
	if n.exchange.Paper {
		config.Slippage = c.Slippage
	}
	return config
}

func (n *Node) backupConfig() backup.Config {
	c := n.config
	return backup.Config{
		Dir: c.BackupDir, Node: c.Name, Release: c.Version, Every: c.BackupEvery, Now: n.env.Now, WriteFile: n.env.WriteBackup,
	}
}
