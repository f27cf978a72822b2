package trading

import (
	"slices"
	"sync"

	"hedgehog/node/api"
)

// scriptLog has the latest lines that the scripts of a symbol have printed on this node.
type scriptLog struct {
	mu    sync.Mutex
	lines []api.LogLine
}

// maxLog is the number of lines that a scriptLog keeps.
const maxLog = 50

func (l *scriptLog) add(line api.LogLine) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines[max(len(l.lines)-maxLog+1, 0):], line)
}

// latest returns the lines, oldest first.
func (l *scriptLog) latest() []api.LogLine {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.lines)
}

// logOf returns the function that logs what the script of a book prints.
func (bs *Books) logOf(symbol, book string) func(text string) {
	v := bs.view(symbol)
	return func(text string) {
		v.log.add(api.LogLine{TimeUS: bs.node.ExchangeTime(), Book: book, Text: text})
		bs.node.Log.Info("strategy printed", "symbol", symbol, "book", book, "text", text)
	}
}
