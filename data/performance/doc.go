// Package performance computes the figures by which trading is judged: the maximum drawdown, the annual ratios, and the
// profit of buying and holding. It takes only equities and prices, so the same formulas serve backtests and live results, of one
// symbol or of many.
package performance
