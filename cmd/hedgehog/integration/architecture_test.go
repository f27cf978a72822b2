package integration_test

import (
	"io/fs"
	"path"
	"regexp"
	"strings"
	"testing"
)

// sourceMention matches the name of a Go file, and the name of a declaration that follows it.
var sourceMention = regexp.MustCompile("`([\\w/]+\\.go)`(?:,\\s+`(?:\\w+\\.)?(\\w+)`)?")

// A file without a directory is beside the one that was named before it.
func TestArchitectureNamesFilesAndFunctionsThatExist(t *testing.T) {
	page := read(t, "docs/design/architecture.md")
	packages, page, _ := strings.Cut(page, "## Follow a trade")
	paths, rest, _ := strings.Cut(page, "## Data")
	for _, name := range []string{"checks", "recipes", "releases"} {
		rest += read(t, "docs/contributing/"+name+".md")
	}
	mentions := sourceMention.FindAllStringSubmatch(paths, -1)
	if len(mentions) < 40 {
		t.Fatalf("%d files found in the paths, want at least 40", len(mentions))
	}
	for _, m := range sourceMention.FindAllStringSubmatch(packages+rest+read(t, "CONTRIBUTING.md"), -1) {
		if strings.Contains(m[1], "/") {
			mentions = append(mentions, m)
		}
	}
	var dir string
	for _, m := range mentions {
		file, name := m[1], m[2]
		if !strings.Contains(file, "/") {
			file = path.Join(dir, file)
		}
		dir = path.Dir(file)
		source, err := fs.ReadFile(repository, file)
		if err != nil {
			t.Error(err)
		} else if name != "" && !regexp.MustCompile(`(?m)^(type|func|func \(.*\)) `+name+`\b`).Match(source) {
			t.Errorf("%s does not declare %s", file, name)
		}
	}
}
