package config

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/strategy/basket"
	"hedgehog/strategy/freqtrade"
)

// Basket has the flags that make a basket trade like the bot. None needs quotes in a shell.
type Basket struct {
	Flags    []string // for backtests and live trading; nil if the configuration does not give the pairs and the stake
	Backtest []string // further flags for backtests
	// Findings name the settings that the flags do not carry over exactly.
	Findings []freqtrade.Finding
}

// maxPatterns is the number of entries that are read from each list of pairs.
const maxPatterns = 2000

// Basket returns the basket for a strategy with some slots: its max_open_trades after the overrides.
func (c *Config) Basket(slots int) Basket {
	var b Basket
	if !c.configured {
		return b
	}
	var commission []string
	if c.bot.Fee != nil {
		commission = []string{"--commission", amount(*c.bot.Fee).String()}
	}
	if pairs := b.addPairs(&c.bot); pairs == 0 || !b.addBudget(&c.bot, pairs, slots) {
		return Basket{Backtest: commission, Findings: b.Findings}
	}
	b.Backtest = append(b.Backtest, commission...)
	for _, d := range []struct {
		applies      bool
		text, advice string
	}{
		{c.bot.DryRun || c.bot.Exchange.Name != "", "The exchange and dry_run are settings of the node here.",
			"For play money, start the basket on hedgehog node --exchange paper."},
		{c.bot.Pricing != nil || c.bot.Timeout != nil, "entry_pricing, exit_pricing and unfilledtimeout are not carried over.",
			"The script trades its signals at the market price."},
		{c.bot.AmendLast, "amend_last_stake_amount is not carried over.", "Each position gets an equal part of the budget."},
		{c.bot.Margin == "cross", "margin_mode cross is not carried over.", "Each position has its own margin."},
	} {
		if d.applies {
			b.note(d.text, d.advice)
		}
	}
	return b
}

func (b *Basket) note(text, advice string) {
	b.Findings = append(b.Findings, freqtrade.Finding{Text: text, Advice: advice})
}

// addPairs adds the flags that choose the symbols, and returns their number.
func (b *Basket) addPairs(c *bot) int {
	if !isAsset(c.Currency) {
		b.note("The configuration has no valid stake_currency.", "Give all of the bot's configuration files.")
		return 0
	}
	if max(len(c.Exchange.Whitelist), len(c.Exchange.Blacklist)) > maxPatterns {
		b.note(fmt.Sprintf("pair_whitelist or pair_blacklist has more than %d entries.", maxPatterns), "Shorten it.")
		return 0
	}
	method := "StaticPairList"
	for i, list := range c.Pairlists {
		if i == 0 {
			method = list.Method
		} else {
			b.note(fmt.Sprintf("The pairlist %.40q is not carried over.", list.Method), "The basket can trade pairs that it would remove.")
		}
	}
	switch {
	case method == "StaticPairList":
		return b.addWhitelist(c)
	case method == "VolumePairList" && c.Mode != "futures" && c.Pairlists[0].Assets > 0:
		return b.addTop(c)
	default:
		b.note(fmt.Sprintf("The pairlist %.40q is not carried over.", method), "List the pairs with --symbols.")
		return 0
	}
}

func (b *Basket) addWhitelist(c *bot) int {
	pairs := slices.Clone(c.Exchange.Whitelist)
	for _, pattern := range c.Exchange.Blacklist {
		if blocked, err := regexp.Compile("(?i)^(?:" + pattern + ")$"); err == nil {
			pairs = slices.DeleteFunc(pairs, blocked.MatchString)
		} else {
			b.note(fmt.Sprintf("%.60q in pair_blacklist is not carried over.", pattern), "Remove its pairs from --symbols.")
		}
	}
	suffix := "/" + c.Currency
	if c.Mode == "futures" {
		suffix += ":" + c.Currency
	}
	var symbols []string
	for _, pair := range pairs {
		base, ok := strings.CutSuffix(strings.ToUpper(pair), suffix)
		symbol, err := human.ParseSymbol(pair)
		if !ok || !isAsset(base) || err != nil {
			b.note(fmt.Sprintf("%.60q in pair_whitelist is left out.", pair), "Only plain names such as ETH"+suffix+" are carried over.")
		} else if !slices.Contains(symbols, symbol) {
			symbols = append(symbols, symbol)
		}
	}
	switch {
	case len(symbols) == 0:
		b.note("pair_whitelist has no pair to trade.", "List the pairs with --symbols.")
	case len(symbols) > basket.MaxTop:
		b.note(fmt.Sprintf("A basket takes only the first %d of the %d pairs.", basket.MaxTop, len(symbols)), "Start another for the rest.")
		symbols = symbols[:basket.MaxTop]
	}
	b.Flags = append(b.Flags, "--symbols", strings.Join(symbols, ","))
	return len(symbols)
}

