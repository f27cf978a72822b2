import talib.abstract as ta
from freqtrade.strategy import IStrategy


class Draft(IStrategy):
    ticker_interval = "5m"
    stoploss = -0.05
    protections = [{"method": "StoplossGuard", "stop_duration_candles": 4}]

    def populate_buy_trend(self, df, metadata):
        df.loc[(ta.RSI(df) < 30) & (ta.CDLTAKURI(df) > 0), "buy"] = 1
        return df

    def populate_sell_trend(self, df, metadata):
        df.loc[df.close.shift(-1) < df.close, "sell"] = 1
        return df
