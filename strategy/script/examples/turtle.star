"""Buys a new high of 20 candles with a fixed risk, and sells at a low of 10: one unit of the Turtles' first system"""

timeframe = "15m"
rise = param("rise", 20, low = 10, high = 100, help = "candles of the channel whose top buys")
fall = param("fall", 10, low = 5, high = 50, help = "candles of the channel whose bottom sells")
risk = param("risk", 0.02, low = 0.002, high = 0.05, help = "share of the budget that is lost at the stop")

top, _, _ = ta.donchian(high, low, rise)
_, _, bottom = ta.donchian(high, low, fall)
distance = 2 * ta.atr(high, low, close, 20)

entry = close > top.shift(1)
exit = close < bottom.shift(1)
stop = close - distance
size = risk * close / distance
