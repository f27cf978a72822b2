"Pullback, converted from freqtrade."

# Note: Without a configuration, the stake currency counts as USDT. Check the symbols in candles(…).
# Note (line 12): freqtrade's backtest raises a stop with a candle's high before it tests the low. Hedgehog's
#   does not, so results differ.
# Note (line 18): These parameters keep their present values: use_trend. To change one, convert the strategy
#   again.
# Note (line 28): Where prices are equal, TA-Lib follows its rounding errors, so candlestick patterns can
#   differ with a coarse tick size.
# Note (line 46): custom_exit is evaluated when a candle closes, as in freqtrade's backtest. Live, freqtrade
#   calls it every few seconds.
# Note (line 54): custom_stoploss is evaluated at each close and at each new high within a candle (each new
#   low for a short position).

timeframe = "15m"
warmup = 55  # candles for the first decision

buy_rsi = param("buy_rsi", 28, low = 10, high = 40)
buy_period = param("buy_period", 55, low = 10, high = 55)
lock = param("lock", 0.012, low = 0.0, high = 0.02)

fee = 0.001  # of each order; freqtrade counts profits after fees

def with_fees(profit):
    "The price change that leaves a profit after fees."
    return (1 + profit) * (1 + fee) / (1 - fee) - 1

def per_candle(x):
    "Repeats x for each of the script's own candles, as in a merged dataframe."
    return x + 0 * close

candles_btc_4h = candles("4h", symbol = "BTCUSDT")
trend_btc_4h = ta.sma(candles_btc_4h.close, 30)
rsi = ta.rsi(close, 14)
_, _, floor = ta.bbands(close, 20, 2, 2, sample = True)
ema = ta.ema(close, buy_period)
dip = rsi < buy_rsi and trend_btc_4h > per_candle(trend_btc_4h).shift(16)
bounce = crossed_above(close, floor)
exit_long = close > ema * 1.03
enter_long = dip or bounce
current_profit = close * (1 - fee) / (position.entry * (1 + fee)) - 1
minutes_held = position.age * 15
latest_profit = position.price * (1 - fee) / (position.entry * (1 + fee)) - 1
custom_stoploss = where(latest_profit > 0.03, max((latest_profit - lock) / (1 + latest_profit), 0), 0)

entry = {"bounce": bounce and not exit_long, "dip": dip and not exit_long}

exit = {
    "exit_signal": exit_long and not enter_long,
    "stale": position.entered("bounce") and minutes_held > 360,
    "hot": current_profit > 0 and rsi.shift(1) > 75,
}

trail = where(abs(custom_stoploss) > 0, position.price * (1 - abs(custom_stoploss)), 0)
exits(stop_loss = 0.08, max_age = "2880m", take_profit = {"0m": with_fees(0.06), "120m": with_fees(0.02)})
