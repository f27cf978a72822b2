-- The schema of a node's database.
--
-- Times are INTEGER microseconds since the Unix epoch, UTC; 0 means that the source
-- gives no time.
--
-- Amounts (prices, quantities, money) are TEXT in plain decimal notation, without an
-- exponent or trailing zeros. CHECKs compare them as text: x > '0' rejects zero and
-- negative numbers, x < '1' rejects one and more, and x < ':' rejects text that is not
-- a number, because ':' follows '9' in ASCII. Converting them to numbers in a CHECK
-- would slow writes down by a third.

-- +goose Up

-- ---------------------------------------------------------------------------------
-- Market data and orders. Each node stores what it collects or imports.
-- ---------------------------------------------------------------------------------

-- Trades on the exchange, and imported aggregate trades: the trades that filled one taker
-- order at the same price and time, added up. Each row is a block of up to 8,192 trades
-- with consecutive ids. Blocks do not overlap; a gap between two of them is missing trades.
-- The table has row ids because SQLite would otherwise read whole blocks to compare keys.
CREATE TABLE trades (
    symbol     TEXT    NOT NULL CHECK (symbol <> ''),
    kind       TEXT    NOT NULL CHECK (kind IN ('trades', 'aggTrades')),
    last_id    INTEGER NOT NULL,
    first_id   INTEGER NOT NULL CHECK (first_id >= 0 AND last_id - first_id BETWEEN 0 AND 8191),
    first_time INTEGER NOT NULL, -- time of the first trade
    last_time  INTEGER NOT NULL, -- time of the last trade
    data       BLOB    NOT NULL, -- the trades: storage/market/block.go
    PRIMARY KEY (symbol, kind, last_id)
) STRICT;

-- OHLC candles, aggregated from trades or imported.
CREATE TABLE candles (
    symbol     TEXT    NOT NULL CHECK (symbol <> ''),
    minutes    INTEGER NOT NULL CHECK (minutes > 0), -- length of the candle
    start_time INTEGER NOT NULL,
    open       TEXT    NOT NULL CHECK (open > '0' AND open < ':'),
    high       TEXT    NOT NULL CHECK (high > '0' AND high < ':'),
    low        TEXT    NOT NULL CHECK (low > '0' AND low < ':'),
    close      TEXT    NOT NULL CHECK (close > '0' AND close < ':'),
    volume     TEXT    NOT NULL CHECK (volume > '0' AND volume < ':'), -- in the base asset
    trades     INTEGER NOT NULL CHECK (trades > 0),                    -- number of trades
    PRIMARY KEY (symbol, minutes, start_time)
) STRICT, WITHOUT ROWID;

-- Dump files that were imported completely, so that they are not imported again.
-- Pruning deletes the row of a dump when it deletes some of its data.
CREATE TABLE imported_dumps (
    sha256      BLOB    NOT NULL CHECK (length(sha256) = 32), -- of the file
    name        TEXT    NOT NULL CHECK (name <> ''),          -- of the file, without its directory
    symbol      TEXT    NOT NULL CHECK (symbol <> ''),
    kind        TEXT    NOT NULL CHECK (kind IN ('trades', 'aggTrades', 'candles')),
    minutes     INTEGER NOT NULL CHECK (minutes >= 0),        -- length of the candles; 0 for trades
    first_time  INTEGER NOT NULL,                             -- time of the first row; 0: the file has none
    PRIMARY KEY (sha256, name)
) STRICT, WITHOUT ROWID;

-- The latest known state of each order of the account.
CREATE TABLE orders (
    symbol            TEXT    NOT NULL CHECK (symbol <> ''),
    order_id          INTEGER NOT NULL CHECK (order_id > 0),
    client_order_id   TEXT    NOT NULL,
    order_list_id     INTEGER NOT NULL CHECK (order_list_id >= -1), -- -1: not part of an order list
    side              TEXT    NOT NULL CHECK (side IN ('BUY', 'SELL')),
    type              TEXT    NOT NULL CHECK (type IN ('LIMIT', 'LIMIT_MAKER', 'MARKET', 'STOP_LOSS', 'STOP_LOSS_LIMIT',
                                  'TAKE_PROFIT', 'TAKE_PROFIT_LIMIT')),
    status            TEXT    NOT NULL CHECK (status IN ('NEW', 'PENDING_NEW', 'PARTIALLY_FILLED',
                                  'FILLED', 'CANCELED', 'REJECTED', 'EXPIRED', 'EXPIRED_IN_MATCH')),
    price             TEXT    NOT NULL CHECK (price >= '0' AND price < ':'),                         -- in the quote asset; 0: none
    stop_price        TEXT    NOT NULL CHECK (stop_price >= '0' AND stop_price < ':'),               -- in the quote asset; 0: none
    original_quantity TEXT    NOT NULL CHECK (original_quantity >= '0' AND original_quantity < ':'), -- in the base asset
    executed_quantity TEXT    NOT NULL CHECK (executed_quantity >= '0' AND executed_quantity < ':'), -- in the base asset
    quote_quantity    TEXT    NOT NULL CHECK (quote_quantity >= '0' AND quote_quantity < ':'),       -- executed, in the quote asset
    order_time        INTEGER NOT NULL, -- when the exchange accepted the order
    update_time       INTEGER NOT NULL, -- when the order last changed
    PRIMARY KEY (symbol, order_id)
) STRICT, WITHOUT ROWID;

