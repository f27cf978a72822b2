-- Candles in blocks. After this migration, storage/convert/candles_v02.go moves the rows of the table candles here.

-- +goose Up

-- OHLC candles, aggregated from trades or imported. Each row is a block of up to 2,048 candles in
-- order of time. Candles can be missing within a block, but blocks do not overlap. The key has the
-- first time, so that adding a candle to a block does not change the index.
CREATE TABLE candle_blocks (
    symbol     TEXT    NOT NULL CHECK (symbol <> ''),
    minutes    INTEGER NOT NULL CHECK (minutes > 0),              -- length of the candles
    first_time INTEGER NOT NULL CHECK (first_time >= 0),          -- start of the first candle
    last_time  INTEGER NOT NULL CHECK (last_time >= first_time),  -- start of the last candle
    count      INTEGER NOT NULL CHECK (count BETWEEN 1 AND 2048), -- number of candles
    data       BLOB    NOT NULL,                                  -- the candles: storage/market/candleblock.go
    PRIMARY KEY (symbol, minutes, first_time)
) STRICT;
