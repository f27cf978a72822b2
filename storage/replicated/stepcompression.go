package replicated

import (
	"bytes"
	"compress/flate"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"sync"

	"hedgehog/strategy"
)

// A step has all orders of each position that has changed. A grid on a perpetual has up to a hundred, and takes eight steps for a round
// trip. They are much alike, so compression leaves about an eighth. Only the log has that form: the state has the positions as they are.

// manyOrders is the number of a position's orders from which compression is worth its time.
const manyOrders = 10

// deflaters has values of type *flate.Writer, which are large.
var deflaters = sync.Pool{New: func() any {
	w, _ := flate.NewWriter(nil, flate.BestSpeed) // only an invalid level fails
	return w
}}

// HasManyOrders reports whether the step should be Compressed.
func (c *StepChange) HasManyOrders() bool {
	return slices.ContainsFunc(c.Positions, func(p *strategy.Position) bool { return len(p.Orders) >= manyOrders })
}

// deflate replaces the positions of a command's Compressed steps. Together, they may be no larger than those of any other command.
func deflate(steps []*StepChange) error {
	size := 0
	for _, c := range steps {
		if !c.Compressed {
			continue
		}
		text, err := json.Marshal(c.Positions)
		if err != nil {
			return err
		}
		size += len(text)
		if size > maxCommand {
			return invalid("size of positions", size, fmt.Sprint("at most ", maxCommand, " bytes"))
		}
		c.Deflated, err = compress(text)
		if err != nil {
			return err
		}
		c.Positions = nil
	}
	return nil
}

func compress(text []byte) ([]byte, error) {
	var data bytes.Buffer
	w := deflaters.Get().(*flate.Writer)
	defer deflaters.Put(w)
	w.Reset(&data)
	if _, err := w.Write(text); err != nil {
		return nil, err
	}
	err := w.Close()
	return data.Bytes(), err
}

// inflate undoes deflate, with the same limit.
func inflate(steps []*StepChange) error {
	room := int64(maxCommand)
	for _, c := range steps {
		if c == nil || len(c.Deflated) == 0 || len(c.Positions) > 0 { // validation refuses a step with both
			continue
		}
		text, err := io.ReadAll(io.LimitReader(flate.NewReader(bytes.NewReader(c.Deflated)), room+1))
		if err != nil {
			return err
		}
		room -= int64(len(text))
		if room < 0 {
			return fmt.Errorf("more than %d bytes", maxCommand)
		}
		if err := decodeStrictly(text, &c.Positions); err != nil {
			return err
		}
		c.Compressed, c.Deflated = true, nil
	}
	return nil
}