CREATE INDEX orders_by_client_id ON orders (symbol, client_order_id);
CREATE INDEX orders_by_time ON orders (order_time, order_id);
CREATE INDEX orders_open ON orders (symbol, order_time, order_id) WHERE status IN ('NEW', 'PENDING_NEW', 'PARTIALLY_FILLED');

-- Trades that filled orders of the account. A trade between two orders of the account
-- has a row for each of them.
CREATE TABLE fills (
    symbol           TEXT    NOT NULL CHECK (symbol <> ''),
    order_id         INTEGER NOT NULL CHECK (order_id > 0),
    trade_id         INTEGER NOT NULL, -- negative: by smart order routing, without a public trade
    side             TEXT    NOT NULL CHECK (side IN ('BUY', 'SELL')),
    price            TEXT    NOT NULL CHECK (price > '0' AND price < ':'),            -- in the quote asset
    quantity         TEXT    NOT NULL CHECK (quantity > '0' AND quantity < ':'),      -- in the base asset
    commission       TEXT    NOT NULL CHECK (commission >= '-' AND commission < ':'), -- negative: a rebate
    commission_asset TEXT    NOT NULL,
    maker            INTEGER NOT NULL CHECK (maker IN (0, 1)),
    fill_time        INTEGER NOT NULL,
    PRIMARY KEY (symbol, order_id, trade_id)
) STRICT, WITHOUT ROWID;

CREATE INDEX fills_by_time ON fills (symbol, fill_time, order_id, trade_id);

-- The trading rules of each symbol (precision and order filters), as the exchange last
-- reported them. Backtests read them without asking the exchange.
CREATE TABLE symbol_rules (
    symbol TEXT NOT NULL PRIMARY KEY CHECK (symbol <> ''),
    rules  TEXT NOT NULL CHECK (json_valid(rules)) -- an exchange.Symbol
) STRICT, WITHOUT ROWID;

-- ---------------------------------------------------------------------------------
-- Parameter optimization. These tables belong to one node and are not replicated.
-- ---------------------------------------------------------------------------------

-- A study searches for good trading settings for a symbol on its past trades.
CREATE TABLE studies (
    name         TEXT    NOT NULL PRIMARY KEY CHECK (name <> ''),
    symbol       TEXT    NOT NULL CHECK (symbol <> ''),
    definition   TEXT    NOT NULL CHECK (json_valid(definition)), -- everything but the settings that determines a trial's result
    objective    TEXT    NOT NULL CHECK (objective <> ''),        -- of the latest run
    base         TEXT    NOT NULL CHECK (json_valid(base)),       -- the settings that the latest run started from
    changed_time INTEGER NOT NULL                                 -- when the latest run began
) STRICT, WITHOUT ROWID;

-- The result of one set of trading settings in one window of a study.
CREATE TABLE trials (
    study         TEXT    NOT NULL REFERENCES studies (name) ON DELETE CASCADE,
    window        INTEGER NOT NULL CHECK (window >= 0),
    settings      TEXT    NOT NULL CHECK (json_valid(settings)),      -- a strategy.Settings; equal settings are equal text
    in_sample     TEXT    NOT NULL CHECK (json_valid(in_sample)),     -- metrics of the window's first part
    out_of_sample TEXT    NOT NULL CHECK (json_valid(out_of_sample)), -- metrics of the window's second part
    PRIMARY KEY (study, window, settings)
) STRICT, WITHOUT ROWID;

-- ---------------------------------------------------------------------------------
-- The replicated state. Only ApplyEntries, RestoreState and StartGeneration change these
-- tables, so they are the same on every node that has applied the same part of the
-- cluster's log.
-- ---------------------------------------------------------------------------------

-- The last log entry that was applied, and the generation, in a single row.
CREATE TABLE replicated (
    one           INTEGER NOT NULL PRIMARY KEY CHECK (one = 1),
    applied_index INTEGER NOT NULL CHECK (applied_index >= 0), -- 0: none yet
    applied_term  INTEGER NOT NULL CHECK (applied_term >= 0),
    generation    INTEGER NOT NULL CHECK (generation >= 1)     -- rises by one when the cluster is recovered from one node's file
) STRICT, WITHOUT ROWID;

