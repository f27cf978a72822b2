package release

import (
	"os"
	"strings"
	"testing"

	"golang.org/x/mod/semver"
)

func TestVersion(t *testing.T) {
	for recorded, want := range map[string]string{
		"":                                   next + "-dev",
		"(devel)":                            next + "-dev",
		"v0.5.0":                             "0.5.0",
		"v0.5.0-rc.1":                        "0.5.0-rc.1",
		"v0.5.0+dirty":                       "0.5.0+dirty",
		"v0.0.0-20261227093000-0123456789ab": next + "-dev.20261227093000-0123456",
		"v0.4.1-0.20261227093000-0123456789ab+dirty": next + "-dev.20261227093000-0123456+dirty",
	} {
		if got := Version(recorded); got != want {
			t.Errorf("Version(%q) = %q, want %q", recorded, got, want)
		}
	}
}

func TestBuildsSortBetweenReleases(t *testing.T) {
	ascending := []string{
		Last,
		Version("v0.0.0-20261227093000-ffffffffffff"),
		Version("v0.0.0-20261227093001-000000000000"),
		next,
	}
	for i, later := range ascending[1:] {
		if semver.Compare("v"+ascending[i], "v"+later) >= 0 {
			t.Errorf("%s is not before %s", ascending[i], later)
		}
	}
}

func TestName(t *testing.T) {
	for version, want := range map[string]string{
		"0.0.0-20270105120000-25d8b00c0123":       "0.16",
		"0.16.0-dev.20270105120000-25d8b00":       "0.16",
		"25d8b00":                                 "0.16",
		"0.16.0-dev.20270105120000-25d8b00+dirty": "0.16.0-dev.20270105120000-25d8b00+dirty",
		"0.0.0-20261227093000-0123456789ab":       "0.0.0-20261227093000-0123456789ab",
		"0.5.0":                                   "0.5.0",
		"dev":                                     "dev",
		"-":                                       "-",
		"":                                        "",
	} {
		if got := Name(version); got != want {
			t.Errorf("Name(%q) = %q, want %q", version, got, want)
		}
	}
}

func TestSame(t *testing.T) {
	for _, tt := range []struct {
		a, b string
		want bool
	}{
		{"0.5", "0.5.0", true},
		{"0.16", "0.16.0-dev.20270105120000-25d8b00", true},
		{"dev", "dev", true},
		{"0.5", "0.5.1", false},
		{"0.5", "0.50", false},
		{"0.5", "0.5.0-dev", false},
		{"0.5.0", "0.5.0+dirty", false},
	} {
		if Same(tt.a, tt.b) != tt.want || Same(tt.b, tt.a) != tt.want {
			t.Errorf("Same(%q, %q): want %t in both orders", tt.a, tt.b, tt.want)
		}
	}
}

func TestRefuses(t *testing.T) {
	for _, tt := range []struct {
		newer, older string
		want         bool
	}{
		{"0.17.0", "0.16.0", false},
		{"0.17.0-dev", "0.16.0-dev.20270105120000-25d8b00", false},
		{"0.17.0-dev", "25d8b00", false},
		{"0.17.0", "0.17.0-dev", false},
		{"0.17.0", "0.16.0-dev.20270104120000-0123456", true},
		{"0.17.0-dev", "0.15.0-dev.20270103120000-39122b1", true},
		{"0.17", "0.15.0", true},
		{"2.0", "0.0.0-20261226075557-520b5dbf5489+dirty", true},
		{"0.16.1", "0.15.0", false},
		{"25d8b00", "0.15.0", false},
		{"0.17.0", "dev", false},
		{"0.17.0", "", false},
		{"dev", "0.15.0", false},
	} {
		if got := Refuses(tt.newer, tt.older); got != tt.want {
			t.Errorf("Refuses(%q, %q) = %t, want %t", tt.newer, tt.older, got, tt.want)
		}
	}
}

func TestChangelogNamesTheLastRelease(t *testing.T) {
	text, err := os.ReadFile("../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	if row := "| " + Last + " | " + lastCommit + " |"; !strings.Contains(string(text), row) {
		t.Errorf("CHANGELOG.md lacks the row %q", row)
	}
}
