package api

import (
	"maps"
	"slices"
	"strings"

	"hedgehog/exchange/decimal"
)

// AddFees returns the sum of commissions by asset, or nil if there are none. It changes neither argument.
func AddFees(a, b map[string]decimal.Decimal) map[string]decimal.Decimal {
	if len(a)+len(b) == 0 {
		return nil
	}
	sum := make(map[string]decimal.Decimal)
	maps.Copy(sum, a)
	for asset, paid := range b {
		sum[asset] = sum[asset].Add(paid)
	}
	return sum
}

// FormatFees formats commissions by asset: "0.05 BNB and 2 OKB". It returns "" if there are none.
func FormatFees(fees map[string]decimal.Decimal) string {
	var texts []string
	for _, asset := range slices.Sorted(maps.Keys(fees)) {
		if !fees[asset].IsZero() {
			texts = append(texts, fees[asset].String()+" "+asset)
		}
	}
	return strings.Join(texts, " and ")
}

// LessFees returns what follows a profit that does not include these commissions: " before fees of 0.05 BNB", or "".
func LessFees(fees map[string]decimal.Decimal) string {
	if text := FormatFees(fees); text != "" {
		return " before fees of " + text
	}
	return ""
}
