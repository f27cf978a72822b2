"""Buys below the lower Bollinger band when the RSI is low, and sells above the middle one or at a fixed stop"""

timeframe = param("minutes", 5, low = 1, high = 60)

upper, middle, lower = ta.bbands(close, 20)

entry = close < lower and ta.rsi(close) < 30
exit = close > middle

exits(stop_loss = 0.03)
