"""Buys when a fast average of the price is above a slow one, and sells when it is below"""

timeframe = "15m"  # length of a candle, such as 1m, 15m, 1h, 4h or 1d

fast = param("fast", 9, low = 2, high = 50, help = "period of the fast average")
slow = param("slow", 21, low = 5, high = 200, help = "period of the slow average")
warmup = 4 * slow  # number of closed candles before the first decision

# close is a series, with a value for each candle. So is all that is computed from it.
f, s = ta.ema(close, fast), ta.ema(close, slow)

entry = f > s  # buys for the budget when a candle has closed, unless something is held
exit = f < s  # sells everything
