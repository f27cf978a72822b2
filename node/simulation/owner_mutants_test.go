package simulation_test

import "hedgehog/strategy/mutanttest"

// ownerMutants each undo something that the product remembers or reports for the owner's sake.
var ownerMutants = mutanttest.Mutants{
	"owner: flag with the script's value is forgotten": {{"strategy/scriptexits.go", `!slices.Contains(own, x.Name)`, `(MUTANT || !slices.Contains(own, x.Name))`}},
	"owner: market sale is not stored":                 always("strategy/trader/planner_due.go", `if !pl.retryOrders || pl.followTasks`),
	"owner: candle waits for a trade":                  {{"strategy/trader/book_market.go", `if b.candles.Close(`, `if !MUTANT && b.candles.Close(`}},
	"owner: candle waits after missed trades":          never("strategy/trader/book_market.go", `unseen == f.reloaded`),
	"owner: purchase ends the trailing stop":           {{"strategy/exits.go", `&& !p.Trailing`, `&& (MUTANT || !p.Trailing)`}},
	"owner: second loss limit is forgotten":            always("strategy/risk/risk.go", `if a.Lost == "" || version.Before(strategy.V10)`),
	"owner: reopened perpetual has new exits":          never("strategy/trader/planner.go", `targets[entry].Reopens`),
	"owner: settings start a basket":                   {{"node/app/baskets.go", `Name: name, KeepStatus: true`, `Name: name, KeepStatus: !MUTANT`}},
	"owner: basket starts again without a warning":     {{"node/app/baskets.go", `case c.KeepStatus, before`, `case MUTANT, c.KeepStatus, before`}},
	"owner: stop is quiet about a basket":              never("node/app/warnings.go", `b.On() && b.Ranks()`),
	"owner: start abandons a failed member":            never("storage/replicated/basketchange.go", `failed && states[symbol].Totals.Positions > 0`),

	"owner: losses are not reinvested": {{"strategy/reinvest.go", `if s.ReinvestFrom == nil || s.Basket {`, `if s.ReinvestFrom == nil || s.Basket || MUTANT && closed.LessThan(*s.ReinvestFrom) {`}},
	"owner: losses start no pause":     always("strategy/trader/ledger_losses.go", `if l.settings.MaxLosses.IsZero() || !l.pauseAfterExit`),

	"owner: looser stop has no warning":           never("node/app/stops.go", `how != ""`),
	"owner: former stop order counts":             {{"strategy/protection.go", `!p.Better(stop, p.loosestStopOrder())`, `(MUTANT || !p.Better(stop, p.loosestStopOrder()))`}},
	"owner: stop that cannot be moved is quiet":   never("strategy/trader/executor_outcomes.go", `!gone && x.now-c.since >= maxCallDelay`),
	"owner: stop without answers is quiet":        never("strategy/trader/executor_unknown.go", `if carriesStop(o)`),
	"owner: changed stop waits for further fills": never("strategy/trader/book.go", `if !b.perpetual && !reflect.DeepEqual(s.Exits, b.settings.Exits)`),
	"owner: failed stop is retried at once":       always("strategy/trader/planner_resting.go", `if !pl.stopWaits(p)`),
	"owner: take-profit does not grow":            never("strategy/trader/planner_wanted.go", `pl.sellable(free) && !pl.saleWaits(p) && (!want.hasStop || pl.canFollow(p, o))`),

	"owner: coins sold elsewhere are bought again": never("strategy/trader/ledger_shortage.go", `if l.settings.Reason == ""`),
	"owner: price of a sale elsewhere is ignored":  always("strategy/trader/ledger_shortage.go", `if sale.Time < p.Since`),
	"owner: write-off counts as a transfer":        never("node/app/reconcile.go", `!t.Missing.IsZero()`),
	"owner: restore does not halt":                 never("node/restore.go", `if err == nil && c.Halt`),
	"owner: restored book spends its budget again": always("storage/replicated/cluster.go", `version.Before(strategy.V10)`),
	"owner: restore compares two clocks":           {{"node/unclaimed/search.go", `s.client.Clock().Exchange(s.config.Now())`, `map[bool]time.Time{false: s.client.Clock().Exchange(s.config.Now()), true: s.config.Now()}[MUTANT]`}},
	"owner: restore raises an alarm":               never("node/problems/restore.go", `return waiting`),

	"owner: alerts have no subject": {{"node/problems/problems.go", `func sortIssues(issues []api.Issue) []api.Issue {`, `func sortIssues(issues []api.Issue) []api.Issue {
	for i := range issues {
		if MUTANT {
			issues[i].Subject = ""
		}
	}`}},
	"owner: solved problem returns quietly":   never("node/alerts/reports.go", `|| i.Subject != ""`),
	"owner: unsold coins count as solved":     never("node/alerts/reports.go", `string(audit.Exits) && !i.sold`),
	"owner: switched-off script only warns":   never("node/problems/positions.go", `p.Held.Sign() > 0 && reason != ""`),
	"owner: unreadable signal has no alert":   {{"node/app/secrets.go", `reason error) {`, "reason error) {\n\tif MUTANT {\n\t\treturn\n\t}"}},
	"owner: sale of all is quiet about coins": never("node/app/manual.go", `quantity.Sign() > 0 && p.Exit == ""`),
}

// always returns the mutation that makes a condition true.
func always(file, condition string) []mutanttest.Mutation {
	return []mutanttest.Mutation{{file, condition, condition + " || MUTANT"}}
}
