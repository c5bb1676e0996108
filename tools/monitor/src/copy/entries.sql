-- The views of entries, which show each write of a transaction as a value under a name.

-- SQLite uses the indexes of both parts only if their columns have the same types.
DROP VIEW IF EXISTS all_entries;
CREATE VIEW all_entries AS
SELECT r.number, r.leaf, r.reason, r.id, r.height, b.time, b.certified_by, r.kind,
    r.author, a.name AS author_name, r.author_key, r.approvers,
    (SELECT group_concat(coalesce(n.name, j.value), '; ')
        FROM json_each(r.approvers) j LEFT JOIN authors n ON n.id = j.value) AS approver_names,
    r.subject, r.visibility, r.body_status, r.body
FROM records r JOIN blocks b USING (height) LEFT JOIN authors a ON a.id = r.author
WHERE r.kind != 'transaction'
UNION ALL
SELECT r.number, w.leaf, r.reason, r.id, r.height, b.time, b.certified_by, CAST('named-value' AS TEXT),
    r.author, a.name, r.author_key, r.approvers,
    (SELECT group_concat(coalesce(n.name, j.value), '; ')
        FROM json_each(r.approvers) j LEFT JOIN authors n ON n.id = j.value),
    w.name_hash, w.visibility, CAST(iif(w.deleted, 'deleted', w.body_status) AS TEXT), w.body
FROM cairn_writes w JOIN records r ON r.number = w.record
    JOIN blocks b USING (height) LEFT JOIN authors a ON a.id = r.author
WHERE r.kind = 'transaction';

CREATE VIEW IF NOT EXISTS entries AS
SELECT leaf, id, height, time, certified_by, kind, author, author_name, author_key, approvers,
    approver_names, subject, visibility, body_status, body
FROM all_entries WHERE reason IS NULL;

CREATE VIEW IF NOT EXISTS rejected_entries AS
SELECT reason, id, height, time, certified_by, kind, author, author_name, author_key, approvers,
    approver_names, subject, visibility, body_status, body
FROM all_entries WHERE reason IS NOT NULL;
