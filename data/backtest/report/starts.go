package report

import (
	"fmt"
	"strconv"

	"hedgehog/data/backtest"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
)

const earlierNote = "included in the profit and in buy and hold, but in no drawdown"

// ownCoins returns the figures of the user's coins with which the results have begun.
func ownCoins(results []backtest.Result, quote string) (figures []Figure) {
	var earlier decimal.Decimal
	for i := range results {
		if r := &results[i]; r.Own != nil {
			note := fmt.Sprintf("of %s at the start, at a cost of %s each; the price was %s", r.Symbol, r.Own.Price, r.Own.MarketPrice)
			figures = append(figures, Figure{"own coins", r.Own.Quantity.String(), "", note})
			earlier = earlier.Add(r.EarlierProfit)
		}
	}
	if !earlier.IsZero() {
		figures = append(figures, Figure{"earlier profit", in(quote, earlier), "", "of the own coins before the start; " + earlierNote})
	}
	return figures
}

// signalled returns the figures of a basket's signals. s may be nil.
func signalled(s *backtest.Signalled) []Figure {
	if s == nil {
		return nil
	}
	figures := []Figure{{"signals", strconv.Itoa(s.Signals), "", usedSignals(s)}}
	if s.Minutes > 1 {
		figures = append(figures, Figure{"signal delay", fmt.Sprint("up to ", s.Minutes, " min"), "", lateNote})
	}
	for _, u := range s.Unused {
		figures = append(figures, Figure{"unused signals", strconv.Itoa(u.Signals), "", u.Reason})
	}
	return figures
}

func usedSignals(s *backtest.Signalled) string {
	return fmt.Sprintf("%d began a deal, %d ended one", s.Deals, s.Exits)
}

const lateNote = "a signal acts at the next candle's open"

// Starts returns sentences about the own coins and the signals of a backtest, for a report without its figures.
func Starts(p *backtest.Portfolio) (sentences []string) {
	for i := range p.Results {
		if r := &p.Results[i]; r.Own != nil {
			const text = "%s begins with own coins: %s at a cost of %s each."
			sentences = append(sentences, fmt.Sprintf(text, r.Symbol, r.Own.Quantity, r.Own.Price))
		}
	}
	if !p.EarlierProfit.IsZero() {
		sentences = append(sentences, fmt.Sprintf("Their profit of %s before the start is %s.", in(p.Asset, p.EarlierProfit), earlierNote))
	}
	if s := p.Signalled; s != nil {
		sentences = append(sentences, fmt.Sprintf("Of %s, %s.", human.Count(s.Signals, "signal"), usedSignals(s)))
		if s.Minutes > 1 {
			sentences = append(sentences, fmt.Sprintf("They are up to %d minutes late, since %s.", s.Minutes, lateNote))
		}
		for _, u := range s.Unused {
			sentences = append(sentences, fmt.Sprintf("%d unused: %s.", u.Signals, u.Reason))
		}
	}
	return sentences
}
