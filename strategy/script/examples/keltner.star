"""Follows breakouts from the Keltner channel in both directions; short positions need a perpetual such as BTCUSDT.P"""

timeframe = "15m"
period = param("period", 20, low = 10, high = 60, help = "period of the channel's average")
width = param("width", 2.0, low = 1.0, high = 4.0, help = "distance from the average to each band, in average true ranges")

upper, middle, lower = ta.keltner(high, low, close, period, width)
entry, exit, trail = close > upper, close < middle, lower
sell_short(entry = close < lower, exit = close > middle, trail = upper)  # this trail only falls