INSERT INTO replicated (one, applied_index, applied_term, generation) VALUES (1, 0, 0, 1);

-- The results of the latest proposals, so that a proposal that is sent again takes
-- effect once and gets the same result.
CREATE TABLE proposals (
    log_index INTEGER NOT NULL PRIMARY KEY CHECK (log_index > 0),
    proposal  TEXT    NOT NULL UNIQUE CHECK (proposal <> ''), -- idempotency key
    applied   INTEGER NOT NULL,                               -- number of elements that took effect
    revision  INTEGER NOT NULL                                -- of the book after a step; otherwise 0
) STRICT;

-- Settings: one row per symbol in each of three tables. The defaults are the settings of
-- a symbol that is new.
CREATE TABLE streaming_settings (
    symbol  TEXT    NOT NULL PRIMARY KEY CHECK (symbol <> ''),
    enabled INTEGER NOT NULL DEFAULT 0 CHECK (enabled IN (0, 1))
) STRICT, WITHOUT ROWID;

-- Which events are stored.
CREATE TABLE collecting_settings (
    symbol       TEXT    NOT NULL PRIMARY KEY CHECK (symbol <> ''),
    trade_events INTEGER NOT NULL DEFAULT 0 CHECK (trade_events IN (0, 1)),
    orders       INTEGER NOT NULL DEFAULT 0 CHECK (orders IN (0, 1)),
    ohlc         INTEGER NOT NULL DEFAULT 0 CHECK (ohlc IN (0, 1))
) STRICT, WITHOUT ROWID;

CREATE TABLE aggregating_settings (
    symbol  TEXT    NOT NULL PRIMARY KEY CHECK (symbol <> ''),
    enabled INTEGER NOT NULL DEFAULT 0 CHECK (enabled IN (0, 1))
) STRICT, WITHOUT ROWID;

-- The settings of books. A book is a strategy that trades a symbol with a budget of its own.
CREATE TABLE books (
    symbol   TEXT NOT NULL CHECK (symbol <> ''),
    book     TEXT NOT NULL CHECK (book <> ''),           -- its name
    settings TEXT NOT NULL CHECK (json_valid(settings)), -- a strategy.Settings
    PRIMARY KEY (symbol, book)
) STRICT, WITHOUT ROWID;

-- What the trader of a book continues with, besides its positions. The row remains when the
-- book is removed, so that no number of a position is used again.
CREATE TABLE book_states (
    symbol         TEXT    NOT NULL CHECK (symbol <> ''),
    book           TEXT    NOT NULL CHECK (book <> ''),
    state          TEXT    NOT NULL CHECK (json_valid(state)),            -- a strategy.BookState
    deleted_count  INTEGER NOT NULL DEFAULT 0 CHECK (deleted_count >= 0), -- number of finished positions that were deleted
    deleted_profit TEXT    NOT NULL DEFAULT '0' CHECK (deleted_profit >= '-' AND deleted_profit < ':'), -- their profit, in the quote asset
    PRIMARY KEY (symbol, book)
) STRICT, WITHOUT ROWID;

-- The positions of books. The table has row ids because its rows are long.
CREATE TABLE positions (
    symbol     TEXT    NOT NULL CHECK (symbol <> ''),
    book       TEXT    NOT NULL CHECK (book <> ''),
    number     INTEGER NOT NULL CHECK (number >= 0),
    start_time INTEGER NOT NULL,
    end_time   INTEGER NOT NULL,                                     -- 0 while the position is open
    finished   INTEGER NOT NULL CHECK (finished IN (0, 1)),          -- 1: it has ended, and had bought something
    settled    INTEGER NOT NULL CHECK (settled IN (0, 1)),           -- 1: it has ended, and its orders cannot change any more
    profit     TEXT    NOT NULL CHECK (profit >= '-' AND profit < ':'), -- in the quote asset
    position   TEXT    NOT NULL CHECK (json_valid(position)),        -- a strategy.Position
    PRIMARY KEY (symbol, book, number)
) STRICT;

-- What a trader continues with.
CREATE INDEX positions_unsettled ON positions (symbol, book, number) WHERE settled = 0;
-- Everything that the profit of a book is computed from.
CREATE INDEX positions_profit ON positions (symbol, book, end_time, finished, profit);

