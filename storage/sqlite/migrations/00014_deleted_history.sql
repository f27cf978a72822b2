-- What a node has deleted of its history, so that it does not copy that from other nodes again.

-- +goose Up

CREATE TABLE deleted_history (
    symbol        TEXT    NOT NULL,
    kind          TEXT    NOT NULL,           -- trades, aggTrades or candles
    minutes       INTEGER NOT NULL,           -- length of the candles; 0 for trades
    pruned_before INTEGER NOT NULL DEFAULT 0, -- id of a trade, or start time of a candle
    id_restarts   INTEGER NOT NULL DEFAULT 0, -- how often the exchange had restarted its ids before the stored trades
    PRIMARY KEY (symbol, kind, minutes)
) STRICT, WITHOUT ROWID;
