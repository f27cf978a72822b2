package sqlite

import (
	"context"
	"database/sql"
	"embed"
	"fmt"
	"io/fs"

	"github.com/pressly/goose/v3"
)

//go:embed migrations/*.sql
var migrations embed.FS

// B596399Version is the last version of the schema of release b596399. No migration leads from it to
// today's schema, whose migrations therefore continue with 9.
const B596399Version = 8

// StoredVersion returns the version of the schema in a file that is being opened: 0 if it is new. It returns
// ErrNewerVersion if the file has migrations that this release does not know.
func (f *File) StoredVersion(ctx context.Context) (int64, error) {
	_, have, _, err := schemaVersions(ctx, f.writer.db)
	return have, err
}

// MigrateTo applies the missing migrations up to a version to a file that is being opened.
func (f *File) MigrateTo(ctx context.Context, version int64) error {
	if err := f.writer.closeIdle(); err != nil { // the migrations need the only connection
		return err
	}
	provider, have, known, err := schemaVersions(ctx, f.writer.db)
	if err != nil {
		return err
	}
	f.version = min(version, known)
	if _, err := provider.UpTo(ctx, f.version); err != nil {
		return fmt.Errorf("migrate schema from version %d to %d: %w", have, f.version, err)
	}
	return nil
}

// currentVersion returns the schema's version, or ErrOlderVersion if migrations are
// missing.
func currentVersion(ctx context.Context, db *sql.DB) (int64, error) {
	_, have, known, err := schemaVersions(ctx, db)
	if err == nil && have == B596399Version {
		err = fmt.Errorf("%w: it is from release 0.1: open it once with this release's hedgehog node", ErrOlderVersion)
	} else if err == nil && have < known {
		err = fmt.Errorf("%w: it has schema version %d and this release works with version %d: open it once with this release's hedgehog node", ErrOlderVersion, have, known)
	}
	return have, err
}

// schemaVersions returns the version of the database's schema and the latest version that
// this release knows. It returns ErrNewerVersion if the database's is higher.
func schemaVersions(ctx context.Context, db *sql.DB) (provider *goose.Provider, have, known int64, err error) {
	files, err := fs.Sub(migrations, "migrations")
	if err != nil {
		return nil, 0, 0, err
	}
	provider, err = goose.NewProvider(goose.DialectSQLite3, db, files,
		goose.WithLogger(goose.NopLogger()), goose.WithDisableGlobalRegistry(true))
	if err != nil {
		return nil, 0, 0, fmt.Errorf("read migrations: %w", err)
	}
	have, known, err = provider.GetVersions(ctx)
	if err != nil {
		return nil, 0, 0, fmt.Errorf("read schema version: %w", err)
	}
	if have > known {
		return nil, 0, 0, fmt.Errorf("%w: it has schema version %d and this release knows versions up to %d: install the newer release, or restore a backup from before",
			ErrNewerVersion, have, known)
	}
	return provider, have, known, nil
}
