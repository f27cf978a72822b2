package service

import (
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// maxWords is the maximum number of words in a search.
const maxWords = 10

// words are the normalized words of a text search. A row must contain all of them.
type words []string

var separators = strings.NewReplacer("-", "", "_", "", "/", "")

// normalize lets "btc/usdt" find BTCUSDT, and "stop-loss" stop_loss.
func normalize(text string) string { return separators.Replace(strings.ToLower(text)) }

func ParseSearch(text string) (words, error) {
	w := strings.Fields(normalize(text))
	if len(w) > maxWords {
		return nil, Invalid("search with %d words: want at most %d", len(w), maxWords)
	}
	return w, nil
}

func (w words) finds(texts ...string) bool {
	text := normalize(strings.Join(texts, " "))
	return !slices.ContainsFunc(w, func(word string) bool { return !strings.Contains(text, word) })
}

func (w words) FindsEntry(e *api.AuditEntry) bool {
	texts := slices.Concat([]string{e.By, e.Action}, e.Lines, e.Description)
	for _, c := range e.Changes {
		texts = append(texts, c.Symbols...)
	}
	return w.finds(texts...)
}

var sideWords = map[exchange.Side]string{exchange.Buy: "bought buy", exchange.Sell: "sold sell"}

var exitReasons = append([]strategy.ExitReason{strategy.ExitManual, strategy.ExitHalt}, strategy.AutomaticExits...)

// FindsFill matches a side only as a whole word: "sol" means the coin.
func (w words) FindsFill(f api.PositionFill) bool {
	others := slices.DeleteFunc(slices.Clone(w), func(word string) bool { return namesSide(word, f.Side) })
	return others.finds(f.Symbol, f.Book, string(f.Exit))
}

func namesSide(word string, side exchange.Side) bool {
	return slices.Contains(strings.Fields(sideWords[side]), word)
}

// PositionWords selects the positions among whose fills findsFill can succeed.
func (w words) PositionWords() (selected []replicated.PositionWord) {
	for _, word := range w {
		if !namesSide(word, exchange.Buy) && !namesSide(word, exchange.Sell) {
			inExit := slices.ContainsFunc(exitReasons, func(e strategy.ExitReason) bool { return words{word}.finds(string(e)) })
			selected = append(selected, replicated.PositionWord{Text: word, InExit: inExit})
		}
	}
	return selected
}
