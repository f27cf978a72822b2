"""Buys when a fast average of the price is above a slow one, and sells when it is below"""

timeframe = "15m"  # length of a candle: 1m, 3m, 5m, 15m, 30m, 1h, 2h, 3h, 4h, 6h, 8h, 12h, 1d or 1w

fast = param("fast", 9, low = 2, high = 50, help = "period of the fast average")
slow = param("slow", 21, low = 5, high = 200, help = "period of the slow average")
warmup = 4 * slow  # number of closed candles before the first decision

# close is a series, with a value for each candle. So is all that is computed from it.
f, s = ta.ema(close, fast), ta.ema(close, slow)

entry = f > s  # buys for the budget when a candle has closed, unless something is held
exit = f < s  # sells everything
