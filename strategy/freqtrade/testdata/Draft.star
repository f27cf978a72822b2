"Draft, converted from freqtrade."

# TODO (line 8): The protection StoplossGuard is not translated. Use max_losses in exits(…), which counts
#   all losing positions of one symbol.
# TODO (line 11): The converter cannot translate TA-Lib's CDLTAKURI. Write this part manually.
# TODO (line 15): A shift by -1 reads later candles. It looks ahead, so its backtests cannot be repeated live.
#   Use only the present and earlier candles. If a second shift undoes it, shift the other operands instead.
# Note: The strategy sets no minimal_roi, so the script has no take-profit.
fail("this draft lacks parts of the strategy: resolve each TODO, and then remove this line")  # REMOVE THIS LINE

timeframe = "5m"
warmup = 15  # candles for the first decision

undefined = close / 0

missing_line_11 = undefined > 0  # TODO: replace it; until then, no rule that depends on it holds
enter_long = ta.rsi(close, 14) < 30 and missing_line_11
missing_line_15 = undefined > 0  # TODO: replace it; until then, no rule that depends on it holds

entry = enter_long and not missing_line_15
exit = missing_line_15 and not enter_long
exits(stop_loss = 0.05)
