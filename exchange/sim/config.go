package sim

import (
	"fmt"
	"log/slog"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Config configures an Engine.
type Config struct {
	// Info lists the symbols with their filters, and the rate limits. InfoFor returns
	// one for given symbols. Engine.SetInfo replaces it.
	Info exchange.ExchangeInfo
	// Commission is the fee of every fill as a fraction of the amount received: 0.001
	// is 0.1 %.
	Commission decimal.Decimal
	// PerpetualCommission replaces Commission for perpetuals. It is a fraction of a fill's value, paid in the quote asset.
	PerpetualCommission decimal.Decimal
	// CarryCommission adds what rounding takes from a commission to the next one of that symbol and side, so that they add
	// up to the rate. It is for a single account without a DataDir.
	CarryCommission bool
	// Slippage is the fraction by which takers fill worse than the latest trade, up to their limit price.
	Slippage decimal.Decimal
	// PartialFills limits fills to the quantity of the trade. If false, orders fill
	// completely.
	PartialFills bool
	// ShareTrades, with PartialFills, gives a market order only what other orders have left of
	// the trade, so that no quantity is filled twice. If false, each can get all of it.
	ShareTrades bool
	// Available, with PartialFills, returns a quantity that replaces the trade's, and the id of the current period. With
	// ShareTrades, all fills in a period share the quantity. It is called with the Engine locked. Optional.
	Available func() (quantity decimal.Decimal, period int64)
	// Balances are the initial free balances of every account, by asset.
	Balances map[string]decimal.Decimal
	// AnyBalance accepts orders whatever the balances are, which can fall below 0.
	AnyBalance bool
	// Netting gives perpetuals the rules of a real exchange, which the package's documentation describes. It cannot be used
	// with Lean, LateTrades or ShareTrades.
	Netting bool
	// LateTrades tells that trades can arrive late. Each then fills only orders that were accepted before it
	// happened. A perpetual's stop fills at the trade's time, since that decides which funding is due.
	LateTrades bool
	// OrderIDsFromTime makes the ids of orders times in microseconds, so that engines that take
	// turns never use the same id. Otherwise they count from 1.
	OrderIDsFromTime bool
	// KeepTrades is the number of trades kept for each symbol. Klines are kept for KeptMinutes.
	KeepTrades int
	// KeepOrders is the number of orders kept for each account and symbol; open orders
	// are always kept. KeepFills is the number of fills.
	KeepOrders, KeepFills int
	// Lean omits work that a backtest does not need: past trades and klines, and the syntax check of orders. Reports have no
	// balances, lists or cancel ids. None tells that a single order was placed or cancelled, or shows a state without a fill
	// that ends at once. Orders that end when they are placed are neither kept, journaled nor reported: Place returns them,
	// with fills that are valid until the next call. It cannot be used with a DataDir.
	Lean bool
	// DataDir is the directory for the state, which one process at a time may use. If
	// empty, the state is kept in memory only.
	DataDir string
	// Journal is the path of a file to which every accepted order, fill, cancel and
	// rejected order is appended as a line of JSON. Optional.
	Journal string
	// OnJournalEntry is called with every new journal entry, in order, once it is written. It
	// works without a Journal file too. It is called with the Engine locked: it must
	// return quickly and must not call the Engine. Optional.
	OnJournalEntry func(JournalEntry)
	// Now is the clock of the exchange.
	Now func() time.Time
	// Log receives errors that no caller can be told.
	Log *slog.Logger
}

// DefaultConfig returns a configuration without files, with a commission of 0.1 % and a
// balance of 100,000 of every quote asset.
func DefaultConfig(info exchange.ExchangeInfo) Config {
	balances := make(map[string]decimal.Decimal)
	for _, s := range info.Symbols {
		balances[s.QuoteAsset] = decimal.New(100_000, 0)
	}
	return Config{
		Info:       info,
		Commission: exchange.DefaultFee,
		Balances:   balances,
		KeepTrades: 50_000, // at 40 bytes
		KeepOrders: 5000,   // at 500 bytes
		KeepFills:  5000,   // at 300 bytes
		Now:        time.Now,
		Log:        slog.New(slog.DiscardHandler),

		PerpetualCommission: exchange.DefaultPerpetualFee,
	}
}

// Validate returns an error that names the first invalid field of those that users can set.
func (c Config) Validate() error {
	if c.Commission.IsNegative() || c.Commission.GreaterThanOrEqual(decimal.New(1, 0)) {
		return fmt.Errorf("config field Commission %s: want at least 0 and less than 1", c.Commission)
	}
	if c.PerpetualCommission.IsNegative() || c.PerpetualCommission.GreaterThanOrEqual(decimal.New(1, 0)) {
		return fmt.Errorf("config field PerpetualCommission %s: want at least 0 and less than 1", c.PerpetualCommission)
	}
	if err := CheckSlippage(c.Slippage); err != nil {
		return err
	}
	seen := make(map[string]bool)
	for _, s := range c.Info.Symbols {
		if !exchange.ValidSymbolName(s.Name) || s.BaseAsset == "" || s.QuoteAsset == "" {
			return fmt.Errorf("config field Info: symbol %q: want a name, a base asset and a quote asset", s.Name)
		}
		if seen[s.Name] {
			return fmt.Errorf("config field Info: duplicate symbol %q", s.Name)
		}
		seen[s.Name] = true
	}
	for asset, b := range c.Balances {
		if b.IsNegative() {
			return fmt.Errorf("config field Balances: %s %s is below 0", asset, b)
		}
	}
	return nil
}
