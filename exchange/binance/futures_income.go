package binance

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"

	"golang.org/x/sync/semaphore"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// The types of income that bills have.
const (
	fundingFee   = "FUNDING_FEE"
	clearanceFee = "INSURANCE_CLEAR"
)

const (
	// againEvery is how often an incomeLog is read for callers that await a late entry.
	againEvery = 30 * exchange.Second
	// refusedFor is how long a failed read of an incomeLog stands for those of other symbols, since each has a high weight.
	refusedFor = 10 * exchange.Second
)

// income is a change of the wallet.
type income struct {
	Symbol  string     `json:"symbol"`
	Type    string     `json:"incomeType"`
	Amount  amount     `json:"income"`
	Asset   string     `json:"asset"`
	Millis  int64      `json:"time"`
	TradeID optionalID `json:"tradeId"`
}

func (in income) time() exchange.Micros { return exchange.MicrosOfMillis(in.Millis) }

// Incomes implements exchange.Client.
func (c *Futures) Incomes(ctx context.Context, since exchange.Micros) ([]exchange.Income, error) {
	now, err := c.measuredNow(ctx)
	var list []income
	if err == nil {
		list, err = c.incomes(ctx, url.Values{}, span{max(since, now-historyKept), now + exchange.Minute})
	}
	if err != nil {
		return nil, fmt.Errorf("income: %w", err)
	}
	all := make([]exchange.Income, len(list))
	for i, in := range list {
		all[i] = exchange.Income{Symbol: in.Symbol, Asset: in.Asset, Time: in.time()}
	}
	return all, nil
}

// incomes returns those of a span, oldest first. Only those that positions cause have a symbol; rebates, for example, do not.
func (c *Futures) incomes(ctx context.Context, params url.Values, s span) ([]income, error) {
	list, err := during(ctx, c, endpoint{"/fapi/v1/income", 30}, params, s, each(func(in income) (_ income, err error) {
		if in.Millis < s.from.Millis() || in.Millis > s.to.Millis() {
			return in, fmt.Errorf("income: time %d: want %d to %d", in.Millis, s.from.Millis(), s.to.Millis())
		}
		switch cmp.Or(in.Type, params.Get("incomeType")) {
		case fundingFee, clearanceFee, "SPECIAL_FUNDING_FEE", "COMMISSION", "REALIZED_PNL", "DELIVERED_SETTELMENT": // Binance's spelling
			in.Symbol, err = perpetual(in.Symbol)
		default:
			in.Symbol = ""
		}
		return in, err
	}))
	slices.SortStableFunc(list, func(a, b income) int { return cmp.Compare(a.Millis, b.Millis) })
	return list, err
}

// incomeLog has one type of income for all symbols.
type incomeLog struct {
	kind string
	turn *semaphore.Weighted // guards the fields below, also while they are read from the exchange

	entries []income        // oldest first
	from    exchange.Micros // the exchange has listed no others from this time on
	read    exchange.Micros // when it was last asked with success; 0: never
	failed  exchange.Micros // when it last returned err
	err     error
}

func newIncomeLog(kind string) incomeLog {
	return incomeLog{kind: kind, turn: semaphore.NewWeighted(1)}
}

// logged returns a symbol's entries from a time on, as the exchange has listed them at the time fresh or later.
func (c *Futures) logged(ctx context.Context, l *incomeLog, symbol string, from, fresh, now exchange.Micros) ([]income, error) {
	if err := l.turn.Acquire(ctx, 1); err != nil {
		return nil, context.Cause(ctx)
	}
	defer l.turn.Release(1)
	oldest := now - historyKept
	if from = max(from, oldest); l.read < fresh || from < l.from {
		if l.err != nil && now < l.failed+refusedFor {
			return nil, l.err
		}
		s := span{max(l.read-exchange.Hour-billsLag, oldest), now + exchange.Minute} // the last hour again, in case it was incomplete
		if l.read == 0 || from < l.from {
			s.from = max(min(from, now-week)-exchange.Day, oldest) // enough for most other symbols
		}
		read, err := c.incomes(ctx, url.Values{"incomeType": {l.kind}}, s)
		if ctx.Err() == nil {
			l.failed, l.err = now, err
		}
		if err != nil {
			return nil, err
		}
		l.entries = slices.DeleteFunc(l.entries, func(in income) bool { return in.Millis >= s.from.Millis() || in.time() < oldest })
		l.entries, l.from, l.read = append(l.entries, read...), min(s.from, cmp.Or(l.from, s.from)), now
	}
	return slices.DeleteFunc(slices.Clone(l.entries), func(in income) bool { return in.Symbol != symbol || in.time() < from }), nil
}

// fundingBills returns the payments after the cursor, and none before begin. They are made at full hours, so the list is read
// billsLag after each.
func (c *Futures) fundingBills(
	ctx context.Context, symbol string, after exchange.BillCursor, begin, now exchange.Micros,
) (bills []exchange.Bill, _ error) {
	fresh := exchange.CandleStart(now-billsLag, 60) + billsLag
	if after.Again != 0 {
		fresh = max(fresh, now-againEvery)
	}
	payments, err := c.logged(ctx, &c.funding, symbol, max(begin, exchange.Micros(after.Funding)+millisecond), fresh, now)
	for _, p := range payments {
		bills = append(bills, exchange.Bill{ID: int64(p.time()), Time: p.time(), Funding: p.Amount.Decimal})
	}
	return bills, err
}

// addClearance adds the fees of liquidations to the commissions of their fills, if the caller wants one of those.
func (c *Futures) addClearance(
	ctx context.Context, symbol string, bills []exchange.Bill, after exchange.BillCursor, now exchange.Micros,
) error {
	liquidations := slices.DeleteFunc(slices.Clone(bills), func(b exchange.Bill) bool { return !b.Liquidation })
	if len(liquidations) == 0 || !after.Wants(&liquidations[len(liquidations)-1]) {
		return nil
	}
	last := liquidations[len(liquidations)-1].Time
	fees, err := c.logged(ctx, &c.clearance, symbol, liquidations[0].Time-exchange.Second, max(last+exchange.Second, now-againEvery), now)
	for _, fee := range fees {
		if fee.time() > last+billsLag {
			break
		}
		distance := func(b exchange.Bill) exchange.Micros {
			if b.ID == int64(fee.TradeID) {
				return -1
			}
			return max(b.Time-fee.time(), fee.time()-b.Time)
		}
		f := slices.MinFunc(liquidations, func(a, b exchange.Bill) int { return cmp.Compare(distance(a), distance(b)) }).Fill
		if f.CommissionAsset != fee.Asset { // a fill has one commission, and this is the larger by far
			f.Commission, f.CommissionAsset = decimal.Zero, fee.Asset
		}
		f.Commission = f.Commission.Sub(fee.Amount.Decimal)
	}
	return err
}
