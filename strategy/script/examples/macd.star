"""Buys when the MACD crosses above its signal line, and sells when it is below"""

timeframe = "15m"
fast = param("fast", 12, low = 2, high = 20, help = "period of the fast average")
slow = param("slow", 26, low = 21, high = 100, help = "period of the slow average")
below_zero = param("below_zero", True, help = "whether only crossings below the zero line count")

macd, signal, histogram = ta.macd(close, fast, slow, 9)
entry = crossed_above(macd, signal) and (not below_zero or macd < 0)
exit = macd < signal
