package command

import (
	"fmt"
	"io"

	"hedgehog/exchange/human"
	"hedgehog/node/api"
)

// WriteGridRisks writes what each grid on a perpetual holds first, earns per level, and loses at its stop.
func WriteGridRisks(w io.Writer, risks []api.GridRisk) {
	for i := range risks {
		r := &risks[i]
		_, _ = fmt.Fprintln(w)
		Sentence(w, "%s in %s, %s, from the present price of %s:", r.Book, r.Symbol, r.Label(), r.Price)
		Sentence(w, "%s", describeFirstEntry(r))
		Sentence(w, "A level earns %s %s per round trip, after the taker's fee.", describeLevelProfit(r), r.Quote)
		closed := fmt.Sprintf("all %d lots", r.Full.Lots)
		if r.Held.Sign() > 0 { // it need not consist of whole lots
			closed = fmt.Sprint(r.Full.Quantity, " ", r.Base)
		}
		Sentence(w, "The stop at %s closes %s, and loses about %s %s.", r.Stop, closed, human.Money(r.Loss), r.Quote)
		if r.Liquidation.IsZero() {
			Sentence(w, "No price liquidates the position.")
		} else {
			Sentence(w, "A gap to the liquidation price, %s, takes the whole margin of %s %s.", r.Liquidation, human.Money(r.Full.Margin), r.Quote)
		}
	}
	if len(risks) > 0 {
		Sentence(w, "Entries need a running node. The stop order and the next level's exit do not.")
	}
}

func describeFirstEntry(r *api.GridRisk) string {
	if r.Held.Sign() > 0 {
		return fmt.Sprintf("It holds %s %s now, and a lot is %s %[2]s.", r.Held, r.Base, r.Lot)
	}
	verb, waitsFor := "buys", "below "+r.Lines[len(r.Lines)-2].String()
	if r.Short {
		verb, waitsFor = "sells short", "above "+r.Lines[1].String()
	}
	if r.First.Lots == 0 {
		return fmt.Sprintf("A start %s nothing at once, and the first lot of %s %s %s.", verb, r.Lot, r.Base, waitsFor)
	}
	return fmt.Sprintf("A start %s %s %s at once, %s of %s, with a margin of %s %s.",
		verb, r.First.Quantity, r.Base, human.Count(r.First.Lots, "lot"), r.Lot, human.Money(r.First.Margin), r.Quote)
}

func describeLevelProfit(r *api.GridRisk) string {
	least, most := human.Money(r.LeastProfit), human.Money(r.MostProfit)
	if least == most {
		return least
	}
	return least + " to " + most
}

// GridRisksOf returns the risks of grids in the answer to a change of symbols.
func GridRisksOf(changed []api.Settings) (risks []api.GridRisk) {
	for i := range changed {
		risks = append(risks, changed[i].GridRisks...)
	}
	return risks
}
