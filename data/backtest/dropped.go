package backtest

import "hedgehog/exchange/human"

func (r *run) noteDropped() { r.dropped++ }

// droppedWarning returns the warning about the purchases that the script has noted in its memory and lost after a sale, or "".
func (r *run) droppedWarning() string {
	if r.dropped == 0 {
		return ""
	}
	return "the script lost " + human.Count(r.dropped, "purchase") + " in the candle of a sale, where it cannot buy at the market, " +
		"since it changed its memory and did not ask again at the next candle: " +
		"let its purchases depend on 'm.held' or 'm.lots' instead of 'm.memory'"
}
