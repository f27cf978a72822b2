package replicated

import (
	"context"
	"encoding/json"
	"fmt"

	"hedgehog/storage/sqlite"
)

// document returns the named document of the replicated state, or exists false.
func document[T any](ctx context.Context, q sqlite.Querier, name string) (d T, exists bool, err error) {
	var text []byte
	err = q.Row(ctx, "SELECT document FROM documents WHERE name = ?", name).Scan(&text)
	if sqlite.IsNoRows(err) {
		return d, false, nil
	}
	if err == nil {
		err = decode(text, &d)
	}
	if err != nil {
		return d, false, fmt.Errorf("document %s: %w", name, err)
	}
	return d, true, nil
}

// deleteDocument deletes a document, and reports whether it existed.
func deleteDocument(ctx context.Context, tx sqlite.Tx, name string) (bool, error) {
	n, err := tx.Exec(ctx, "DELETE FROM documents WHERE name = ?", name)
	return n > 0, err
}

func putDocument(ctx context.Context, tx sqlite.Tx, name string, d any) error {
	text, err := json.Marshal(d)
	if err != nil {
		return err
	}
	_, err = tx.Exec(ctx, "INSERT INTO documents (name, document) VALUES (?, ?) ON CONFLICT DO UPDATE SET document = excluded.document", name, string(text))
	return err
}
