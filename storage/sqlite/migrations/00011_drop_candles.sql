-- All candles have been moved to candle_blocks.

-- +goose Up

DROP TABLE candles;
