package okx

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
)

// settingsAge is how long the settings of a futures account are used again. Their rate limit allows little less.
const settingsAge = 5 * time.Second

// The obstacles of a futures account. Its settings also apply to the user's own trading, so the client does not change them.
const (
	wrongAccountMode = "The account is not in the mode for futures: choose the account mode Futures in the trading settings at OKX."
	hedgeMode        = "The account is in hedge mode: choose the position mode One-way in the trading settings at OKX."
	wrongSettlement  = "The account does not settle X-Perps in USDC: choose the settlement currency USDC in the trading settings at OKX."
	notIsolated      = "OKX refuses isolated margin, and Hedgehog uses no other: check that the account mode is Futures, " +
		"and that OKX offers you the margin mode Isolated for this symbol."
	notOffered = "OKX does not offer this perpetual in the account's region: in the EEA, pass the appropriateness test at OKX " +
		"and choose an X-Perp such as BTC-USDC.P."
	noneOffered = "OKX offers this account no perpetuals: check that the account mode is Futures. In the EEA, pass the " +
		"appropriateness test at OKX, and then create a new API key."
)

// obstacleOf returns the setting that prevents entries, or "".
func obstacleOf(config wire.AccountConfig, xPerps bool) string {
	switch {
	case config.Level != wire.FuturesMode:
		return wrongAccountMode
	case config.PositionMode != wire.NetMode:
		return hedgeMode
	case xPerps && config.SettleCcy != wire.XPerpAsset:
		return wrongSettlement
	default:
		return ""
	}
}

// explainSetting adds the obstacle that the refusal of an order or a leverage points to.
func explainSetting(err error) error {
	refusal, ok := errors.AsType[*wire.Error](err)
	if !ok {
		return err
	}
	switch refusal.Obstacle() {
	case wire.PositionMode:
		return &exchange.ObstacleError{Err: err, Advice: hedgeMode}
	case wire.MarginMode:
		return &exchange.ObstacleError{Err: err, Advice: notIsolated}
	default:
		return err
	}
}

// Account implements exchange.Exchange. The margin of isolated positions is Locked. The commission rates are the usual ones;
// Commission has the account's. An obstacle prevents only entries.
func (c *Futures) Account(ctx context.Context) (exchange.Account, error) {
	a := exchange.Account{CanTrade: true, MakerCommission: exchange.DefaultPerpetualFee, TakerCommission: exchange.DefaultPerpetualFee}
	config, err := c.accountConfig(ctx, settingsAge)
	if err == nil {
		a.Balances, err = first(fetch(ctx, c.Client, getBalances, nil, parseWallet))
	}
	if err == nil {
		a.Positions, err = c.positions(ctx, "")
	}
	if err != nil {
		return exchange.Account{}, fmt.Errorf("account: %w", err)
	}
	a.ID = config.UID
	a.Obstacle = obstacleOf(config, c.hasOnlyXPerps())
	return a, nil
}

// hasOnlyXPerps reports whether the account is known to have no swaps.
func (c *Futures) hasOnlyXPerps() bool {
	swaps := ofType(c.knownSwaps(), wire.Swap)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.offered == nil {
		return len(swaps) == 0 || c.cfg.RESTURL == EEA.Production().RESTURL
	}
	return !slices.ContainsFunc(swaps, func(in instrument) bool { return c.offered[in.Name] })
}

// OfferObstacle returns a sentence like Account.Obstacle if OKX offers the account no perpetual, or else "". ExchangeInfo does not show
// that, since it distrusts an empty list.
func (c *Futures) OfferObstacle(ctx context.Context) (string, error) {
	if err := c.needSwaps(ctx); err != nil {
		return "", fmt.Errorf("the account's perpetuals: %w", err)
	}
	offered, err := c.readOfferedPerpetuals(ctx)
	if err != nil {
		return "", fmt.Errorf("the account's perpetuals: %w", err)
	}
	for name := range offered {
		if _, known := c.perpetual(name); known {
			return "", nil
		}
	}
	return noneOffered, nil
}

