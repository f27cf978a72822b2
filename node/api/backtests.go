package api

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"hedgehog/data/backtest"
	"hedgehog/data/backtest/chart"
	"hedgehog/data/backtest/compare"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/script/output"
)

// BacktestState is the state of a backtest.
type BacktestState string

// The states of a backtest.
const (
	BacktestWaiting BacktestState = "waiting"
	BacktestRunning BacktestState = "running"
	BacktestDone    BacktestState = "done"
	BacktestFailed  BacktestState = "failed"
)

// BacktestRequest requests a backtest on stored trades or candles, which the node first fetches from the others: POST /backtests and POST /previews.
type BacktestRequest struct {
	Symbol string `json:"symbol" value:"symbol"`
	// Symbols that share the budget as a basket, with symbol among them. The result and the chart are those of symbol, and
	// the chart's basket has the figures of all. A search uses only those.
	Symbols []string `json:"symbols,omitempty" value:"symbol"`
	// Number of these symbols that may have a position or a buy order; by default all.
	Hold int `json:"hold,omitempty"`
	// Only trades with from_us <= trade time < to_us are used. 0 means no limit.
	FromUS exchange.Micros `json:"from_us,omitempty"`
	ToUS   exchange.Micros `json:"to_us,omitempty"`
	// Name of a book of the symbol whose settings are used.
	Book string `json:"book,omitempty"`
	// The fields of a Book that differ from those of the named book, or from the defaults of their strategy if there
	// is no such book.
	Settings json.RawMessage `json:"settings,omitempty" value:"book"`
	// Coins of the user with which manual, dca or grid begins, at the first price. The budget includes their cost. Not with symbols or
	// compare_live. In a search, they have no price.
	Own *strategy.Coins `json:"own,omitempty"`
	// Continue after missing trades. Otherwise the backtest fails.
	AllowHoles bool `json:"allow_holes,omitempty"`
	// A script to test without storing it. It takes the place of the strategy of the settings, which is "draft" without a
	// book.
	Source string `json:"source,omitempty"`
	// Estimate the trades from the shortest stored candles. This is less exact.
	Candles bool `json:"candles,omitempty"`
	// Fraction by which market orders and triggered stops fill worse than the latest trade, up to 0.1. With compare_live
	// and play money, the default is that of the node.
	Slippage decimal.Decimal `json:"slippage,omitzero" value:"fraction"`
	// Repeat the live trading of the book, from its first position in the period on. The chart then has the live trades,
	// too.
	CompareLive bool `json:"compare_live,omitempty"`
	// A name by which people know the backtest, up to 100 characters.
	Name string `json:"name,omitempty"`
}

// Backtest is a backtest of a node: GET /backtests.
type Backtest struct {
	ID          string            `json:"id"`
	Name        string            `json:"name,omitempty"` // from the request
	Symbol      string            `json:"symbol"`
	Symbols     []string          `json:"symbols,omitempty"` // that share the budget, from the request
	Hold        int               `json:"hold,omitempty"`    // number of their slots
	FromUS      exchange.Micros   `json:"from_us"`           // from the request; 0 means no limit
	ToUS        exchange.Micros   `json:"to_us"`             // from the request; 0 means no limit
	Settings    strategy.Settings `json:"settings"`
	AllowHoles  bool              `json:"allow_holes"`
	Candles     bool              `json:"candles,omitempty"`      // whether the trades are estimated from candles
	CompareLive bool              `json:"compare_live,omitempty"` // whether it repeats live trading
	Slippage    decimal.Decimal   `json:"slippage,omitzero"`      // missing if it is 0
	CreatedUS   exchange.Micros   `json:"created_us"`
	EndedUS     exchange.Micros   `json:"ended_us,omitempty"` // missing until the backtest is done or has failed
	State       BacktestState     `json:"state"`
	Progress    float64           `json:"progress"`          // fraction of the trades that has been processed, 0 to 1
	Error       string            `json:"error,omitempty"`   // why the backtest failed
	Summary     *BacktestSummary  `json:"summary,omitempty"` // missing until the backtest is done
	// The key figures of all symbols together; summary has those of symbol. Missing without symbols, and in backtests of release 0.10.
	BasketSummary *BacktestSummary `json:"basket_summary,omitempty"`
	// History of the cluster that the node lacks and could not fetch.
	Gaps []Gap `json:"gaps,omitempty"`
}

// BacktestSummary has the key figures of a backtest. Amounts are in the quote asset. Percentages are relative to the
// budget, that of the drawdown to the preceding peak of the account's value.
type BacktestSummary struct {
	// What makes the figures meaningless, as in the result.
	Flaws []backtest.Flaw `json:"flaws,omitempty"`
	// The names of the values of the parameters that are choices, as in the result.
	Chosen strategy.Chosen `json:"chosen,omitempty"`

	Trades  int64 `json:"trades"`
	Missing int64 `json:"missing_trades"`
	Orders  int   `json:"orders"`
	Cycles  int   `json:"cycles"` // positions that bought and sold
	Won     int   `json:"won"`    // cycles with a profit
	// Final value of the account minus the budget. Open positions are valued at the last price.
	Profit             decimal.Decimal `json:"profit"`
	ProfitPercent      decimal.Decimal `json:"profit_percent"`
	Realized           decimal.Decimal `json:"realized"` // profit of the completed cycles
	Fees               decimal.Decimal `json:"fees"`
	Funding            decimal.Decimal `json:"funding,omitzero"` // received, or paid if negative; missing if it is 0
	MaxDrawdown        decimal.Decimal `json:"max_drawdown"`
	MaxDrawdownPercent decimal.Decimal `json:"max_drawdown_percent"`
	// Profit of spending the whole budget at the first price and holding until the end.
	BuyAndHoldPercent decimal.Decimal `json:"buy_and_hold_percent"`
	// Average profit of a cycle, null without cycles.
	Expectancy *decimal.Decimal `json:"expectancy"`
	// Annual Sharpe ratio of the daily returns, null if the backtest is shorter than 30 days.
	Sharpe *decimal.Decimal `json:"sharpe"`
	// Missing in results of releases that did not compute it.
	Coverage backtest.Coverage `json:"coverage,omitzero"`
}

