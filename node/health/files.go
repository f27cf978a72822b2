package health

import (
	"context"
	"fmt"
	"io/fs"
	"os"
)

// SameFiles returns a Probe's Try that fails if one of the files has been deleted or replaced since it was first seen.
// Writes do not show that: they go on into a deleted file while it is open.
func SameFiles(paths ...string) func(context.Context) error {
	first := make([]fs.FileInfo, len(paths))
	try := func(context.Context) error {
		for i, path := range paths {
			switch info, err := os.Stat(path); {
			case first[i] == nil:
				first[i] = info
			case err != nil:
				return err
			case !os.SameFile(info, first[i]):
				return fmt.Errorf("%s has been replaced", path)
			}
		}
		return nil
	}
	_ = try(context.Background()) // the first call cannot fail
	return try
}
