-- Documents with other names.

-- +goose Up

CREATE TABLE new_documents (
    name     TEXT NOT NULL PRIMARY KEY CHECK (name <> ''),
    document TEXT NOT NULL CHECK (json_valid(document))
) STRICT, WITHOUT ROWID;
INSERT INTO new_documents SELECT name, document FROM documents;
DROP TABLE documents;
ALTER TABLE new_documents RENAME TO documents;