// BacktestResult is a backtest with its full result: GET /backtests/ID.
type BacktestResult struct {
	Backtest
	// Missing until the backtest is done. It lists the latest 500 closed positions.
	Result *backtest.Result `json:"result,omitempty"`
	// The script as it was tested. Missing for built-in strategies.
	Source string `json:"source,omitempty"`
}

// BacktestChart is a backtest with all that a page draws of it: POST /previews and GET /backtests/ID/chart.
type BacktestChart struct {
	// The figures. The closed positions are in trades.
	Result backtest.Result `json:"result"`
	chart.Chart
	// The error of the first decision that has failed. The backtest goes on after it, as live trading does. Also a
	// warning if the stored candles are longer than those of the strategy.
	Findings []output.Finding `json:"findings"`
	Printed  output.Log       `json:"printed"` // what a script has printed, up to 200 lines
	Notes    []string         `json:"notes"`   // where settings, rules and trades are from
	// History of the cluster that the node lacks and could not fetch.
	Gaps []Gap `json:"gaps,omitempty"`
	// Only with compare_live.
	Live *LiveTrading `json:"live,omitempty"`
	// Only with symbols.
	Basket *BasketResult `json:"basket,omitempty"`
}

// BasketResult has the figures of all symbols that share a budget in a backtest.
type BasketResult struct {
	// What makes the figures meaningless.
	Flaws []backtest.Flaw `json:"flaws,omitempty"`
	backtest.Performance
	Budget decimal.Decimal `json:"budget"`
	// The value of the whole basket. Charts that release 0.10 has saved lack it, and have only the figures profit, profit_share,
	// max_drawdown_share and cycles.
	Equity *chart.Equity `json:"equity,omitempty"`
	// The profit of each symbol.
	Profits map[string]decimal.Decimal `json:"profits"`
	// Number of positions that are open at the end. Missing if it is 0, and in results before release 0.14.
	OpenPositions int `json:"open_positions,omitempty"`
}

// LiveTrading is what a book has traded, beside the backtest of the same time.
type LiveTrading struct {
	Trades     []chart.Trade  `json:"trades"` // the latest 5,000 positions that have bought something, oldest first
	Comparison compare.Result `json:"comparison"`
	// Live profit in the period of the comparison, with what is held at its last price. That of the backtest is in the
	// result. This and the next two fields are missing in the backtests of releases that did not compute them.
	Profit *decimal.Decimal `json:"profit,omitempty"`
	// Number of live decisions that were not compared, because the stored trades end before them or just after them.
	LaterOrders *int `json:"later_orders,omitempty"`
	// Number of the same decisions whose orders were filled at another price or with another quantity.
	OtherFills *int `json:"other_fills,omitempty"`
}

// Preview runs a backtest without keeping it.
func (c *Client) Preview(ctx context.Context, r BacktestRequest) (BacktestChart, error) {
	return post[BacktestChart](ctx, c, "/previews", r)
}

// BacktestChart returns the chart of a finished backtest.
func (c *Client) BacktestChart(ctx context.Context, id string) (BacktestChart, error) {
	return get[BacktestChart](ctx, c, "/backtests/"+url.PathEscape(id)+"/chart", nil)
}

// StartBacktest queues a backtest on the trades that the node has stored.
func (c *Client) StartBacktest(ctx context.Context, r BacktestRequest) (Backtest, error) {
	return post[Backtest](ctx, c, "/backtests", r)
}

// Backtests returns the node's backtests, newest first.
func (c *Client) Backtests(ctx context.Context) ([]Backtest, error) {
	return get[[]Backtest](ctx, c, "/backtests", nil)
}

// Backtest returns a backtest with its full result.
func (c *Client) Backtest(ctx context.Context, id string) (BacktestResult, error) {
	return get[BacktestResult](ctx, c, "/backtests/"+url.PathEscape(id), nil)
}

// BacktestReport returns the report of a finished backtest, an HTML page.
func (c *Client) BacktestReport(ctx context.Context, id string) ([]byte, error) {
	response, err := c.send(ctx, http.MethodGet, "/backtests/"+url.PathEscape(id)+"/report", nil, nil)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	page, err := io.ReadAll(io.LimitReader(response.Body, maxResponse))
	if err != nil {
		return nil, fmt.Errorf("report of backtest %s: %w", id, err)
	}
	return page, nil
}

// DeleteBacktest deletes a backtest, and cancels it if it has not ended.
func (c *Client) DeleteBacktest(ctx context.Context, id string) error {
	return c.call(ctx, http.MethodDelete, "/backtests/"+url.PathEscape(id), nil, nil, nil)
}
