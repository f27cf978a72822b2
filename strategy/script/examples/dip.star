"""Buys when the RSI recovers from a dip, and settles for less profit as the position ages"""

timeframe = "15m"
level = param("level", 30, low = 10, high = 50, help = "RSI that ends a dip")
gain = param("gain", 0.04, low = 0.01, high = 0.2, help = "take-profit in the first two hours, as a fraction of the price")
loss = param("loss", 0.03, low = 0.005, high = 0.2, help = "stop-loss, as a fraction of the price")

entry = crossed_above(ta.rsi(close, 14), level)
exit = False  # only the exits sell
exits(
    take_profit = {"0m": gain, "2h": gain / 2, "8h": 0.003},  # the last step covers the fees
    stop_loss = loss,
    trailing_stop = gain / 8,
    trailing_from = gain * 0.4,
)
