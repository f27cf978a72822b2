package storage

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

// migrate applies the migrations that the database lacks and returns the schema's version.
// It returns ErrNewerVersion, and changes nothing, if the database has migrations that this
// release does not know.
func (db *DB) migrate(ctx context.Context, progress func(done float64)) (int64, error) {
	provider, have, known, err := schemaVersions(ctx, db.writer.db)
	if err != nil {
		return 0, err
	}
	if have > 0 && have <= movingCandlesVersion {
		err = db.convert8bdc121(ctx, have, func() error {
			_, err := provider.UpTo(ctx, movingCandlesVersion)
			return err
		}, progress)
	}
	if err == nil {
		_, err = provider.Up(ctx)
	}
	if err != nil {
		return 0, fmt.Errorf("migrate schema from version %d to %d: %w", have, known, err)
	}
	return known, nil
}

// tally reports the progress of a conversion.
type tally struct {
	done, total int64
	report      func(done float64)
}

func (t *tally) add(n int64) {
	t.done += n
	t.report(float64(t.done) / float64(t.total))
}

// currentVersion returns the schema's version, or ErrOlderVersion if migrations are
// missing.
func currentVersion(ctx context.Context, db *sql.DB) (int64, error) {
	_, have, known, err := schemaVersions(ctx, db)
	if err == nil && have < known {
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
	if have == b596399Version {
		return nil, 0, 0, errB596399
	}
	if have > known {
		return nil, 0, 0, fmt.Errorf("%w: it has schema version %d and this release knows versions up to %d: install the newer release, or restore a backup from before",
			ErrNewerVersion, have, known)
	}
	return provider, have, known, nil
}
