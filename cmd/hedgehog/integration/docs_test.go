package integration_test

import (
	"cmp"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	repository = os.DirFS("../../..")

	markdownLink = regexp.MustCompile(`\]\(([^):]+)\)`) // without a scheme
	mention      = regexp.MustCompile(`\bdocs/[\w/-]+\.md(#[\w-]+)?`)
	heading      = regexp.MustCompile(`(?m)^#+ (.+)$`)
	codeBlock    = regexp.MustCompile("(?s)```.*?```")
	notInAnchor  = regexp.MustCompile(`[^\pL\pN _-]`)
)

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := fs.ReadFile(repository, name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// anchors returns the anchors that GitHub gives the headings of a page.
func anchors(page string) (all []string) {
	for _, h := range heading.FindAllStringSubmatch(codeBlock.ReplaceAllString(page, ""), -1) {
		all = append(all, strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(h[1]), ""), " ", "-"))
	}
	return all
}

// links returns what a file refers to, as paths in the repository with anchors: the links of a page of the manual,
// and the pages that code, help, messages and the web page mention.
func links(t *testing.T, name string) []string {
	switch cmp.Or(path.Ext(name), path.Base(name)) {
	case "Makefile", "Dockerfile", ".go", ".ts", ".tsx", ".mjs", ".star", ".sql", ".sh", ".mk", ".yml", ".yaml", ".service":
		return mention.FindAllString(read(t, name), -1)
	case ".md":
		return pageLinks(name, read(t, name))
	}
	return nil
}

// pageLinks returns the targets of the links in the page with the name.
func pageLinks(name, page string) (targets []string) {
	for _, link := range markdownLink.FindAllStringSubmatch(codeBlock.ReplaceAllString(page, ""), -1) {
		if strings.HasPrefix(link[1], "#") {
			targets = append(targets, name+link[1])
		} else {
			targets = append(targets, path.Join(path.Dir(name), link[1]))
		}
	}
	return targets
}

func TestLinksToTheManualWorkAndEveryPageHasOne(t *testing.T) {
	linked := make(map[string]bool)
	err := fs.WalkDir(repository, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		hidden := name[0] == '.' && name != "." && name != ".ci"
		if entry.IsDir() && (hidden || slices.Contains([]string{"bin", "dist", "node_modules"}, entry.Name())) {
			return fs.SkipDir
		}
		for _, target := range links(t, name) {
			file, anchor, _ := strings.Cut(target, "#")
			linked[file] = linked[file] || name == "docs/README.md"
			if _, err := fs.Stat(repository, file); err != nil {
				t.Errorf("%s refers to %s, which does not exist", name, file)
			} else if anchor != "" && !slices.Contains(anchors(read(t, file)), anchor) {
				t.Errorf("%s refers to %s, which has no such heading", name, target)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	pages, _ := fs.Glob(repository, "docs/*/*.md") // the pattern is valid
	if len(pages) == 0 {
		t.Error("no pages found")
	}
	for _, page := range pages {
		if !linked[page] {
			t.Errorf("docs/README.md does not list %s", page)
		}
	}
}

func TestPackagedManualHasNoDeadLink(t *testing.T) {
	dir := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), "../../../deploy/manual.sh", dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	packaged, linked := os.DirFS(dir), make(map[string]bool)
	err := fs.WalkDir(packaged, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".md" {
			return err
		}
		page, err := fs.ReadFile(packaged, name)
		for _, target := range pageLinks(name, string(page)) {
			file, _, _ := strings.Cut(target, "#")
			linked[file] = true
			if _, err := fs.Stat(packaged, file); err != nil {
				t.Errorf("%s refers to %s, which is not packaged", name, file)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{
		"docs/README.md", "deploy/systemd/hedgehog.service", "node/api/openapi.yaml", "strategy/script/examples/cross.star",
		"deploy/prometheus/prometheus.yml", "deploy/prometheus/alerts.yml", "deploy/grafana/hedgehog.json",
	} {
		if !linked[file] {
			t.Errorf("the packaged manual has no link to %s", file)
		}
	}
}
