"""Holds a symbol only while it has risen more than the others"""

timeframe = "1h"
period = param("period", 24, low = 2, high = 500, help = "candles over which the rise is measured")
warmup = period + 1

# The candles of every symbol that takes part. Trade each of them with this strategy.
symbols = ["BTCUSDT", "ETHUSDT", "SOLUSDT", "XRPUSDT"]
others = {symbol: candles(timeframe, warmup, symbol = symbol) for symbol in symbols}

def rise(c):
    return c.close[-1] / c.close[-period - 1]

def decide(m):
    best = max([rise(c) for symbol, c in others.items() if symbol != m.symbol])
    if rise(m) < 1 or rise(m) < best:
        return sell()
    if not m.held:
        return buy(spend = m.budget)
