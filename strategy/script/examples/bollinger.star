"""Buys at the lower Bollinger band, and sells at the middle one"""

timeframe = "15m"
period = param("period", 20, low = 5, high = 100, help = "candles of the average in the middle")
width = param("width", 2.0, low = 0.5, high = 4.0, help = "distance of the bands from the middle, in standard deviations")
least = param("least", 0.004, low = 0.0, high = 0.1, help = "least distance from the lower band to the middle, as a fraction of the price")
warmup = period

upper, middle, lower = ta.bbands(close, period, width, width)
entry = middle > lower * (1 + least)  # with less room, the fees would take the profit
exit = True
# With prices, both are limit orders, which wait. Each candle moves them to its own bands.
entry_price = lower
exit_price = middle
