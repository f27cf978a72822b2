package replicated

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// A step can change more positions than a command holds, as after a restore or a long outage. It must still take effect as a whole,
// since its totals belong to its positions. So the positions precede it in parts, which are only stored until the step arrives.

const (
	stepPartDocument = "step part:"
	partSize         = 256 << 10 // in bytes; its command is a third larger
	maxParts         = 9999
	// envelopeSize is more than a command adds to its step, in bytes.
	envelopeSize = 1 << 10
)

// StepPart is a piece of the encoded positions of a book's next step. It fails with ErrConflict if the symbol is not assigned to Node
// in Epoch.
type StepPart struct {
	Node     string `json:"node"`
	Symbol   string `json:"symbol"`
	Book     string `json:"book"`
	Epoch    int64  `json:"epoch"`
	Revision int64  `json:"revision"` // of the step
	Number   int    `json:"number"`   // from 1; the first deletes the parts of a step that has never arrived
	Data     []byte `json:"data"`
}

// Split returns the parts to commit in their order, and then the step to commit. There are no parts if the step fits into a command
// of limit bytes. It does not modify c.
func (c *StepChange) Split(limit int) (parts []*StepPart, last *StepChange, err error) {
	stored := c.stored()
	whole, err := json.Marshal(stored)
	fits := len(whole)+envelopeSize <= limit && len(c.Positions) <= maxPositions
	if err != nil || fits {
		return nil, c, err
	}
	positions, err := json.Marshal(stored.Positions)
	if err != nil {
		return nil, nil, err
	}
	for data := range slices.Chunk(positions, partSize) {
		part := StepPart{Node: c.Node, Symbol: c.Symbol, Book: c.Book, Epoch: c.Epoch, Revision: c.Revision, Number: len(parts) + 1, Data: data}
		parts = append(parts, &part)
	}
	stored.Positions, stored.Parts = nil, len(parts)
	return parts, stored, nil
}

func (p *StepPart) validate() error {
	if p.Number < 1 || p.Number > maxParts {
		return invalid("number", p.Number, fmt.Sprint("1 to ", maxParts))
	}
	if len(p.Data) == 0 || len(p.Data) > partSize {
		return invalid("size", len(p.Data), fmt.Sprint("1 to ", partSize, " bytes"))
	}
	return cmp.Or(validNode("node", p.Node, false), validSymbol(p.Symbol), validBook(p.Book, strategy.Off),
		validNumber("epoch", p.Epoch, 1), validNumber("revision", p.Revision, 1))
}

func (p *StepPart) scope() Scope { return Scope{} }

func (p *StepPart) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	if err := checkOwner(ctx, tx, p.Symbol, p.Node, p.Epoch); err != nil {
		return Result{}, err
	}
	stored, err := scanBookState(tx.Row(ctx, selectBookState, p.Symbol, p.Book))
	if err != nil && !sqlite.IsNoRows(err) {
		return Result{}, err
	}
	if p.Revision != stored.Revision+1 { // a late part of a former trader must not replace those of the present one
		return Result{}, fmt.Errorf("%w: book %s of %s is at revision %d: read it again", ErrConflict, p.Book, p.Symbol, stored.Revision)
	}
	if p.Number == 1 {
		if err := deleteParts(ctx, tx, p.Symbol, p.Book); err != nil {
			return Result{}, err
		}
	}
	return Result{Applied: 1}, putDocument(ctx, tx, partName(p.Symbol, p.Book, p.Number), p)
}

func partName(symbol, book string, number int) string {
	return fmt.Sprintf("%s%s/%s/%04d", stepPartDocument, symbol, book, number)
}

func deleteParts(ctx context.Context, tx sqlite.Tx, symbol, book string) error {
	_, err := tx.Exec(ctx, "DELETE FROM documents WHERE name BETWEEN ? AND ?", partName(symbol, book, 1), partName(symbol, book, maxParts))
	return err
}

// joinParts returns the step with the positions from its parts, and deletes these.
func (c *StepChange) joinParts(ctx context.Context, tx sqlite.Tx) (*StepChange, error) {
	var data []byte
	for number := 1; number <= c.Parts; number++ {
		p, _, err := document[StepPart](ctx, tx, partName(c.Symbol, c.Book, number))
		if err != nil {
			return nil, err
		}
		if p.Epoch != c.Epoch || p.Revision != c.Revision {
			return nil, fmt.Errorf("%w: part %d of the step is missing", ErrConflict, number)
		}
		data = append(data, p.Data...)
	}
	whole := *c
	whole.Parts = 0
	if err := decodeStrictly(data, &whole.Positions); err != nil {
		return nil, fmt.Errorf("%w: the parts of the step: %w", ErrInvalid, err)
	}
	if err := whole.validatePositions(); err != nil {
		return nil, err
	}
	return &whole, deleteParts(ctx, tx, c.Symbol, c.Book)
}

// orderedPositions returns the numbers of the positions that can have the step's new orders.
func (c *StepChange) orderedPositions() (numbers []int64) {
	for _, p := range c.Positions {
		numbers = append(numbers, p.Number)
	}
	if c.Parts == 0 {
		return numbers
	}
	for _, clientID := range c.Orders { // the parts are gone
		if id, err := trader.ParseOrderID(clientID); err == nil {
			numbers = append(numbers, id.Number)
		}
	}
	return numbers
}
