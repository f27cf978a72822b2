// Package config reads freqtrade's configuration and a strategy's parameter file. It returns what they override in the
// strategy, and the flags of a basket that trades as the bot does.
//
// These files hold API keys and tokens. The package keeps only the settings that it knows by name, and its errors quote no values.
package config

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"hedgehog/exchange/human"
	"hedgehog/strategy/freqtrade"
)

const (
	maxFile  = 1 << 20 // in bytes
	maxFiles = 50      // with those of add_config_files

	defaultTradable = 0.99 // tradable_balance_ratio
)

// Config is the merged content of some files.
type Config struct {
	Files []string // all that were read
	// ParameterFile is the parameter file among them, if any, and Class is the strategy for which it was written.
	ParameterFile, Class string

	configured bool // there is a file besides the parameter file
	bot        bot
	settings   map[string]any
	params     map[string]map[string]any
}

// bot has the settings that are not attributes of a strategy.
type bot struct {
	Strategy  string   `json:"strategy"`
	Currency  string   `json:"stake_currency"`
	Stake     any      `json:"stake_amount"` // a number, or "unlimited"
	Slots     *int     `json:"max_open_trades"`
	Capital   *float64 `json:"available_capital"`
	Wallet    any      `json:"dry_run_wallet"` // a number, or one for each asset
	Tradable  float64  `json:"tradable_balance_ratio"`
	AmendLast bool     `json:"amend_last_stake_amount"`
	Fee       *float64 `json:"fee"`
	DryRun    bool     `json:"dry_run"`
	Mode      string   `json:"trading_mode"`
	Margin    string   `json:"margin_mode"`
	Exchange  struct {
		Name      string   `json:"name"`
		Whitelist []string `json:"pair_whitelist"`
		Blacklist []string `json:"pair_blacklist"`
	} `json:"exchange"`
	Pairlists []struct {
		Method string  `json:"method"`
		Assets int     `json:"number_assets"`
		Min    float64 `json:"min_value"`
		Max    float64 `json:"max_value"`
	} `json:"pairlists"`
	Timeout *struct{} `json:"unfilledtimeout"`
	Pricing *struct {
		Depth feature `json:"check_depth_of_market"`
	} `json:"entry_pricing"`
	Edge   feature `json:"edge"`
	FreqAI feature `json:"freqai"`
}

type feature struct {
	Enabled bool `json:"enabled"`
}

// attributes are the settings that override a strategy's attributes, or that strategies read from self.config.
var attributes = []string{
	"timeframe", "startup_candle_count", "process_only_new_candles", "minimal_roi", "stoploss", "use_custom_stoploss",
	"trailing_stop", "trailing_stop_positive", "trailing_stop_positive_offset", "trailing_only_offset_is_reached",
	"use_exit_signal", "exit_profit_only", "exit_profit_offset", "ignore_roi_if_entry_signal", "ignore_buying_expired_candle_after",
	"order_types", "order_time_in_force", "position_adjustment_enable", "max_entry_position_adjustment", "protections",
	"max_open_trades", "stake_currency", "stake_amount", "trading_mode", "fee",
}

// formerNames maps the names in freqtrade's earlier releases to the current ones.
var formerNames = map[string]string{
	"ticker_interval": "timeframe", "use_sell_signal": "use_exit_signal", "sell_profit_only": "exit_profit_only",
	"sell_profit_offset": "exit_profit_offset", "ignore_roi_if_buy_signal": "ignore_roi_if_entry_signal", "bid_strategy": "entry_pricing",
}

