package market_test

import "hedgehog/exchange/decimal"

func amount(s string) decimal.Decimal { return decimal.RequireFromString(s) }
