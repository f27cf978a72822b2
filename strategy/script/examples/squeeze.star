"""Buys when the Bollinger bands leave the Keltner channel with rising prices: the squeeze of John Carter"""

timeframe = "15m"
period = param("period", 20, low = 10, high = 60, help = "period of the bands and of the channel")
reward = param("reward", 2.0, low = 1.0, high = 5.0, help = "distance of the target, in distances of the stop")

upper, _, lower = ta.bbands(close, period)
top, _, bottom = ta.keltner(high, low, close, period, 1.5, period)
squeezed = upper < top and lower > bottom
momentum, distance = ta.mom(close, 12), 2 * ta.atr(high, low, close)

entry = squeezed.shift(1) and not squeezed and momentum > 0
exit = momentum < 0
stop = close - distance
target = close + reward * distance
