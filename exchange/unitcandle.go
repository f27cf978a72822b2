package exchange

import "hedgehog/exchange/decimal"

// UnitCandle is a Candle in Units, without its symbol and length. Years of candles are stored and
// read in this form, because decimals take many times as long.
type UnitCandle struct {
	StartTime                      Micros
	Open, High, Low, Close, Volume Units // 0 if the amount does not fit
	Trades                         int64
	Exact                          *Candle // nil if all amounts fit
}

// InUnits returns c as a UnitCandle.
func (c *Candle) InUnits() UnitCandle {
	u := UnitCandle{StartTime: c.StartTime, Trades: c.Trades}
	units := u.Amounts()
	for i, amount := range c.Amounts() {
		if n, fits := UnitsOf(*amount); fits {
			*units[i] = n
		} else {
			u.Exact = new(*c)
		}
	}
	return u
}

// Plain reports whether all amounts are plain.
func (u *UnitCandle) Plain() bool { return (u.Open | u.High | u.Low | u.Close | u.Volume).Plain() }

// Candle returns u as a Candle, with exact amounts.
func (u *UnitCandle) Candle(symbol string, minutes int) Candle {
	if u.Exact != nil {
		return *u.Exact
	}
	return Candle{
		Symbol: symbol, Minutes: minutes, StartTime: u.StartTime, Trades: u.Trades,
		Open: u.Open.Decimal(), High: u.High.Decimal(), Low: u.Low.Decimal(), Close: u.Close.Decimal(), Volume: u.Volume.Decimal(),
	}
}

// Amounts returns the open, high, low, close and volume.
func (c *Candle) Amounts() [5]*decimal.Decimal {
	return [...]*decimal.Decimal{&c.Open, &c.High, &c.Low, &c.Close, &c.Volume}
}

// Amounts returns the open, high, low, close and volume.
func (u *UnitCandle) Amounts() [5]*Units {
	return [...]*Units{&u.Open, &u.High, &u.Low, &u.Close, &u.Volume}
}
