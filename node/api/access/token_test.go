package access_test

import (
	"os"
	"path/filepath"
	"testing"

	"hedgehog/node/api/access"
)

func TestTokenFileWithAByteOrderMark(t *testing.T) {
	token, path := access.NewToken(), filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(path, []byte("\ufeff"+token.Text()+"\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := access.ReadFile(path); err != nil || got != token {
		t.Errorf("another token, or %v", err)
	}
}
