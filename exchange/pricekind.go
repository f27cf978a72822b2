package exchange

import "fmt"

// PriceKind is a kind of generated prices.
type PriceKind string

const (
	// Lively prices have a realistic past, and live trades that swing about ten times as far, for demonstrations.
	Lively PriceKind = "lively"
	// Realistic prices move like those of a real market, and no rule predicts them.
	Realistic PriceKind = "realistic"
	// Classic prices are those of releases up to 0.4, which return to their average within minutes.
	Classic PriceKind = "classic"
)

// ParsePriceKind returns the kind with a name.
func ParsePriceKind(name string) (PriceKind, error) {
	switch kind := PriceKind(name); kind {
	case Lively, Realistic, Classic:
		return kind, nil
	default:
		return "", fmt.Errorf("%.40q: want lively, realistic or classic", name)
	}
}
