-- The writes of transactions.

-- Not STRICT, because `leaf` has the position as its fraction. Rows are only appended and shortened: see `erased`.
CREATE TABLE cairn_writes (
    record INTEGER NOT NULL,
    entry TEXT NOT NULL,
    position INTEGER NOT NULL,
    leaf INTEGER,
    name_hash TEXT NOT NULL,
    version INTEGER,
    visibility TEXT NOT NULL,
    body_status TEXT NOT NULL,
    body TEXT,
    body_bytes BLOB,
    deleted INTEGER NOT NULL DEFAULT FALSE
);
CREATE UNIQUE INDEX cairn_writes_by_record ON cairn_writes (record, position);
CREATE INDEX cairn_writes_by_leaf ON cairn_writes (leaf);
