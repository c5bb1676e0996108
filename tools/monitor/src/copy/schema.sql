-- The tables of a copy; entries.sql has the views of entries. docs/reference/monitor.md describes those that people query.

CREATE TABLE copy (
    chain_id TEXT NOT NULL,
    height INTEGER NOT NULL,
    replayed_height INTEGER NOT NULL,
    replay_stopped TEXT,
    latest_as_of TEXT,
    latest_as_of_ms INTEGER NOT NULL,
    -- Whether a node has sent restricted bodies. One that withholds them later is then at fault.
    has_restricted INTEGER NOT NULL,
    -- The roots of the log's complete subtrees, with which the next block is verified.
    log_path BLOB NOT NULL
) STRICT;

CREATE TABLE genesis (bytes BLOB NOT NULL) STRICT;

CREATE TABLE blocks (
    height INTEGER PRIMARY KEY,
    hash TEXT NOT NULL,
    time TEXT NOT NULL,
    certified_by TEXT,
    epoch INTEGER NOT NULL,
    rules_version INTEGER NOT NULL,
    tree_size INTEGER NOT NULL,
    header BLOB NOT NULL,
    certificate BLOB
) STRICT;

-- Accepted and rejected entries, in the order of the blocks. Large columns come last.
CREATE TABLE records (
    number INTEGER PRIMARY KEY,
    id TEXT NOT NULL,
    height INTEGER NOT NULL,
    leaf INTEGER,
    reason TEXT,
    kind TEXT NOT NULL,
    author TEXT NOT NULL,
    author_key TEXT NOT NULL,
    approvers TEXT NOT NULL,
    subject TEXT,
    visibility TEXT NOT NULL,
    body_status TEXT NOT NULL,
    signed BLOB NOT NULL,
    body TEXT,
    body_bytes BLOB
) STRICT;
CREATE INDEX records_by_leaf ON records (leaf);
CREATE INDEX records_by_height ON records (height);
CREATE INDEX erasable_records ON records (id) WHERE visibility = 'restricted';

CREATE TABLE epochs (
    epoch INTEGER PRIMARY KEY,
    first_height INTEGER NOT NULL,
    threshold INTEGER NOT NULL,
    min_roles INTEGER NOT NULL,
    is_restart INTEGER NOT NULL,
    change BLOB
) STRICT;

CREATE TABLE members (
    epoch INTEGER NOT NULL,
    number INTEGER NOT NULL,
    institution TEXT NOT NULL,
    role TEXT NOT NULL,
    cosign_key TEXT NOT NULL,
    governance_key TEXT,
    PRIMARY KEY (epoch, number)
) STRICT;

CREATE TABLE authors (
    id TEXT PRIMARY KEY,
    name TEXT,
    role TEXT,
    public_key TEXT,
    registered_height INTEGER NOT NULL
) STRICT;

CREATE TABLE author_keys (key TEXT PRIMARY KEY, author TEXT NOT NULL) STRICT, WITHOUT ROWID;

CREATE TABLE lotteries (
    id TEXT PRIMARY KEY,
    title TEXT,
    organiser TEXT NOT NULL,
    opened_at TEXT NOT NULL,
    status TEXT NOT NULL,
    rows INTEGER,
    voids INTEGER NOT NULL DEFAULT 0,
    certified_at TEXT,
    first_number INTEGER NOT NULL,
    last_leaf INTEGER NOT NULL,
    checked_leaf INTEGER,
    -- The last_leaf for which drawing it again was tried.
    tried_leaf INTEGER
) STRICT;

CREATE TABLE units (
    lottery TEXT NOT NULL,
    attempt INTEGER NOT NULL,
    serial INTEGER NOT NULL,
    unit TEXT NOT NULL,
    PRIMARY KEY (lottery, attempt, serial)
) STRICT, WITHOUT ROWID;

CREATE TABLE orders (
    id TEXT PRIMARY KEY,
    leaf INTEGER NOT NULL,
    time TEXT NOT NULL,
    authority TEXT NOT NULL,
    region TEXT,
    reason TEXT,
    status TEXT,
    codes INTEGER,
    legal_basis TEXT,
    operator TEXT,
    took_effect_at TEXT,
    changed INTEGER,
    not_changed INTEGER,
    lapses_at TEXT,
    on_lapse TEXT
) STRICT;

-- Changed codes by quarter of an hour, at which the days of all time zones begin.
CREATE TABLE changed_codes (
    authority TEXT NOT NULL,
    reason TEXT NOT NULL,
    quarter INTEGER NOT NULL,
    changed INTEGER NOT NULL,
    PRIMARY KEY (authority, reason, quarter)
) STRICT, WITHOUT ROWID;

CREATE TABLE events (
    number INTEGER PRIMARY KEY,
    id TEXT NOT NULL UNIQUE,
    type TEXT NOT NULL,
    severity TEXT NOT NULL,
    height INTEGER,
    time TEXT NOT NULL,
    message TEXT NOT NULL,
    json TEXT NOT NULL
) STRICT;
CREATE INDEX events_by_type ON events (type);

-- What has been reported and has not ended.
CREATE TABLE conditions (name TEXT PRIMARY KEY, event TEXT NOT NULL) STRICT;

-- The last event that each output has got.
CREATE TABLE deliveries (output TEXT PRIMARY KEY, number INTEGER NOT NULL) STRICT;

CREATE VIEW approvals AS
SELECT r.id AS entry, j.value AS approver, a.name AS approver_name
FROM records r, json_each(r.approvers) j LEFT JOIN authors a ON a.id = j.value;
