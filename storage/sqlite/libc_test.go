package sqlite_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/mod/modfile"
)

// The driver is generated code that works only with the libc that it was generated for. Go would take any higher version silently.
func TestLibcIsTheOneThatTheDriverRequires(t *testing.T) {
	const libc = "modernc.org/libc"
	list := func(format, module string) string {
		cmd := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{with or .Replace .}}"+format+"{{end}}", module)
		cmd.Env = append(os.Environ(), "GOPROXY=off")
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("go list %s: %v", module, err)
		}
		return strings.TrimSpace(string(out))
	}
	path := list("{{.GoMod}}", "modernc.org/sqlite")
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	driver, err := modfile.ParseLax(path, content, nil)
	if err != nil {
		t.Fatal(err)
	}
	required := "none"
	for _, r := range driver.Require {
		if r.Mod.Path == libc {
			required = r.Mod.Version
		}
	}
	if used := list("{{.Version}}", libc); used != required {
		t.Errorf("we use %s %s, and the driver requires %s: correct go.mod", libc, used, required)
	}
}
