"""Buys below the lower Bollinger band when the RSI is low, and sells above the middle one or at a stop"""

timeframe = param("minutes", 15, low = 1, high = 1440)
period = param("period", 20, low = 5, high = 100)
width = param("width", 2.0, low = 0.5, high = 4.0)
oversold = param("oversold", 35, low = 5, high = 60)
risk = param("risk", 2.0, low = 0.5, high = 10.0)

upper, middle, lower = ta.bbands(close, period, width, width)

entry = close < lower and ta.rsi(close) < oversold
exit = close > middle
stop = close - risk * ta.atr(high, low, close)
