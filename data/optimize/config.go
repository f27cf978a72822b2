package optimize

import (
	"errors"
	"fmt"
	"runtime"

	"hedgehog/data/backtest"
	"hedgehog/exchange/decimal"
)

// Method determines which combinations of settings are tried.
type Method string

// The supported methods.
const (
	// Grid tries all combinations.
	Grid Method = "grid"
	// Random tries a uniform random sample of the combinations.
	Random Method = "random"
	// TPE starts with a random sample and then prefers regions with many good trials (tree-structured
	// Parzen estimator).
	TPE Method = "tpe"
)

// Config configures a Study. Start from DefaultConfig.
type Config struct {
	// Backtest configures the backtests of the trials. Its Settings are the base settings: each trial
	// changes the values of the Parameters, and one trial per window uses them unchanged for
	// comparison. Order, Fill and Progress are ignored.
	Backtest backtest.Config
	// Hold, if it is not 0, is the number of slots that the markets share. The budget is then that of all together.
	Hold int
	// Signals, unless nil, begin and end the deals in these slots.
	Signals *backtest.Signals
	// Wallet, if it is not 0, is the initial balance that all markets spend. Profits and drawdowns are then shares of it.
	Wallet decimal.Decimal
	// Distance is the risk limit on the distance of buy orders, or 0. Trials ignore it, but the report warns if it affects the best.
	Distance decimal.Decimal
	// Parameters are the settings to vary, with the values to try.
	Parameters []Parameter
	Method     Method
	// Trials is the number of combinations that Random and TPE try in each window. If there are fewer
	// combinations, they try all of them.
	Trials int
	// Seed is the seed of the random numbers for Random and TPE.
	Seed      uint64
	Objective Objective
	// Windows is the number of walk-forward windows.
	Windows int
	// Split is the in-sample part of each window as a fraction of its time, between 0 and 1.
	Split decimal.Decimal
	// Jobs is the maximum number of concurrent trials.
	Jobs int
	// Memory is about how many bytes the indicators that trials share may use.
	Memory int64
}

// DefaultConfig returns a configuration for a grid search in one window, with one job per CPU
// core. Parameters must be set.
func DefaultConfig(b backtest.Config) Config {
	return Config{
		Backtest: b, Method: Grid, Trials: 100, Seed: 1, Objective: Profit,
		Windows: 1, Split: decimal.New(7, -1), Jobs: runtime.GOMAXPROCS(0), Memory: 1 << 30,
	}
}

const (
	// maxTrials is the maximum number of trials in a study.
	maxTrials = 1_000_000
	// maxWindows is the maximum number of windows in a study.
	maxWindows = 1000
	// maxJobs is the maximum number of concurrent trials.
	maxJobs = 1024
)

// Validate returns an error that names the invalid fields.
func (c Config) Validate() error {
	if err := c.Backtest.Validate(); err != nil {
		return err
	}
	errs := []error{space(c.Parameters).validate(c.Backtest.Definition, c.Backtest.Settings), c.Objective.Validate()}
	switch c.Method {
	case Grid:
	case Random, TPE:
		if c.Trials < 1 {
			errs = append(errs, fmt.Errorf("trials %d: want 1 or more", c.Trials))
		}
	default:
		errs = append(errs, fmt.Errorf("method %q: want grid, random or tpe", string(c.Method)))
	}
	if c.Windows < 1 || c.Windows > maxWindows {
		errs = append(errs, fmt.Errorf("windows %d: want 1 to %d", c.Windows, maxWindows))
	}
	if c.Split.Sign() <= 0 || c.Split.GreaterThanOrEqual(decimal.New(1, 0)) {
		errs = append(errs, fmt.Errorf("split %s: want a share of the time above 0 and below 1, such as 0.7", c.Split))
	}
	if c.Jobs < 1 || c.Jobs > maxJobs {
		errs = append(errs, fmt.Errorf("jobs %d: want 1 to %d", c.Jobs, maxJobs))
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	switch n, ok := c.trialsPerWindow(); {
	case !ok:
		return errors.New("the parameters have too many combinations: want fewer steps")
	case n > maxTrials/c.Windows:
		return fmt.Errorf("parameters and windows ask for more than %d trials: want fewer steps, or random or tpe with fewer trials", maxTrials)
	}
	return nil
}

// trialsPerWindow returns the number of combinations to try in each window. It returns false if the
// search space is too large.
func (c Config) trialsPerWindow() (int, bool) {
	size, ok := space(c.Parameters).size()
	switch {
	case c.Method == Grid:
		return size, ok
	case ok:
		return min(size, c.Trials), true
	default:
		return c.Trials, false
	}
}
