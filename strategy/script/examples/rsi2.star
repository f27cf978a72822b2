"""Buys a sharp dip in an uptrend, and sells at the first recovery: the RSI(2) of Larry Connors"""

timeframe = "15m"
oversold = param("oversold", 10, low = 1, high = 30, help = "RSI of two candles below which it buys")
kind = param("average", "sma", choices = ["sma", "ema", "hma"], help = "kind of the averages")

average = {"sma": ta.sma, "ema": ta.ema, "hma": ta.hma}[kind]
entry = close > average(close, 200) and ta.rsi(close, 2) < oversold
exit = close > average(close, 5)