func (b *Basket) addTop(c *bot) int {
	top := min(c.Pairlists[0].Assets, basket.MaxTop)
	b.Flags = append(b.Flags, "--top", strconv.Itoa(top), "--quote", c.Currency)
	b.Backtest = append(b.Backtest, "--from", "90d") // such a backtest needs a start
	b.note(fmt.Sprintf("VolumePairList becomes --top %d.", top),
		"It ranks by a week's volume once a day, and leaves out stablecoins, leveraged tokens and new listings. "+
			"Its backtest needs the daily candles of all symbols: see --quote in hedgehog data download.")
	if c.Pairlists[0].Min > 0 || c.Pairlists[0].Max > 0 {
		b.note("min_value and max_value are not carried over.", "The basket can trade pairs that they would remove.")
	}
	var without []string
	for _, pattern := range c.Exchange.Blacklist {
		bases, quote, _ := strings.Cut(strings.ToUpper(pattern), "/")
		switch assets := assetsIn(bases); {
		case assets != nil && (quote == c.Currency || quote == ".*"):
			without = append(without, assets...)
		case quote == c.Currency || !isAsset(quote):
			b.note(fmt.Sprintf("%.60q in pair_blacklist is not carried over.", pattern), "Name its assets with --without.")
		}
	}
	if without != nil {
		b.Flags = append(b.Flags, "--without", strings.Join(without, ","))
	}
	return top
}

// assetsIn returns the assets in a pattern such as BNB or (BNB|PAXG), and nil for any other.
func assetsIn(pattern string) []string {
	assets := []string{pattern}
	if strings.HasPrefix(pattern, "(") && strings.HasSuffix(pattern, ")") {
		assets = strings.Split(pattern[1:len(pattern)-1], "|")
	}
	if slices.ContainsFunc(assets, func(name string) bool { return !isAsset(name) }) {
		return nil
	}
	return assets
}

func isAsset(name string) bool {
	return exchange.ValidSymbolName(name) && !strings.ContainsAny(name, ".-")
}

// addBudget adds the flags for the stake and the slots, and reports whether the bot can open a trade. Less than one slot means no limit.
func (b *Basket) addBudget(c *bot, pairs, slots int) bool {
	if c.Slots != nil && *c.Slots == 0 {
		b.note("max_open_trades is 0, so the bot opens no trades.", "Choose --hold yourself.")
		return false
	}
	if slots < 1 {
		slots = pairs
	}
	hold := decimal.NewFromInt(int64(min(slots, pairs)))
	capital := c.capital()
	budget := capital.Mul(hold).Div(decimal.NewFromInt(int64(slots))).Truncate(8) // slots without a pair keep their share
	if c.Stake == "unlimited" {
		b.Flags = append(b.Flags, "--reinvest")
		if c.Capital == nil {
			b.note("An unlimited stake_amount spends the account's balance, but --budget is taken from the dry run's wallet.",
				"Set it to the amount that you want to trade.")
		}
	} else {
		stake := amount(c.Stake)
		if c.Capital != nil && stake.IsPositive() {
			hold = decimal.Min(hold, capital.Div(stake).Truncate(0))
		}
		budget = stake.Mul(hold)
		if capital.GreaterThan(budget) { // the wallet makes up for losses
			b.Backtest = append(b.Backtest, "--wallet", capital.String())
		}
	}
	if !budget.IsPositive() || exchange.CheckAmount("budget", budget) != nil {
		b.note("stake_amount is missing or invalid, or exceeds the capital.", "Choose --budget yourself.")
		return false
	}
	if capital.IsPositive() && budget.GreaterThan(capital) {
		b.note(fmt.Sprintf("The stakes add up to %s, but with its dry_run_wallet, the bot has only %s.", budget, capital),
			"Unless you have that much, lower --budget and --hold in proportion.")
	}
	if c.Stake != "unlimited" && c.Capital == nil && c.Tradable < defaultTradable {
		b.note("tradable_balance_ratio is not carried over.", "The basket can spend its whole budget, whatever that leaves in the account.")
	}
	b.Flags = append(b.Flags, "--budget", budget.String(), "--hold", hold.String())
	return true
}

// capital returns the amount that the bot may spend in a dry run.
func (c *bot) capital() decimal.Decimal {
	if c.Capital != nil {
		return amount(*c.Capital)
	}
	wallet := c.Wallet
	if byAsset, ok := wallet.(map[string]any); ok {
		wallet = byAsset[c.Currency]
	}
	return amount(wallet).Mul(amount(c.Tradable))
}

// amount returns a positive JSON number with up to eight decimal places, and zero for any other value.
func amount(value any) decimal.Decimal {
	f, _ := value.(float64)
	return decimal.NewFromFloat(max(f, 0)).Round(8)
}
