"""Trades like bands.star, but sells above the middle band only at a profit, and has a take-profit table"""

timeframe = param("minutes", 15, low = 1, high = 1440)
period = param("period", 20, low = 5, high = 100)
width = param("width", 2.0, low = 0.5, high = 4.0)
oversold = param("oversold", 35, low = 5, high = 60)
risk = param("risk", 2.0, low = 0.5, high = 10.0)

upper, middle, lower = ta.bbands(close, period, width, width)

entry = close < lower and ta.rsi(close) < oversold
exit = close > middle and position.profit > 0
stop = close - risk * ta.atr(high, low, close)
exits(take_profit = {"0m": 0.02, "90m": 0.01, "6h": 0.005})
