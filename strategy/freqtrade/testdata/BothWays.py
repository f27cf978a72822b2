from freqtrade.strategy import IStrategy


class BothWays(IStrategy):
    timeframe = "1h"
    can_short = True
    minimal_roi = {0: 0.2, 600: -0.02}
    ignore_roi_if_entry_signal = True
    exit_profit_only = True
    stoploss = -0.1
    trailing_stop = True
    trailing_stop_positive = 0.02
    trailing_stop_positive_offset = 0.06

    def leverage(self, max_leverage, **kwargs):
        return min(2, max_leverage)

    def populate_entry_trend(self, df, metadata):
        df["enter_long"] = (df.close > df.high.rolling(24).max().shift()).astype(int)
        df["enter_short"] = (df.close < df.low.rolling(24).min().shift()).astype(int)
        return df

    def populate_exit_trend(self, df, metadata):
        df["middle"] = df.close.ewm(span=12).mean()
        df["exit_long"], df["exit_short"] = df.close < df.middle, df.close > df.middle
        return df
