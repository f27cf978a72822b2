package command

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"

	"github.com/urfave/cli/v2"

	"hedgehog/exchange/human"
	"hedgehog/node/api"
)

// OwnRequestFlag returns the flag with the request id of --own.
func OwnRequestFlag() cli.Flag {
	return &cli.StringFlag{Name: "request-id", Usage: "with --own: change nothing if a start with `ID` was carried out before", DefaultText: "a new one"}
}

// OwnRequestID returns the request id of a start with --own, and "" for another start.
func OwnRequestID(c *cli.Context) (string, error) {
	switch {
	case c.IsSet("own"):
		return cmp.Or(c.String("request-id"), rand.Text()), nil
	case c.IsSet("request-id"):
		return "", UsageErrorf(c, "--request-id needs --own: any other start can be repeated without it")
	default:
		return "", nil
	}
}

// WithRequestID adds how to repeat a request to an error that leaves its outcome open. err may be nil, and id empty. once ends the
// sentence "the same command".
func WithRequestID(c *cli.Context, err error, id, once string) error {
	refusal, answered := errors.AsType[*api.StatusError](err)
	isOpen := !answered || refusal.Status == http.StatusServiceUnavailable
	if err == nil || id == "" || c.Context.Err() != nil || !isOpen {
		return err
	}
	return fmt.Errorf("%w; with --request-id %s, the same command %s", err, id, once)
}

// WithOwnRequestID is WithRequestID for a start with --own.
func WithOwnRequestID(c *cli.Context, err error, id string) error {
	if c.Bool("dry-run") {
		return err
	}
	return WithRequestID(c, err, id, "takes no coins twice")
}

// WriteAdopted writes which of the user's own coins a start has taken. a may be nil.
func WriteAdopted(w io.Writer, a *api.Adopted) {
	if a == nil {
		return
	}
	if a.Duplicate {
		_, _ = fmt.Fprintln(w, "duplicate request, nothing changed")
	}
	for _, symbol := range slices.Sorted(maps.Keys(a.Coins)) {
		own := a.Coins[symbol]
		_, _ = fmt.Fprintf(w, "%s begins with %s of your own coins, and can sell them: cost %s at %s each, value %s\n",
			symbol, own.Quantity, human.Money(own.Cost()), own.Price, human.Money(own.Quantity.Mul(own.MarketPrice)))
	}
}
