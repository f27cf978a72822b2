package trader

import (
	"errors"
	"hash/fnv"
	"strconv"
	"strings"

	"hedgehog/exchange"
)

// OrderID identifies an order of a book. Its text is the client order id at the exchange, and the
// key of the order in the replicated log. It is used for one order, ever.
type OrderID struct {
	// Prefix identifies the cluster, its generation and the book; see Prefix.
	Prefix  string
	Number  int64 // of the position
	Lot     int
	Side    exchange.Side // see strategy.Order.Intent
	Leg     int
	Attempt int
}

const (
	separator    = "-"
	clusterChars = 5
	base         = 36
)

// firstUserAttempt is the lowest attempt in a position with strategy.Position.UserExits. A recovery has only the exchange's orders, and
// can tell by this that their prices belong to the position, and not to a newer setting.
const firstUserAttempt = 10_000

// Prefix returns the OrderID.Prefix of a book. Clusters that share an account have different
// prefixes, and so has a cluster that was recovered from an old state, which could otherwise use
// ids again. The exchange requires that ids are unique among the open orders of the account, so
// the prefix depends on the symbol too.
func Prefix(cluster string, generation int64, symbol, book string) string {
	hash := fnv.New32a()
	_, _ = hash.Write([]byte(symbol + "/" + book)) // it never fails
	return ClusterPrefix(cluster) + strconv.FormatInt(generation, base) + separator + strconv.FormatUint(uint64(hash.Sum32()), base)
}

// ClusterPrefix returns the beginning of all order ids of a cluster.
func ClusterPrefix(cluster string) string {
	return cluster[:min(len(cluster), clusterChars)] + separator
}

// HasPrefix reports whether a client order id is one of the cluster with a ClusterPrefix.
func HasPrefix(clientID, clusterPrefix string) bool {
	id, err := ParseOrderID(clientID)
	return err == nil && strings.HasPrefix(id.Prefix, clusterPrefix)
}

// String returns the client order id, for example "k3f9a-1-x7b2qz-2s-0-b0-1". It has at most 36
// characters for up to two billion positions.
func (id OrderID) String() string {
	side := separator + "s"
	if id.Side == exchange.Buy {
		side = separator + "b"
	}
	b := append(make([]byte, 0, 36), id.Prefix...)
	b = appendNumber(append(b, separator...), id.Number)
	b = appendNumber(append(b, separator...), int64(id.Lot))
	b = appendNumber(append(b, side...), int64(id.Leg))
	return string(appendNumber(append(b, separator...), int64(id.Attempt)))
}

// appendNumber is strconv.AppendInt with a shortcut for small numbers.
func appendNumber(b []byte, n int64) []byte {
	const digits = "0123456789abcdefghijklmnopqrstuvwxyz"
	switch {
	case n < 0 || n >= base*base:
		return strconv.AppendInt(b, n, base)
	case n >= base:
		b = append(b, digits[n/base])
	}
	return append(b, digits[n%base])
}

// ErrForeignID is returned for a client order id that no trader has chosen.
var ErrForeignID = errors.New("not an order id of a trader")

// ParseOrderID parses the result of OrderID.String.
func ParseOrderID(text string) (OrderID, error) {
	fields := strings.Split(text, separator)
	if len(fields) != 7 || len(fields[5]) < 2 {
		return OrderID{}, ErrForeignID
	}
	id := OrderID{Prefix: strings.Join(fields[:3], separator), Side: exchange.Sell}
	if fields[5][0] == 'b' { // other letters than b and s fail the comparison below
		id.Side = exchange.Buy
	}
	var numbers [4]int64
	for i, field := range []string{fields[3], fields[4], fields[5][1:], fields[6]} {
		n, err := strconv.ParseInt(field, base, 32)
		if err != nil || n < 0 {
			return OrderID{}, ErrForeignID
		}
		numbers[i] = n
	}
	id.Number, id.Lot, id.Leg, id.Attempt = numbers[0], int(numbers[1]), int(numbers[2]), int(numbers[3])
	if id.String() != text {
		return OrderID{}, ErrForeignID
	}
	return id, nil
}

// Generation returns the generation of the cluster in which the order was sent.
func (id OrderID) Generation() int64 { return generationOf(id.Prefix) }

// SameBook reports whether two prefixes differ in the generation at most.
func SameBook(a, b string) bool {
	x, y := strings.Split(a, separator), strings.Split(b, separator)
	return x[0] == y[0] && x[2] == y[2]
}

// generationOf returns the generation in a prefix.
func generationOf(prefix string) int64 {
	n, _ := strconv.ParseInt(strings.Split(prefix, separator)[1], base, 64) // Prefix has written it
	return n
}
