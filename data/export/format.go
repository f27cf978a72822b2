package export

import (
	"fmt"
	"io"
)

// Format is a file format.
type Format string

// The supported formats.
const (
	CSV     Format = "csv"
	Parquet Format = "parquet"
	// Koinly and CoinTracking are CSV with the columns of these tax programs; see TaxFills.
	Koinly       Format = "koinly"
	CoinTracking Format = "cointracking"
)

// IsTax reports whether f is the format of a tax program.
func (f Format) IsTax() bool { return f == Koinly || f == CoinTracking }

// ParseFormat returns the format with the given name.
func ParseFormat(name string) (Format, error) {
	switch f := Format(name); f {
	case CSV, Parquet, Koinly, CoinTracking:
		return f, nil
	}
	return "", fmt.Errorf("format %q: want %s or %s, or for fills %s or %s", name, CSV, Parquet, Koinly, CoinTracking)
}

func (f Format) encoder(w io.Writer, t Table) (encoder, error) {
	switch f {
	case CSV, Koinly, CoinTracking:
		return newCSV(w, t)
	case Parquet:
		return newParquet(w, t), nil
	}
	_, err := ParseFormat(string(f))
	return nil, err
}
