"""Buys above the Ichimoku cloud while the conversion line is above the base line, and sells below the base line"""

timeframe = "15m"
short = param("conversion", 9, low = 5, high = 20, help = "period of the conversion line")
long = param("base", 26, low = 21, high = 60, help = "period of the base line, and the candles by which the cloud is shifted")

conversion, base, span_a, span_b = ta.ichimoku(high, low, short, long, 2 * long, long)
confirmed = close > close.shift(long)  # what the lagging span shows in a chart
entry = close > max(span_a, span_b) and conversion > base and confirmed
exit = close < base
