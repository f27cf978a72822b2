-- Blocks of trades and candles can begin with exponents: storage/market/exponent.go. Existing blocks stay as they are. The
-- version only keeps earlier programs from misreading new ones.

-- +goose Up
SELECT 1;
