"""Buys when the Supertrend turns up, and trails its line with a stop at the exchange"""

timeframe = "15m"
period = param("period", 10, low = 5, high = 50, help = "period of the average true range")
factor = param("factor", 3.0, low = 1.0, high = 6.0, help = "distance of the line from the price, in average true ranges")

line = ta.supertrend(high, low, close, period, factor)
entry = crossed_above(close, line)
exit = close < line
trail = where(close > line, line, 0)  # when the trend turns, the line jumps above the price
plot(line, "Supertrend")
