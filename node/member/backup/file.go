package backup

import (
	"bufio"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"hedgehog/storage/atomicfile"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

const (
	format     = "hedgehog backup"
	version    = 1
	timeLayout = "20060102T150405Z"
	suffix     = ".backup.gz"
	// upgradeMark follows the node's name in a backup from before an upgrade. No name has a plus sign. Releases up to 0.14 take
	// the file for another node's, and so keep it too.
	upgradeMark = "+before-upgrade"
	// maxHeader is the maximum length of a header in bytes.
	maxHeader = 4096
)

// ErrDamaged is returned if a file is not a backup, or is incomplete or damaged.
var ErrDamaged = errors.New("not a complete backup")

// Header describes a backup.
type Header struct {
	Format  string    `json:"format"`
	Version int       `json:"version"`
	Time    time.Time `json:"time"`
	// Cluster is the id of the cluster. Ids of orders begin with it.
	Cluster string `json:"cluster"`
	// Node is the name of the node that has written the backup, and Release its version of the program.
	Node    string `json:"node"`
	Release string `json:"release"`

	beforeUpgrade bool // only the file's name says so
}

// File is a backup in a directory.
type File struct {
	Path string
	Node string // that has written it
	Time time.Time
	Size int64

	beforeUpgrade bool
}

// copyMark matches what browsers and file managers add to the name of a copy, such as " (1)" or " - Copy".
var copyMark = regexp.MustCompile(`(?i)(?: ?\(\d+\)|(?: -)? copy(?: \d+)?)+((?:\.backup)?\.gz)$`)

// List returns the backups in a directory, that with the latest state first. The time does not tell which
// one that is: a node that was down writes its old state when it starts.
func List(dir string) ([]File, error) {
	files, _, err := list(dir, func(name string) string { return copyMark.ReplaceAllString(name, "$1") })
	if err != nil {
		return nil, err
	}
	states := make(map[string]state, len(files)) // by path
	latest := make(map[string]time.Time)         // time of each cluster's latest backup
	for _, f := range slices.Backward(files) {
		s := readState(f.Path)
		states[f.Path], latest[s.cluster] = s, f.Time
	}
	slices.SortStableFunc(files, func(a, b File) int {
		x, y := states[a.Path], states[b.Path]
		return cmp.Or(latest[y.cluster].Compare(latest[x.cluster]), strings.Compare(x.cluster, y.cluster),
			cmp.Compare(y.Generation, x.Generation), cmp.Compare(y.Term, x.Term), cmp.Compare(y.Index, x.Index))
	})
	return files, nil
}

// FindBeforeUpgrade returns the path of the backup that a cluster has written before it left this release's version, or "" if
// the directory has none.
func FindBeforeUpgrade(dir, cluster string) string {
	files, _ := List(dir)
	for _, f := range files {
		if !f.beforeUpgrade {
			continue
		}
		s := readState(f.Path)
		if s.cluster == trader.ClusterPrefix(cluster) && s.Version == replicated.CommandVersion {
			return f.Path
		}
	}
	return ""
}

// state says how recent the state in a backup is. It can be compared with others of the same cluster.
type state struct {
	cluster    string // prefix of the cluster's order ids, which a restored cluster keeps
	Version    strategy.ClusterVersion
	Generation int64
	Term       uint64
	Index      uint64
}

// readState reads the first two lines of a backup. It returns the zero state if they cannot be read.
func readState(path string) state {
	file, err := os.Open(path)
	if err != nil {
		return state{}
	}
	defer file.Close()
	content, err := gzip.NewReader(file)
	if err != nil {
		return state{}
	}
	var h Header
	var s state
	lines := json.NewDecoder(io.LimitReader(content, 2*maxHeader))
	if lines.Decode(&h) != nil || lines.Decode(&s) != nil {
		return state{}
	}
	s.cluster = trader.ClusterPrefix(h.Cluster)
	return s
}

// list returns the backups in a directory, that with the latest time first, and the files that are being
// written, or were when their node was killed. original returns the name by which a file is judged.
func list(dir string, original func(name string) string) (files, partial []File, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, nil, err
	}
	for _, e := range entries {
		name, rest, ok := strings.Cut(original(e.Name()), suffix)
		dash := strings.LastIndexByte(name, '-')
		if !ok || dash < 0 {
			continue
		}
		at, err := time.Parse(timeLayout, name[dash+1:])
		if err != nil {
			continue
		}
		info, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) {
			continue // deleted just now
		}
		if err != nil {
			return nil, nil, err
		}
		node, beforeUpgrade := strings.CutSuffix(name[:dash], upgradeMark)
		f := File{filepath.Join(dir, e.Name()), node, at, info.Size(), beforeUpgrade}
		if rest == "" {
			files = append(files, f)
		} else {
			partial = append(partial, f)
		}
	}
	slices.SortFunc(files, func(a, b File) int { return cmp.Or(b.Time.Compare(a.Time), strings.Compare(a.Node, b.Node)) })
	return files, partial, nil
}

