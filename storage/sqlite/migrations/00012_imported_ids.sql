-- A node deletes old trades that it has collected, and keeps imported ones. So the rows of imported_dumps now have the
-- ids of a file's trades. A row with ids is written while the file is stored, and its name is not that of a file.

-- +goose Up

ALTER TABLE imported_dumps ADD COLUMN first_id INTEGER NOT NULL DEFAULT 0;
ALTER TABLE imported_dumps ADD COLUMN end_id INTEGER NOT NULL DEFAULT 0; -- after the last id; 0: the row has no ids

CREATE INDEX imported_dumps_by_series ON imported_dumps (symbol, kind, first_id, end_id);

-- The ids of earlier imports are not known, so all stored trades of their symbols stay.
INSERT INTO imported_dumps (sha256, name, symbol, kind, minutes, first_time, end_id)
SELECT zeroblob(32), 'earlier imports: ' || symbol || ' ' || kind, symbol, kind, 0, min(first_time),
    coalesce((SELECT max(last_id) + 1 FROM trades WHERE symbol = d.symbol AND kind = d.kind), 0)
FROM imported_dumps AS d WHERE kind <> 'candles' GROUP BY symbol, kind;
