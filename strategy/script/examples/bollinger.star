"""Buys at the lower Bollinger band, and sells at the middle one"""

timeframe = "15m"
period = param("period", 20, low = 5, high = 100, help = "candles of the average in the middle")
width = param("width", 2.0, low = 0.5, high = 4.0, help = "distance of the bands from the middle, in standard deviations")
least = param("least", 0.004, low = 0.0, high = 0.1, help = "least distance from the lower band to the middle, as a fraction of the price")
warmup = period

def decide(m):
    upper, middle, lower = ta.bbands(m.close, timeperiod = period, nbdevup = width, nbdevdn = width)
    if m.held:
        return sell(price = middle[-1])
    # Both orders are limit orders, which wait. Each candle moves them to its own bands. Without
    # enough room between the bands, the fees of buying and selling would take the profit.
    if middle[-1] > lower[-1] * (1 + least):
        return buy(spend = m.budget, price = lower[-1])
