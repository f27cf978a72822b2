-- The ids of imported trades, and indexes and sums with which a query reads no more than it returns.

-- +goose Up

-- A node deletes old trades that it has collected, and keeps imported ones. So the rows of imported_dumps now have the
-- ids of a file's trades. A row with ids is written while the file is stored, and its name is not that of a file.
ALTER TABLE imported_dumps ADD COLUMN first_id INTEGER NOT NULL DEFAULT 0;
ALTER TABLE imported_dumps ADD COLUMN end_id INTEGER NOT NULL DEFAULT 0; -- after the last id; 0: the row has no ids

CREATE INDEX imported_dumps_by_series ON imported_dumps (symbol, kind, first_id, end_id);

-- The ids of earlier imports are not known, so all stored trades of their symbols stay.
INSERT INTO imported_dumps (sha256, name, symbol, kind, minutes, first_time, end_id)
SELECT zeroblob(32), 'earlier imports: ' || symbol || ' ' || kind, symbol, kind, 0, min(first_time),
    coalesce((SELECT max(last_id) + 1 FROM trades WHERE symbol = d.symbol AND kind = d.kind), 0)
FROM imported_dumps AS d WHERE kind <> 'candles' GROUP BY symbol, kind;

CREATE INDEX orders_by_symbol ON orders (symbol, order_time, order_id);

-- Read backwards, these have the positions that have ended last first: of all symbols, and of one.
DROP INDEX positions_profit;
CREATE INDEX positions_by_end ON positions (end_time, symbol DESC, book DESC, number, finished, start_time, profit);
CREATE INDEX positions_by_symbol ON positions (symbol, end_time, book DESC, number, finished, start_time, profit);

-- The sums of the settled rows in the table positions. Each node adds them up for itself, so snapshots do not
-- have them. Books without a row get one when the database is opened: storage/replicated/sums.go.
CREATE TABLE position_sums (
    symbol     TEXT    NOT NULL,
    book       TEXT    NOT NULL,
    count      INTEGER NOT NULL,
    finished   INTEGER NOT NULL, -- number of those that had bought something
    won        INTEGER NOT NULL, -- number of the finished ones with a profit
    profit     TEXT    NOT NULL, -- of the finished ones, in the quote asset
    commission TEXT    NOT NULL, -- in the quote asset
    PRIMARY KEY (symbol, book)
) STRICT, WITHOUT ROWID;

-- The number of trades and candles in the tables trades and candle_blocks.
CREATE TABLE history_counts (
    symbol  TEXT    NOT NULL,
    kind    TEXT    NOT NULL, -- trades, aggTrades or candles
    minutes INTEGER NOT NULL, -- length of the candles; 0 for trades
    count   INTEGER NOT NULL,
    PRIMARY KEY (symbol, kind, minutes)
) STRICT, WITHOUT ROWID;

INSERT INTO history_counts SELECT symbol, kind, 0, sum(last_id - first_id + 1) FROM trades GROUP BY symbol, kind;
INSERT INTO history_counts SELECT symbol, 'candles', minutes, sum(count) FROM candle_blocks GROUP BY symbol, minutes;

-- +goose StatementBegin
CREATE TRIGGER trades_inserted AFTER INSERT ON trades BEGIN
    INSERT INTO history_counts VALUES (new.symbol, new.kind, 0, new.last_id - new.first_id + 1) ON CONFLICT DO UPDATE SET count = count + excluded.count;
END;
CREATE TRIGGER trades_updated AFTER UPDATE OF last_id ON trades BEGIN
    UPDATE history_counts SET count = count + new.last_id - old.last_id WHERE symbol = old.symbol AND kind = old.kind AND minutes = 0;
END;
CREATE TRIGGER trades_deleted AFTER DELETE ON trades BEGIN
    UPDATE history_counts SET count = count - (old.last_id - old.first_id + 1) WHERE symbol = old.symbol AND kind = old.kind AND minutes = 0;
END;
CREATE TRIGGER candles_inserted AFTER INSERT ON candle_blocks BEGIN
    INSERT INTO history_counts VALUES (new.symbol, 'candles', new.minutes, new.count) ON CONFLICT DO UPDATE SET count = count + excluded.count;
END;
CREATE TRIGGER candles_updated AFTER UPDATE OF count ON candle_blocks BEGIN
    UPDATE history_counts SET count = count + new.count - old.count WHERE symbol = old.symbol AND kind = 'candles' AND minutes = old.minutes;
END;
CREATE TRIGGER candles_deleted AFTER DELETE ON candle_blocks BEGIN
    UPDATE history_counts SET count = count - old.count WHERE symbol = old.symbol AND kind = 'candles' AND minutes = old.minutes;
END;
-- +goose StatementEnd
