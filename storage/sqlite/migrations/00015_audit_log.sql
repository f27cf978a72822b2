-- The audit log. It is replicated, and empty before cluster version 9.

-- +goose Up

CREATE TABLE audit_log (
    number     INTEGER NOT NULL PRIMARY KEY,
    request    TEXT    NOT NULL,                          -- identifies the user's request
    kind       TEXT    NOT NULL,
    written    INTEGER NOT NULL,                          -- bytes of all entries of this kind so far, including deleted ones
    entry_time INTEGER NOT NULL,
    entry      TEXT    NOT NULL CHECK (json_valid(entry)) -- an auditlog.Entry
) STRICT;

CREATE INDEX audit_log_by_request ON audit_log (request);
CREATE INDEX audit_log_by_kind ON audit_log (kind, written);
CREATE INDEX audit_log_by_time ON audit_log (entry_time);

-- The funding rates of perpetuals. Like other market data, they are not replicated.
CREATE TABLE funding_rates (
    symbol       TEXT    NOT NULL CHECK (symbol <> ''),
    funding_time INTEGER NOT NULL,
    rate         TEXT    NOT NULL, -- a fraction; long positions pay a positive one
    PRIMARY KEY (symbol, funding_time)
) STRICT, WITHOUT ROWID;
