package table

import (
	"fmt"
	"math/big"
	"strconv"
	"time"

	"hedgehog/exchange/decimal"
)

// maxColumns is the maximum number of columns of a feather file, and of keys that are taken from a JSON object.
const maxColumns = 1000

// timeCell formats a time as RFC 3339, without a zone if the file has none for it.
func timeCell(t time.Time, hasZone bool) string {
	if hasZone {
		return t.UTC().Format(time.RFC3339Nano)
	}
	return t.UTC().Format("2006-01-02T15:04:05.999999999")
}

// floatCell returns the shortest decimal number that is read as f again.
func floatCell(f float64, bits int) string { return strconv.FormatFloat(f, 'f', -1, bits) }

// decimalCell returns n / 10^scale, or nothing for a scale that no real file has.
func decimalCell(n *big.Int, scale int32) string {
	if scale < -76 || scale > 76 {
		return ""
	}
	return decimal.NewFromBigInt(n, -scale).String()
}

// decoding calls a library that decodes the format. The libraries panic on some damaged files.
func decoding(format string, decode func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%v", p)
		}
		if err != nil {
			err = fmt.Errorf("not a readable %s file: %w", format, err)
		}
	}()
	return decode()
}
