package setup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/exchange/registry"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// limits are the risk limits that setup asks for.
type limits struct {
	asset             string
	budget, dailyLoss decimal.Decimal
	leverage          *int // nil: it stays
}

// cashAssets are the usual quote assets.
var cashAssets = []string{"USDT", "USDC", "FDUSD", "USD", "EUR", "AUD", "TRY"}

// funds returns the account's cash, the largest amount first.
func (p *plan) funds() []exchange.Balance {
	funds := slices.DeleteFunc(slices.Clone(p.account.Balances), func(b exchange.Balance) bool {
		return b.Free.Sign() <= 0 || !slices.Contains(cashAssets, b.Asset)
	})
	slices.SortStableFunc(funds, func(a, b exchange.Balance) int { return b.Free.Cmp(a.Free) })
	return funds
}

func (s *setup) changeLimits() {
	if command.InContainer() && !s.running {
		s.Fail(errContainerStopped)
	}
	s.askLimits()
	if s.realMoney() && !s.before.Account.RealMoneyAllowed {
		s.confirmRealMoney()
	}
}

func (s *setup) askLimits() {
	likely := s.likelyAsset()
	s.Sayf("\nLimits apply only to the symbols that you buy with one asset, such as %s.", likely)
	l := new(limits)
	s.Repeat(func() error {
		l.asset = strings.ToUpper(s.Text("Asset", likely))
		return s.checkAsset(l.asset)
	})
	var present strategy.AssetLimits
	if !s.newAccount { // amounts of play money are no defaults for real money
		present = s.before.Limits.Assets[l.asset]
	}
	l.budget = s.askAmount("Invest at most ("+l.asset+")", present.Budget)
	if s.exchange().RealFutures() {
		s.askLeverage(l)
	}
	s.askDailyLoss(l, present)
	if s.exchange().RealFutures() {
		s.describeLeverage(l)
	}
	if others := l.others(s.before.Limits); s.newAccount && len(others) > 0 {
		s.Sayf("  These limits stay, and 'hedgehog limits set' changes them:\n  - %s", strings.Join(others, "\n  - "))
	}
	s.limits = l
}

// askDailyLoss asks for the daily loss limit. For a new or higher budget, it proposes one that allows the default deal of dca.
func (s *setup) askDailyLoss(l *limits, present strategy.AssetLimits) {
	proposed, terms := proposedDailyLoss(l.budget, 0), ""
	if l.leverage != nil {
		proposed = proposedDailyLoss(l.budget, *l.leverage)
		terms = fmt.Sprint(" at leverage ", *l.leverage)
	}
	s.Sayf("  A daily loss of %s %s lets dca place all its default safety orders with the whole budget%s.\n"+
		"  The limit only stops purchases, so open positions can lose more.", proposed, l.asset, terms)
	initial := present.DailyLoss
	if initial.IsZero() || present.Budget.Sign() > 0 && l.budget.GreaterThan(present.Budget) {
		initial = decimal.Max(initial, proposed)
	}
	l.dailyLoss = s.askAmount("Stop buying after a daily loss of", initial)
}

// proposedDailyLoss returns a limit above the dca.PlannedLoss of the default deal, which is about 6 % of the budget times the leverage.
// The default grid-long loses 9 %, 16 % and 23 % at leverage 1 to 3. The margin stop ends a position when it has lost half.
// leverage is 0 for spot.
func proposedDailyLoss(budget decimal.Decimal, leverage int) decimal.Decimal {
	percent := 7
	if leverage > 0 {
		percent = min(7*leverage+3, 50)
	}
	return budget.Mul(decimal.New(int64(percent), -2))
}

// others describes the limits that are set, besides these.
func (l *limits) others(all strategy.Limits) (texts []string) {
	add := func(name string, value any) {
		if text := fmt.Sprint(value); text != "0" {
			texts = append(texts, name+" "+text)
		}
	}
	for _, asset := range slices.Sorted(maps.Keys(all.Assets)) {
		a := all.Assets[asset]
		if asset != l.asset {
			add(asset+" budget", a.Budget)
			add(asset+" daily loss", a.DailyLoss)
		}
		add(asset+" symbol budget", a.SymbolBudget)
		add(asset+" drawdown", a.Drawdown)
		add(asset+" reserve", a.Reserve)
	}
	add("positions", all.Positions)
	add("orders per minute", all.OrdersPerMinute)
	if all.Distance.Sign() > 0 {
		texts = append(texts, fmt.Sprintf("no buy order more than %s%% from the price", all.Distance.Shift(2)))
	}
	if all.PriceAge > 0 {
		texts = append(texts, fmt.Sprintf("no purchase if the last price is older than %s", all.PriceAge))
	}
	if all.BrakeAt() > 0 {
		texts = append(texts, fmt.Sprintf("a strategy stops buying after %d losing trades within an hour", all.BrakeAt()))
	}
	return texts
}