// readOfferedPerpetuals is Client.readOffered for a futures account.
func (c *Futures) readOfferedPerpetuals(ctx context.Context) (map[string]bool, error) {
	lists, errs := exchange.Parallel(perpetualTypes, func(instType string) ([]wire.Instrument, error) {
		return fetch(ctx, c.Client, getOffered, url.Values{"instType": {instType}}, asIs[wire.Instrument])
	})
	offered := map[string]bool{}
	for _, w := range slices.Concat(lists...) {
		offered[c.symbolOf(w.InstID)] = true
	}
	return offered, cmp.Or(errs...)
}

// parseWallet returns the positive balances, without unrealized profits. OKX's cash balance lacks the margin of isolated positions.
func parseWallet(w wire.Balances) ([]exchange.Balance, error) {
	return convertAll(w.Details, func(w wire.Balance) (exchange.Balance, error) {
		var p parser
		margin := p.signed("isoEq", w.Isolated).Sub(p.signed("isoUpl", w.IsolatedProfit))
		total := p.signed("cashBal", w.Total).Add(margin)
		free := decimal.Min(decimal.Max(p.signed("availBal", w.Available), decimal.Zero), total)
		empty := p.err == nil && !total.IsPositive()
		if empty || !exchange.ValidSymbolName(w.Ccy) {
			return exchange.Balance{}, errSkip
		}
		return exchange.Balance{Asset: w.Ccy, Free: free, Locked: total.Sub(free)}, p.err
	})
}

// Positions implements exchange.Client. Concurrent callers of the same priority share a request that begins after their calls.
func (c *Futures) Positions(ctx context.Context) ([]exchange.Position, error) {
	priority := fmt.Sprint(exchange.Regular(ctx), exchange.LowPriority(ctx))
	positions, err := c.allPositions.get(ctx, priority, time.Now().Add(time.Nanosecond), func() ([]exchange.Position, error) {
		return c.positions(ctx, "")
	})
	if err != nil {
		return nil, fmt.Errorf("positions: %w", err)
	}
	return slices.Clone(positions), nil
}

// positions returns the open positions of a symbol, or of all if it is empty. OKX keeps a position with cross margin apart from the
// isolated one. If a symbol has both, only the isolated one is returned.
func (c *Futures) positions(ctx context.Context, symbol string) ([]exchange.Position, error) {
	positions, err := fetch(ctx, c.Client, getPositions, c.inMarket(symbol), c.decodePosition)
	isolated := map[string]bool{}
	for _, p := range positions {
		isolated[p.Symbol] = isolated[p.Symbol] || !p.Cross
	}
	return slices.DeleteFunc(positions, func(p exchange.Position) bool { return p.Cross && isolated[p.Symbol] }), err
}

func (c *Futures) decodePosition(w wire.Position) (exchange.Position, error) {
	if err := c.fromExchange(&w.InstID, &w.Size); err != nil {
		return exchange.Position{}, err
	}
	var p, optional parser // an invalid price must not hide the position
	price := func(text string) decimal.Decimal { return decimal.Max(optional.signed("price", text), decimal.Zero) }
	position := exchange.Position{
		Symbol: w.InstID, Size: p.signed("pos", w.Size), Cross: w.MarginMode == wire.Cross,
		Leverage: int(optional.signed("lever", w.Leverage).IntPart()), Margin: optional.signed("margin", w.Margin),
		Entry: price(w.AvgPrice), Mark: price(w.MarkPrice), Liquidation: price(w.Liquidation),
	}
	p.check(w.Size != "", "pos", w.Size, "a number of contracts")
	if w.PositionSide == "short" {
		position.Size = position.Size.Abs().Neg()
	}
	if p.err == nil && position.Size.IsZero() {
		return position, errSkip
	}
	return position, p.err
}