// Write writes a backup of the database into a directory.
func Write(ctx context.Context, dir string, h Header, db *replicated.DB) error {
	return atomicfile.WriteDurably(h.path(dir), func(w io.Writer) error { return encode(ctx, w, h, db) })
}

// path returns the path of the backup in a directory.
func (h Header) path(dir string) string {
	name := h.Node
	if h.beforeUpgrade {
		name += upgradeMark
	}
	return filepath.Join(dir, name+"-"+h.Time.UTC().Format(timeLayout)+suffix)
}

// encode writes the content of a backup.
func encode(ctx context.Context, w io.Writer, h Header, db *replicated.DB) error {
	h.Format, h.Version, h.Time = format, version, h.Time.UTC().Truncate(time.Second)
	compressed := gzip.NewWriter(w)
	if err := json.NewEncoder(compressed).Encode(h); err != nil {
		return err
	}
	if err := db.SnapshotState(ctx, compressed); err != nil {
		return err
	}
	return compressed.Close()
}

// Read reads a backup into a database, whose replicated state it replaces. If it returns an error, the
// database has not changed. It returns ErrDamaged if the backup cannot be read completely, and
// replicated.ErrNewerPeer if it comes from a newer release.
func Read(ctx context.Context, path string, db *replicated.DB) (Header, error) {
	h, err := read(ctx, path, db)
	if err != nil {
		return h, fmt.Errorf("backup %s: %w", path, err)
	}
	return h, nil
}

func read(ctx context.Context, path string, db *replicated.DB) (Header, error) {
	var h Header
	file, err := os.Open(path)
	if err != nil {
		return h, err
	}
	defer file.Close()
	content, err := gzip.NewReader(file)
	if err != nil {
		return h, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	lines := bufio.NewReaderSize(content, maxHeader)
	line, err := lines.ReadSlice('\n')
	switch {
	case err != nil:
		return h, fmt.Errorf("%w: read its header: %w", ErrDamaged, err)
	case json.Unmarshal(line, &h) != nil || h.Format != format || h.Version < 1 || h.Cluster == "":
		return h, fmt.Errorf("%w: it begins with %.100q", ErrDamaged, line)
	case h.Version > version:
		return h, fmt.Errorf("%w: install the newer release", replicated.ErrNewerPeer)
	}
	damage := &failedRead{from: lines}
	err = db.RestoreState(ctx, damage)
	if damage.err != nil || errors.Is(err, replicated.ErrCorruptSnapshot) {
		err = fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return h, err
}

// failedRead keeps the error of a reader, to tell it from those of the database.
type failedRead struct {
	from io.Reader
	err  error
}

func (r *failedRead) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	if err != nil && err != io.EOF {
		r.err = err
	}
	return n, err
}
