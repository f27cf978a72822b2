"""Buys when a fast average of the price rises above a slow one, and sells when it falls below"""

timeframe = param("minutes", 240, low = 1, high = 1440, help = "length of a candle")
fast = param("fast", 12, low = 2, high = 100, help = "period of the fast average")
slow = param("slow", 26, low = 3, high = 200, help = "period of the slow average")
warmup = 5 * slow

f = ta.ema(close, fast)
s = ta.ema(close, slow) * (1 + 1e-9)  # as in trend: a smaller difference is a rounding error

entry = crossed_above(f, s)
exit = f <= s