// quoteAssets returns the sorted assets with which the account can buy. It returns none for generated prices.
func (s *setup) quoteAssets() (assets []string, err error) {
	err = s.withClient(s.plan, func(ctx context.Context, client exchange.Client) error {
		info, err := client.ExchangeInfo(ctx)
		for i := range info.Symbols {
			if symbol := &info.Symbols[i]; symbol.OpenTo(s.account) {
				assets = append(assets, symbol.QuoteAsset)
			}
		}
		return err
	})
	slices.Sort(assets)
	return slices.Compact(assets), err
}

// likelyAsset returns a quote asset that the account can trade. It prefers one with funds, and then one with limits.
func (s *setup) likelyAsset() string {
	var funded []string
	for _, b := range s.funds() {
		funded = append(funded, b.Asset)
	}
	open, _ := s.quoteAssets() // checkAsset reports the error
	candidates := slices.Concat(funded, slices.Sorted(maps.Keys(s.before.Limits.Assets)), cashAssets, open)
	return candidates[max(0, slices.IndexFunc(candidates, func(asset string) bool { return slices.Contains(open, asset) }))]
}

func (s *setup) checkAsset(asset string) error {
	open, err := s.quoteAssets()
	if err == nil && len(open) > 0 && !slices.Contains(open, asset) {
		return fmt.Errorf("your account can buy no symbol with this asset, only with %s", strings.Join(open, ", "))
	}
	return err
}

// askAmount asks for a positive amount. With an initial amount of 0, there is no default.
func (s *setup) askAmount(question string, initial decimal.Decimal) (amount decimal.Decimal) {
	text := ""
	if !initial.IsZero() {
		text = initial.String()
	}
	s.Repeat(func() (err error) {
		amount, err = human.ParseNumber(s.Text(question, text))
		if err == nil && amount.Sign() <= 0 {
			return errors.New("want more than 0")
		}
		return err
	})
	return amount
}

func (s *setup) confirmRealMoney() {
	s.requireAlerts()
	if s.needsReport() {
		s.announceReport()
	}
	unverified := registry.NeedsUnverified(s.node.Exchange)
	if unverified {
		s.Sayf("Nobody has verified Hedgehog at %s yet, so a stop-loss might fail, or two nodes might trade the same symbol.\n"+
			"To check it first with a demo account's key: hedgehog exchange verify --exchange %[1]s-demo --orders", s.node.Exchange)
	}
	if !s.newAccount && !s.before.isNew() {
		s.Sayf("Strategies that are switched on can buy at once.")
	}
	s.Sayf("This allows orders with REAL MONEY at %s. You can lose all that you invest.", s.node.Exchange)
	s.Confirm("REAL MONEY")
	s.permission = &api.RealMoneyQuery{Unverified: unverified}
}

// requireAlerts asks for alerts until there are those without which the node would refuse real money.
func (s *setup) requireAlerts() {
	needed := []api.Severity{api.Critical}
	if s.exchange().RealFutures() {
		needed = append(needed, api.Warning)
	}
	for s.Err == nil {
		obstacle := s.node.Alerts.Obstacle(needed...)
		if obstacle == "" {
			return
		}
		s.Sayf("\nA node with real money must send alerts, but %s.", obstacle)
		choice := s.Choose("Next", 0, "set up alerts", "quit")
		if choice != 0 {
			s.Fail(errors.New("a node with real money must send alerts"))
			return
		}
		s.askAlerts()
	}
}

// set changes these limits, and keeps the cluster's others.
func (l *limits) set(ctx context.Context, client *api.Client) error {
	account, err := client.Account(ctx)
	if err != nil {
		return err
	}
	_, err = client.WithoutEffects().SetLimits(ctx, l.merge(account.Limits))
	return err
}

// merge returns a copy of all with these limits.
func (l *limits) merge(all strategy.Limits) strategy.Limits {
	assets := make(map[string]strategy.AssetLimits)
	maps.Copy(assets, all.Assets)
	asset := assets[l.asset]
	asset.Budget, asset.DailyLoss = l.budget, l.dailyLoss
	assets[l.asset] = asset
	all.Assets, all.Leverage = assets, l.leverage
	return all
}
