package service

import (
	"slices"
	"strings"
)

// maxWords is the maximum number of words in a search.
const maxWords = 10

// Words are the normalized words of a text search. A row must contain all of them.
type Words []string

var separators = strings.NewReplacer("-", "", "_", "", "/", "")

// normalize lets "btc/usdt" find BTCUSDT, and "stop-loss" stop_loss.
func normalize(text string) string { return separators.Replace(strings.ToLower(text)) }

// ParseSearch splits the text of a search into its words.
func ParseSearch(text string) (Words, error) {
	w := strings.Fields(normalize(text))
	if len(w) > maxWords {
		return nil, Invalid("search with %d words: want at most %d", len(w), maxWords)
	}
	return w, nil
}

// Finds reports whether the texts of a row contain all words.
func (w Words) Finds(texts ...string) bool {
	text := normalize(strings.Join(texts, " "))
	return !slices.ContainsFunc(w, func(word string) bool { return !strings.Contains(text, word) })
}
