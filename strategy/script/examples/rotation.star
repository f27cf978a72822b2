"""Holds a symbol only while it has risen more than the others"""

timeframe = "1h"
period = param("period", 24, low = 2, high = 500, help = "candles over which the rise is measured")
warmup = period + 1

symbols = ["BTCUSDT", "ETHUSDT", "SOLUSDT", "XRPUSDT"]  # trade each of them with this strategy
rises = {symbol: ta.roc(candles(timeframe, warmup, symbol = symbol).close, period) for symbol in symbols}
own = ta.roc(close, period)

def decide(m):  # in place of entry and exit, since only m knows the symbol
    if own[-1] < max([0] + [rise[-1] for symbol, rise in rises.items() if symbol != m.symbol]):
        return sell()
    if not m.held:
        return buy(spend = m.budget)
