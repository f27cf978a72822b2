package convert

import (
	"context"
	"fmt"

	"hedgehog/storage/sqlite"
)

// Run converts a file that is being opened, if it needs that. This can take minutes, so it calls
// progress regularly with the fraction that is done.
func Run(ctx context.Context, f *sqlite.File, progress func(done float64)) error {
	version, err := f.StoredVersion(ctx)
	work := &tally{report: progress}
	switch {
	case err != nil:
		return err
	case version == sqlite.B596399Version:
		if err := f.Replace(ctx, func() error { return convertB596399(ctx, f.Path(), work) }); err != nil {
			return fmt.Errorf("convert from release 0.1: %w", err)
		}
	case version > 0 && version <= movingCandlesVersion:
		if err := convert8bdc121(ctx, f, version, work); err != nil {
			return fmt.Errorf("migrate schema from version %d: %w", version, err)
		}
	}
	return nil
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
