package api

import (
	"context"
	"net/http"
	"net/url"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// SearchRequest requests a search for the best settings of a backtest: POST /searches.
type SearchRequest struct {
	BacktestRequest
	// The settings to vary, as in "hedgehog optimize --param": NAME=LOW:HIGH:STEPS, NAME=VALUE,VALUE or NAME.
	Vary []string `json:"vary" minItems:"1"`
	// The largest number of combinations to try. If there are more, the search prefers those near good ones.
	Trials int `json:"trials,omitempty" default:"200" minimum:"1" maximum:"5000"`
	// What trials are ranked by, as in "hedgehog optimize --objective": a figure such as sharpe, or an expression.
	Objective string `json:"objective,omitempty" default:"profit"`
	// The first part of the period that is in sample, between 0 and 1. By default 0.7.
	Split decimal.Decimal `json:"split,omitzero" value:"fraction"`
}

// Search is a search of a node: GET /searches.
type Search struct {
	ID        string          `json:"id"`
	Symbol    string          `json:"symbol"`
	CreatedUS exchange.Micros `json:"created_us"`
	State     BacktestState   `json:"state" enum:"running,done,failed"`
	Trials    int             `json:"trials"`           // number of all trials; 0 while the history is read
	Done      int             `json:"done"`             // number of finished trials
	Error     string          `json:"error,omitempty"`  // why the search failed
	Result    *SearchResult   `json:"result,omitempty"` // missing until the search is done, and in lists
}

// SearchResult is the result of a search.
type SearchResult struct {
	// What makes the figures of the best trial meaningless, in or out of sample. Missing if there is nothing.
	Flaws []backtest.Flaw `json:"flaws,omitempty"`

	// How the profit of the best trial out of sample compares with that of the request's settings.
	Comparison string `json:"comparison" enum:"better,worse,same,unknown"`
	Verdict    string `json:"verdict"` // the comparison and the chance of luck, in one sentence

	Varied      []VariedSetting `json:"varied"`
	InSample    SearchSample    `json:"in_sample"`     // by which trials are ranked
	OutOfSample SearchSample    `json:"out_of_sample"` // which has no influence on the search
	// The best in sample first, and those with flaws in sample last. Combinations that the strategy does not allow are
	// missing.
	Trials []SearchTrial `json:"trials"`
	// The probability that the best trial would do as well in sample if none had any merit, 0 to 1. Missing if it has
	// not traded.
	Luck     *float64 `json:"luck,omitempty"`
	LuckText string   `json:"luck_text,omitempty"` // the same in words
	Warnings []string `json:"warnings"`            // reasons to distrust the best settings
	// History of the cluster that the node lacks and could not fetch.
	Gaps []Gap `json:"gaps,omitempty"`
}

// VariedSetting is a setting that a search has varied.
type VariedSetting struct {
	Name   string   `json:"name"`
	Values []string `json:"values"` // formatted like the settings of a Book
}

// SearchSample is one of the two parts of a search's period.
type SearchSample struct {
	FromUS            exchange.Micros `json:"from_us"`
	ToUS              exchange.Micros `json:"to_us"` // exclusive
	BuyAndHoldPercent decimal.Decimal `json:"buy_and_hold_percent"`
}

// SearchTrial is the result of one combination of settings.
type SearchTrial struct {
	Values      map[string]string `json:"values"`         // of the varied settings, by name
	Base        bool              `json:"base,omitempty"` // these are the settings of the request
	Score       *decimal.Decimal  `json:"score"`          // value of the objective in sample, null if it has none
	InSample    TrialFigures      `json:"in_sample"`
	OutOfSample TrialFigures      `json:"out_of_sample"`
}

// TrialFigures are the figures of a trial in one part of the period, as in a BacktestSummary.
type TrialFigures struct {
	Flaws              []backtest.Flaw `json:"flaws,omitempty"`
	ProfitPercent      decimal.Decimal `json:"profit_percent"`
	MaxDrawdownPercent decimal.Decimal `json:"max_drawdown_percent"`
	Cycles             int             `json:"cycles"`
	// As a fraction, as in the result of a backtest.
	BreakEvenSlippage *decimal.Decimal `json:"break_even_slippage,omitempty"`
}

// StartSearch starts a search on the history that the node has stored.
func (c *Client) StartSearch(ctx context.Context, r SearchRequest) (Search, error) {
	return post[Search](ctx, c, "/searches", r)
}

// Searches returns the node's latest searches without their results, newest first.
func (c *Client) Searches(ctx context.Context) ([]Search, error) {
	return get[[]Search](ctx, c, "/searches", nil)
}

// Search returns a search with its result.
func (c *Client) Search(ctx context.Context, id string) (Search, error) {
	return get[Search](ctx, c, "/searches/"+url.PathEscape(id), nil)
}

// DeleteSearch deletes a search, and cancels it if it runs.
func (c *Client) DeleteSearch(ctx context.Context, id string) error {
	return c.call(ctx, http.MethodDelete, "/searches/"+url.PathEscape(id), nil, nil, nil)
}
