from datetime import timedelta
from functools import reduce

import talib.abstract as ta
from freqtrade.strategy import *
from technical import qtpylib


class Pullback(IStrategy):
    timeframe = "15m"
    minimal_roi = {"120": 0.02, "0": 0.06, "2880": -1}
    stoploss = -0.08
    use_custom_stoploss = True

    buy_params = {"buy_rsi": 28, "buy_period": 55}
    buy_rsi = IntParameter(10, 40, default=30)
    buy_period = IntParameter(10, 50, default=20)
    use_trend = BooleanParameter(default=True, space="buy")
    lock = DecimalParameter(0, 0.02, default=0.01234, space="sell")

    @informative("4h", "BTC/{stake}")
    def market(self, dataframe, metadata):
        dataframe["trend"] = ta.SMA(dataframe, 30)
        return dataframe

    def populate_indicators(self, dataframe, metadata):
        dataframe["rsi"] = ta.RSI(dataframe)
        dataframe["unused"] = ta.CDLDOJI(dataframe)
        dataframe["floor"] = qtpylib.bollinger_bands(dataframe["close"], window=20)["lower"]
        for n in self.buy_period.range:
            dataframe[f"ema_{n}"] = ta.EMA(dataframe, timeperiod=n)
        return dataframe

    def populate_entry_trend(self, dataframe, metadata):
        conditions = [dataframe["rsi"] < self.buy_rsi.value]
        if self.use_trend.value:
            conditions.append(dataframe["btc_usdt_trend_4h"] > dataframe["btc_usdt_trend_4h"].shift(16))
        dataframe.loc[reduce(lambda a, b: a & b, conditions), ["enter_long", "enter_tag"]] = (1, "dip")
        dataframe.loc[qtpylib.crossed_above(dataframe["close"], dataframe["floor"]), ["enter_long", "enter_tag"]] = (1, "bounce")
        return dataframe

    def populate_exit_trend(self, dataframe, metadata):
        dataframe.loc[dataframe["close"] > dataframe[f"ema_{self.buy_period.value}"] * 1.03, "exit_long"] = 1
        return dataframe

    def custom_exit(self, pair, trade, current_time, current_profit, **kwargs):
        dataframe, _ = self.dp.get_analyzed_dataframe(pair, self.timeframe)
        match trade.enter_tag:
            case "bounce" if current_time - timedelta(hours=6) > trade.open_date_utc:
                return "stale"
        if current_profit > 0 and dataframe.iloc[-2]["rsi"] > 75:
            return "hot"

    def custom_stoploss(self, current_profit, **kwargs):
        if current_profit > 0.03:
            return stoploss_from_open(self.lock.value, current_profit)
