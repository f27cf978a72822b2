package control

import (
	"context"
	"fmt"
	"slices"

	"hedgehog/exchange/registry"

	"hedgehog/node/api"
	"hedgehog/node/app/previews"
	"hedgehog/node/app/service"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// stopCost is the subject of the note for an unknown risk.
const stopCost = "what one stop costs"

// changedRisks returns the risk of each dca in a perpetual that a change has started, or whose risk it has changed.
func changedRisks(q *inquiry, before replicated.Settings, after *api.Settings) (risks []api.DealRisk) {
	for _, b := range after.Books {
		former, _ := before.Book(b.Book)
		if !previews.HasDealRisk(after.Symbol, &b) || !changesRisk(&former, &b) {
			continue
		}
		b.Budget = after.BudgetOf(&b).Spendable()
		risks = append(risks, dealRisks(q, &b, after.Symbol)...)
	}
	return risks
}

// changedGridRisks is changedRisks for grid-long and grid-short. It leaves a note for a risk that is unknown.
func changedGridRisks(ctx context.Context, q *inquiry, before replicated.Settings, after *api.Settings) (risks []api.GridRisk) {
	for _, b := range after.Books {
		former, _ := before.Book(b.Book)
		if !previews.HasGridRisk(after.Symbol, &b) || !changesRisk(&former, &b) {
			continue
		}
		risk, err := gridRisk(ctx, q, after, &b)
		q.skip(stopCost, err)
		if err == nil {
			risks = append(risks, risk)
		}
	}
	return risks
}

func gridRisk(ctx context.Context, q *inquiry, s *api.Settings, book *strategy.Settings) (api.GridRisk, error) {
	market, err := q.market(s.Symbol)
	if err != nil {
		return api.GridRisk{}, err
	}
	state, positions, err := q.st.db.Replicated.Book(ctx, s.Symbol, book.Book)
	if err != nil {
		return api.GridRisk{}, err
	}
	market.Budget = s.BudgetOf(book).Spendable()
	return previews.GridRisk(market, book, state.Memory, heldPosition(positions))
}

// heldPosition returns the position of a book in a perpetual that holds something, or nil.
func heldPosition(positions []*strategy.Position) *strategy.Position {
	for _, p := range positions {
		if p.End == 0 && p.Held.Sign() > 0 {
			return p
		}
	}
	return nil
}

// gridRiskWarnings says what the stop of each grid costs, and that a limit can prevent a reopening.
func gridRiskWarnings(risks []api.GridRisk) (warnings []string) {
	for _, r := range risks {
		texts := []string{r.Cost()}
		if r.Reopens {
			texts = append(texts, "the grid first closes its position, which realizes its profit or loss. "+
				"It stays closed while a loss limit or a budget limit blocks entries: see 'hedgehog limits'")
		}
		warnings = append(warnings, withSubject(r.Symbol+", "+r.Book, texts)...)
	}
	return warnings
}

// basketRisks is changedRisks for the symbols of a basket.
func basketRisks(q *inquiry, before, after *replicated.Basket) []api.DealRisk {
	former, book := before.Book(), after.Book()
	if !changesRisk(&former, &book) && slices.Equal(before.Symbols, after.Symbols) {
		return nil
	}
	if len(q.symbols) == 0 { // a change of the exits has not read their fees
		q.symbols = after.Symbols
	}
	return dealRisks(q, &book, after.Symbols...)
}

// changesRisk reports whether a change starts a book, or changes what its next position can win or lose.
func changesRisk(before, after *strategy.Settings) bool {
	if after.Status != before.Status {
		return after.Status == strategy.On
	}
	sameStops := after.StopLoss.Equal(before.StopLoss) && after.TrailingStop.Equal(before.TrailingStop) &&
		after.TrailingFrom.Equal(before.TrailingFrom) && after.StopPrice.Equal(before.StopPrice)
	return !sameStops || !after.TakeProfit.Equal(before.TakeProfit) || !changesOnlyExits(*before, *after)
}

// dealRisks returns the risk of a book in each symbol where it has one. It leaves a note for one that is unknown.
func dealRisks(q *inquiry, book *strategy.Settings, symbols ...string) (risks []api.DealRisk) {
	for _, symbol := range symbols {
		if !previews.HasDealRisk(symbol, book) {
			continue
		}
		risk, err := dealRisk(q, book, symbol)
		q.skip(stopCost, err)
		if err == nil {
			risks = append(risks, risk)
		}
	}
	return risks
}

func dealRisk(q *inquiry, book *strategy.Settings, symbol string) (api.DealRisk, error) {
	market, err := q.market(symbol)
	if err != nil {
		return api.DealRisk{}, err
	}
	if market.Price.IsZero() {
		return api.DealRisk{}, fmt.Errorf("%s has no price", symbol)
	}
	return previews.DealRisk(market, book)
}

// riskWarnings says what one stop costs in the worst of some risks, and warns if it comes before a safety order.
func riskWarnings(subject string, risks ...api.DealRisk) []string {
	if len(risks) == 0 {
		return nil
	}
	worst := slices.MaxFunc(risks, func(a, b api.DealRisk) int { return a.Loss.Cmp(b.Loss) })
	cost := worst.Cost()
	if len(risks) > 1 {
		cost += ". Several symbols can reach their stops together"
	}
	warnings := []string{cost}
	if unreached := worst.Orders[worst.Reached+1:]; len(unreached) > 0 {
		warnings = append(warnings, fmt.Sprintf("the stop closes a position before the price reaches safety order %d. "+
			"Place the orders closer together, or accept a larger loss with a wider stop", unreached[0].Number))
	}
	return withSubject(subject, warnings)
}

// dealsAtOnce is the number of deals whose safety orders the request limit of any exchange admits at once.
const dealsAtOnce = 5

// crowdWarnings warns if a number of deals is so high that safety orders can wait for the exchange's request limit.
func (st *Settings) crowdWarnings(ctx context.Context, deals int) []string {
	if deals <= dealsAtOnce {
		return nil
	}
	state, err := st.db.Replicated.RiskState(ctx)
	if err != nil || state.Account.Wallet != nil { // paper trading has no such limit
		return nil
	}
	return []string{fmt.Sprintf("with %d deals, a move of the whole market can make safety orders wait for the exchange's request limit, "+
		"at Binance for a minute or more. One that waits is not sent if the price recovers. Up to %d deals avoid that", deals, dealsAtOnce)}
}

// countDeals returns how many deals of dca can be open in perpetuals, once some settings have changed. changedBasket may be nil.
func (st *Settings) countDeals(ctx context.Context, changed []replicated.Settings, changedBasket *replicated.Basket) (n int) {
	stored, _ := st.db.Replicated.AllSettings(ctx) // without them, only the changed ones count
	baskets, _ := st.db.Replicated.Baskets(ctx)
	deals := make(map[string]int) // by symbol, or by the name of a basket
	for _, s := range slices.Concat(stored, changed) {
		deals[s.Symbol] = 0
		if slices.ContainsFunc(s.Books, func(b strategy.Settings) bool { return !b.Basket && runsDeals(s.Symbol, &b) }) {
			deals[s.Symbol] = 1
		}
	}
	for i := range baskets {
		deals[baskets[i].Name()] = dealsOf(&baskets[i].Basket)
	}
	if changedBasket != nil {
		deals[changedBasket.Name()] = dealsOf(changedBasket)
	}
	for _, count := range deals {
		n += count
	}
	return n
}

func runsDeals(symbol string, book *strategy.Settings) bool {
	return book.Status == strategy.On && previews.HasDealRisk(symbol, book)
}

// dealsOf returns how many deals of dca a basket can have open in perpetuals.
func dealsOf(b *replicated.Basket) int {
	if len(b.Symbols) == 0 || !runsDeals(b.Symbols[0], &b.Settings) {
		return 0
	}
	return min(len(b.Symbols), b.Hold)
}

// checkLeverage returns ErrSettings if each entry of a book would be refused, for its leverage or for its kind of money.
func checkLeverage(ctx context.Context, db *replicated.DB, book *strategy.Settings) error {
	s, err := db.RiskState(ctx)
	if err != nil {
		return err
	}
	if refusal := s.Limits.CheckLeverage(s.Account.Money, book.Leverage); refusal != nil {
		return fmt.Errorf("%w: %w", service.ErrSettings, refusal)
	}
	a := &s.Account
	if refusal := strategy.CheckDemoOnly(a.Money, book.Strategy); refusal != nil {
		return fmt.Errorf("%w: %w", service.ErrSettings, refusal)
	}
	if !registry.RealFutures(a.Exchange) || strategy.CheckSafetyOrders(a.Money, book.Strategy, a.SafetyOrders) == nil {
		return nil
	}
	if _, isScript, err := db.Script(ctx, book.Strategy); isScript || err != nil { // a script can be older than dca-short
		return err
	}
	return fmt.Errorf("%w: %s", service.ErrSettings, registry.SafetyOrderAdvice(a.Exchange, a.RealMoneyAllowed, a.SafetyOrders))
}