// Load reads configurations and at most one parameter file, which it recognizes by its content. As in freqtrade, a
// configuration overrides the parameter file, earlier configurations, and those that it includes.
func Load(paths ...string) (*Config, error) {
	c := &Config{bot: bot{Wallet: 1000.0, Tradable: defaultTradable}, settings: map[string]any{}, params: map[string]map[string]any{}}
	merged := map[string]any{}
	for _, path := range paths {
		if err := c.read(path, merged); err != nil {
			return nil, err
		}
	}
	if merged["exchange"] != nil && merged["trading_mode"] == nil {
		merged["trading_mode"] = "spot" // freqtrade's default, to which the pairs belong
	}
	for _, name := range attributes {
		if value, ok := merged[name]; ok {
			c.settings[name] = value
		}
	}
	return c, decode(merged, &c.bot)
}

// read adds a file, and those that it includes, to merged.
func (c *Config) read(path string, merged map[string]any) error {
	if len(c.Files) == maxFiles {
		return fmt.Errorf("%s: more than %d files: look for a loop in add_config_files", path, maxFiles)
	}
	c.Files = append(c.Files, path)
	text, err := human.ReadText(path, maxFile)
	if err != nil {
		return err
	}
	object, err := parse(text)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if object["params"] != nil {
		return c.addParameters(path, object)
	}
	rename(object)
	var includes struct {
		Files []string `json:"add_config_files"`
	}
	for _, into := range []any{&includes, new(bot)} { // after the merge, an error could not name its file
		if err := decode(object, into); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	for _, name := range attributes {
		if err := checkText(object[name]); err != nil {
			return fmt.Errorf("%s: %s: %w", path, name, err)
		}
	}
	for _, name := range includes.Files {
		if !filepath.IsAbs(name) {
			name = filepath.Join(filepath.Dir(path), name)
		}
		if err := c.read(name, merged); err != nil {
			return err
		}
	}
	c.configured = true
	merge(merged, object)
	return nil
}

// rename gives the settings of earlier releases their current names and places.
func rename(object map[string]any) {
	for _, section := range []any{object, object["ask_strategy"], object["experimental"]} {
		values, _ := section.(map[string]any)
		for former, name := range formerNames {
			if value, ok := values[former]; ok && object[name] == nil {
				object[name] = value
			}
		}
	}
}

// addParameters takes the values of a file that freqtrade's hyperopt has written.
func (c *Config) addParameters(path string, object map[string]any) error {
	if c.ParameterFile != "" {
		return fmt.Errorf("%s and %s are both parameter files: give only one", c.ParameterFile, path)
	}
	var file struct {
		Class  string                    `json:"strategy_name"`
		Spaces map[string]map[string]any `json:"params"`
	}
	if err := decode(object, &file); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if file.Class == "" {
		return fmt.Errorf("%s: a parameter file needs a strategy_name", path)
	}
	c.ParameterFile, c.Class = path, file.Class
	for _, space := range slices.Sorted(maps.Keys(file.Spaces)) {
		switch values := file.Spaces[space]; space {
		case "roi":
			c.settings["minimal_roi"] = values
		case "stoploss", "trailing", "max_open_trades":
			maps.Copy(c.settings, values)
		default:
			c.params[space] = values
		}
	}
	return nil
}

// Options returns the overrides for the converter, with a blocking finding for each trading rule that only the bot has.
func (c *Config) Options() freqtrade.Options {
	options := freqtrade.Options{BotClass: c.bot.Strategy, Settings: c.settings, Params: c.params}
	for _, rule := range []struct {
		enabled      bool
		name, advice string
	}{
		{c.bot.Edge.Enabled, "edge", "Choose the symbols, the stop-loss and the budget yourself."},
		{c.bot.FreqAI.Enabled, "freqai", "Run the model elsewhere, and send its signals to a portfolio."},
		{c.bot.Pricing != nil && c.bot.Pricing.Depth.Enabled, "check_depth_of_market", "A script cannot read the order book, so it buys without this check."},
	} {
		if rule.enabled {
			options.Findings = append(options.Findings,
				freqtrade.Finding{Text: "The configuration enables " + rule.name + ".", Advice: rule.advice, Blocks: true})
		}
	}
	return options
}
