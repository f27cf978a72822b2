"""Buys when the price rises above its highest of the last hours, and sells when it falls below its lowest"""

timeframe = "15m"
rise = param("rise", 20, low = 5, high = 200, help = "candles whose highest price the latest one must exceed to buy")
fall = param("fall", 10, low = 2, high = 100, help = "candles whose lowest price the latest one must fall below to sell")
warmup = max(rise, fall) + 1

# shift(1) leaves out the latest candle: it is the one that is compared.
entry = close > ta.max(high, rise).shift(1)
exit = close < ta.min(low, fall).shift(1)
