package integration_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// mayImport has the packages of this module that a package may import, by its path or the
// first element of its path. The direction is
// cmd → node → {cluster, data, storage} → strategy → exchange.
var mayImport = map[string][]string{
	"cmd":      {"cmd", "node", "cluster", "strategy", "data", "storage", "exchange"},
	"node":     {"node", "cluster", "strategy", "data", "storage", "exchange"},
	"cluster":  {"cluster"},
	"data":     {"data", "strategy", "exchange"},
	"storage":  {"storage", "strategy", "exchange"},
	"strategy": {"strategy", "exchange"},
	"exchange": {"exchange"},
	"deploy":   {}, // only tests of its scripts
}

// fromExchange has the packages below exchange that others may import. The clients of exchanges
// are not among them: others open them with the registry, and only tests import them.
var fromExchange = []string{
	"exchange/registry", "exchange/keycheck", "exchange/verify", "exchange/sim", "exchange/paper", "exchange/binance/wire", "exchange/human",
	"exchange/decimal", "exchange/link", "exchange/exchangetest",
}

// nodeLayers has the folders of node, as in node/doc.go. Each row imports only rows below it. "" is the package node itself.
var nodeLayers = [][]string{
	{"integration", "simulation", "checkertest"},
	{""},
	{"httpapi"},
	{"v01"},
	{"app"},
	{"parts"},
	{"trading"},
	{"history"},
	{"member", "alerts"},
	{"api", "web"},
	{"process"},
}

// appLayers is the same for node/app.
var appLayers = [][]string{
	{""},
	{"orders"},
	{"control", "signals", "accounts"},
	{"monitor"},
	{"research"},
	{"previews"},
	{"marketdata"},
	{"admin"},
	{"service"},
	{"exports"},
	{"baskets", "effects", "live", "problems", "reports", "start", "unclaimed"},
}

// breaksLayers reports whether both packages are in root, and the first may not import the second.
func breaksLayers(root string, layers [][]string, path, target string) bool {
	from, fromInside := folderIn(root, path)
	to, toInside := folderIn(root, target)
	inside := fromInside && toInside
	if !inside || from == to {
		return false
	}
	row := func(folder string) int {
		return slices.IndexFunc(layers, func(folders []string) bool { return slices.Contains(folders, folder) })
	}
	return row(from) < 0 || row(to) <= row(from)
}

// folderIn returns the folder of root that has a package, or "" for root itself.
func folderIn(root, path string) (folder string, inside bool) {
	rest, inside := strings.CutPrefix(path+"/", root+"/")
	folder, _, _ = strings.Cut(rest, "/")
	return folder, inside
}

func TestPackagesImportInOneDirectionOnly(t *testing.T) {
	// A pattern of import paths would need the go.mod of every module in the graph, which a build does not download.
	out, err := exec.CommandContext(t.Context(), "go", "list", "-json=ImportPath,Imports", "../../../...").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	packages := 0
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; packages++ {
		var p struct {
			ImportPath string
			Imports    []string
		}
		if err := decoder.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		path, _ := strings.CutPrefix(p.ImportPath, "hedgehog/")
		part, _, _ := strings.Cut(path, "/")
		allowed, known := mayImport[path]
		if !known {
			allowed, known = mayImport[part]
		}
		if !known {
			t.Errorf("package %s: %q is not a part of the project", p.ImportPath, part)
		}
		for _, i := range p.Imports {
			target, own := strings.CutPrefix(i, "hedgehog/")
			client := part != "exchange" && strings.HasPrefix(target, "exchange/") && !allows(fromExchange, target)
			library := i == "github.com/shopspring/decimal" && path != "exchange/decimal" // which has the project's type
			if library || own && (client || !allows(allowed, target)) {
				t.Errorf("%s imports %s", p.ImportPath, i)
			}
			if own && breaksLayers("node/app", appLayers, path, target) {
				t.Errorf("%s imports %s, which is not below it in node/app/doc.go", p.ImportPath, i)
			}
			if own && breaksLayers("node", nodeLayers, path, target) {
				t.Errorf("%s imports %s, which is not below it in node/doc.go", p.ImportPath, i)
			}
		}
	}
	if packages < 15 {
		t.Errorf("%d packages looked at: go list does not see them all", packages)
	}
}

func allows(allowed []string, target string) bool {
	for _, a := range allowed {
		if target == a || strings.HasPrefix(target, a+"/") {
			return true
		}
	}
	return false
}

// Programs that only call a node should not have to build its file formats, its interpreter or its database.
func TestClientLinksNoLargeLibrary(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "hedgehog/node/api").Output()
	if err != nil || !bytes.Contains(out, []byte("hedgehog/exchange\n")) {
		t.Fatalf("go list: %v: %s", err, out)
	}
	for _, library := range []string{"arrow", "parquet", "starlark", "sqlite", "raft", "memberlist"} {
		if bytes.Contains(out, []byte(library)) {
			t.Errorf("node/api links %s: see go list -deps ./node/api", library)
		}
	}
}

// The differences between exchanges reach node and strategy as exchange.Traits. Messages may name an exchange.
func TestNodeAndStrategyDoNotAskWhichExchangeTheyUse(t *testing.T) {
	question := regexp.MustCompile(strings.Join([]string{
		`\b\w*(?i:okx|binance)\w*\b`, // in a name, or as a whole string
		`\.Futures\b`,
		`[=!]= registry\.\w+|case registry\.\w+`,
		`\.\((exchange\.\w*(er|Source)|\*?(paper|sim)\.\w+)\)|[cC]lient\.\(`,
	}, "|"))
	prose := regexp.MustCompile(`"(\\.|[^"\\\n])*"|//.*`)
	files := 0
	for _, part := range []string{"node", "strategy"} {
		err := fs.WalkDir(repository, part, func(path string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case path == "node/web" || path == "node/checkertest": // the latter reads the simulated exchange's journal
				return fs.SkipDir
			case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
				return nil
			}
			files++
			code := prose.ReplaceAllStringFunc(read(t, path), func(text string) string {
				if strings.Contains(text, " ") {
					return ""
				}
				return text
			})
			if found := question.FindString(code); found != "" {
				t.Errorf("%s has %q: use a trait", path, found)
			}
			return nil
		})
		if err != nil {
			t.Error(err)
		}
	}
	if files < 200 {
		t.Errorf("only %d files read", files)
	}
}

// Other code asks for a strategy.Gate, whose name says what has changed.
func TestOnlyTheTableOfGatesNamesClusterVersions(t *testing.T) {
	old := regexp.MustCompile(`(?m)^[^/\n]*\bV[01]\d(Risk|Scripts)?\b`) // outside comments
	allowed := []string{"strategy/version.go"}
	files := 0
	err := fs.WalkDir(repository, ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == "node_modules":
			return fs.SkipDir
		case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || allows(allowed, path):
			return nil
		}
		files++
		if name := old.FindString(read(t, path)); name != "" {
			t.Errorf("%s names %s", path, name)
		}
		return nil
	})
	if err != nil || files < 500 {
		t.Errorf("%d files read, %v", files, err)
	}
}