-- The members of the cluster, online or not.
CREATE TABLE members (
    name        TEXT    NOT NULL PRIMARY KEY CHECK (name <> ''),
    zone        TEXT    NOT NULL,                            -- '' for none
    weight      INTEGER NOT NULL CHECK (weight >= 1),        -- capacity relative to other members
    draining    INTEGER NOT NULL CHECK (draining IN (0, 1)), -- 1: its symbols move to other members
    address     TEXT    NOT NULL CHECK (address <> ''),      -- last known TLS address, host:port
    joined_time INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- Nodes that were removed from the cluster. They cannot join until they are readmitted.
CREATE TABLE removed_members (
    name         TEXT    NOT NULL PRIMARY KEY CHECK (name <> ''),
    removed_time INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- What is to be assigned, and how. A symbol gets its row with the first change.
CREATE TABLE cluster_symbols (
    symbol   TEXT    NOT NULL PRIMARY KEY CHECK (symbol <> ''),
    assigned INTEGER NOT NULL DEFAULT 0 CHECK (assigned IN (0, 1)), -- 1: a node should run the symbol
    weight   INTEGER NOT NULL DEFAULT 1 CHECK (weight >= 1),        -- load relative to other symbols
    pin      TEXT    NOT NULL DEFAULT ''                            -- the node that runs it while that is a member; '' for any
) STRICT, WITHOUT ROWID;

-- The owner of each symbol. The row remains when nobody owns the symbol, because its
-- epoch must never go back.
CREATE TABLE assignments (
    symbol     TEXT    NOT NULL PRIMARY KEY CHECK (symbol <> ''),
    node       TEXT    NOT NULL,                   -- the owner; '' for none
    run        INTEGER NOT NULL CHECK (run >= 0),  -- the owner's incarnation: it changes when the node restarts
    epoch      INTEGER NOT NULL CHECK (epoch > 0), -- fencing token: rises by one with each change of node or run
    since_time INTEGER NOT NULL,
    next       TEXT    NOT NULL                    -- the node that takes the symbol over next; '' for none
) STRICT, WITHOUT ROWID;

-- The trade id up to which the cluster has stored all trades of a symbol.
CREATE TABLE watermarks (
    symbol   TEXT    NOT NULL PRIMARY KEY CHECK (symbol <> ''),
    trade_id INTEGER NOT NULL CHECK (trade_id >= 0)
) STRICT, WITHOUT ROWID;

-- Access tokens of the HTTP API.
CREATE TABLE tokens (
    name         TEXT    NOT NULL PRIMARY KEY CHECK (name <> ''),
    role         TEXT    NOT NULL CHECK (role IN ('read', 'trade', 'admin')),
    hash         TEXT    NOT NULL UNIQUE CHECK (length(hash) = 64), -- SHA-256 of the token, in hexadecimal
    created_time INTEGER NOT NULL,
    expires_time INTEGER NOT NULL                                   -- 0: never
) STRICT, WITHOUT ROWID;

-- The account's commission rates for the symbols that are traded.
CREATE TABLE commissions (
    symbol    TEXT    NOT NULL PRIMARY KEY CHECK (symbol <> ''),
    rates     TEXT    NOT NULL CHECK (json_valid(rates)), -- an exchange.Commission
    read_time INTEGER NOT NULL                            -- when a node read them from the exchange
) STRICT, WITHOUT ROWID;

-- Strategies that users have written in Starlark. All versions are kept until they are removed.
CREATE TABLE scripts (
    name    TEXT    NOT NULL CHECK (name <> ''),
    version INTEGER NOT NULL CHECK (version > 0),
    script  TEXT    NOT NULL CHECK (json_valid(script)), -- a strategy.Script
    PRIMARY KEY (name, version)
) STRICT, WITHOUT ROWID;

-- Single values: the account (a storage.Account), the risk limits (strategy.Limits), the emergency
-- stop (storage.Halt), the latest comparison of books and account (storage.Reconciliation), and what
-- alerts have to remember.
CREATE TABLE documents (
    name     TEXT NOT NULL PRIMARY KEY CHECK (name IN ('account', 'limits', 'halt', 'reconciled', 'alerts')),
    document TEXT NOT NULL CHECK (json_valid(document))
) STRICT, WITHOUT ROWID;

-- The money of all books, for the risk limits: by symbol, and by quote asset.
CREATE TABLE symbol_risks (
    symbol TEXT NOT NULL PRIMARY KEY CHECK (symbol <> ''),
    risk   TEXT NOT NULL CHECK (json_valid(risk)) -- a risk.Symbol
) STRICT, WITHOUT ROWID;

CREATE TABLE asset_risks (
    asset TEXT NOT NULL PRIMARY KEY CHECK (asset <> ''),
    risk  TEXT NOT NULL CHECK (json_valid(risk)) -- a risk.Asset
) STRICT, WITHOUT ROWID;

-- The profit over time: every minute for two days, every hour before that.
CREATE TABLE equity (
    asset       TEXT    NOT NULL CHECK (asset <> ''), -- quote asset, in which the amounts are
    sample_time INTEGER NOT NULL,
    realized    TEXT    NOT NULL CHECK (realized >= '-' AND realized < ':'),
    unrealized  TEXT    NOT NULL CHECK (unrealized >= '-' AND unrealized < ':'),
    PRIMARY KEY (asset, sample_time)
) STRICT, WITHOUT ROWID;
