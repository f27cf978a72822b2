"""Buys when the price returns above the day's VWAP with more volume than usual, and sells below it or at midnight"""

timeframe = "15m"
surge = param("surge", 1.0, low = 0.5, high = 3.0, help = "least volume of the candle, in multiples of its average")

vwap = ta.vwap(high, low, close, volume)
entry = crossed_above(close, vwap) and volume >= surge * ta.sma(volume, 20)
exit = close < vwap or hour == 0  # the average begins anew at midnight (UTC), and says little in its first hour
plot(vwap, "VWAP")
