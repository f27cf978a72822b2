"BothWays, converted from freqtrade."

# Note (line 6): Unlike freqtrade's, the script's profits and take-profits leave out funding.
# Note (line 6): The script can reverse a position within one candle, as freqtrade does live, but not in its
#   backtest.
# Note (line 6): with_fees is exact for long positions. For short ones, its distances are about 1.002 times
#   freqtrade's.
# Note (line 7): A negative step of minimal_roi sells only when a candle closes.
# Note (line 9): exit_profit_only is evaluated when a candle closes, as in freqtrade's backtest. Live,
#   freqtrade calls it every few seconds.
# Note (line 10): freqtrade's backtest raises a stop with a candle's high before it tests the low. Hedgehog's
#   does not, so results differ.
# Note (line 15): The distances of exits are divided by the leverage. Trade a perpetual with --leverage 2.

timeframe = "1h"
warmup = 25  # candles for the first decision

fee = 0.0005  # of each order; freqtrade counts profits after fees

def with_fees(profit):
    "The price change that leaves a profit after fees."
    return (1 + profit) * (1 + fee) / (1 - fee) - 1

enter_long = close > ta.max(high, 24).shift(1)
enter_short = close < ta.min(low, 24).shift(1)
middle = ta.ema(close, 12)
exit_long = close < middle
exit_short = close > middle
current_profit = (close * (1 - fee) / (position.entry * (1 + fee)) - 1) * 2
short_current_profit = (1 - close * (1 + fee) / (position.entry * (1 - fee))) * 2
roi_waits = (position.entered("short") and enter_short) or (enter_long and not position.entered("short"))
minutes_held = position.age * 60
roi_due = minutes_held >= 600 and not roi_waits
latest_profit = (position.price * (1 - fee) / (position.entry * (1 + fee)) - 1) * 2
short_latest_profit = (1 - position.price * (1 + fee) / (position.entry * (1 - fee))) * 2

entry = enter_long and not exit_long and not enter_short

exit = {
    "exit_signal": exit_long and not enter_long and current_profit > 0,
    "roi": roi_due and current_profit > -0.02,
}

trail = where(latest_profit <= 0.06, position.price * 0.95, 0)

sell_short(
    entry = {"short": enter_short and not exit_short and not enter_long},
    exit = {
        "exit_signal": exit_short and not enter_short and short_current_profit > 0,
        "roi": roi_due and short_current_profit > -0.02,
    },
    trail = where(short_latest_profit <= 0.06, position.price * 1.05, 0),
)

exits(
    stop_loss = 0.05,
    trailing_stop = 0.01,
    trailing_from = with_fees(0.03),
    take_profit = {"0m": with_fees(0.1)},
    take_profit_unless = roi_waits,
)
