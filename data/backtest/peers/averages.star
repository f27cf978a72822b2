"""Buys when a fast average rises above a slow one, and sells when it falls below"""

timeframe = param("minutes", 15, low = 1, high = 1440)
fast = param("fast", 12, low = 2, high = 100)
slow = param("slow", 26, low = 3, high = 200)
warmup = 5 * slow

f = ta.ema(close, fast)
s = ta.ema(close, slow) * (1 + 1e-9)  # a smaller difference is a rounding error

entry = crossed_above(f, s)
exit = f <= s
