package monitor

import (
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/app/service"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

var sideWords = map[exchange.Side]string{exchange.Buy: "bought buy", exchange.Sell: "sold sell"}

var exitReasons = append([]strategy.ExitReason{strategy.ExitManual, strategy.ExitHalt, strategy.ExitSignal}, strategy.AutomaticExits...)

// findsFill matches a side only as a whole word: "sol" means the coin.
func findsFill(w service.Words, f api.PositionFill) bool {
	others := slices.DeleteFunc(slices.Clone(w), func(word string) bool { return namesSide(word, f.Side) })
	return others.Finds(f.Symbol, f.Book, string(f.Exit))
}

func namesSide(word string, side exchange.Side) bool {
	return slices.Contains(strings.Fields(sideWords[side]), word)
}

// positionWords selects the positions among whose fills findsFill can succeed.
func positionWords(w service.Words) (selected []replicated.PositionWord) {
	for _, word := range w {
		if !namesSide(word, exchange.Buy) && !namesSide(word, exchange.Sell) {
			inExit := slices.ContainsFunc(exitReasons, func(e strategy.ExitReason) bool { return service.Words{word}.Finds(string(e)) })
			selected = append(selected, replicated.PositionWord{Text: word, InExit: inExit})
		}
	}
	return selected
}
