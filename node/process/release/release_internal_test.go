package release

import (
	"maps"
	"os"
	"regexp"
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
		Version("v0.0.0-20261227093000-ffffffffffff"),
		Version("v0.0.0-20261227093001-000000000000"),
		next,
	}
	for _, number := range numbers {
		if semver.Compare("v"+number, "v"+ascending[0]) >= 0 {
			t.Errorf("release %s is not before %s: raise next", number, ascending[0])
		}
	}
	for i, later := range ascending[1:] {
		if semver.Compare("v"+ascending[i], "v"+later) >= 0 {
			t.Errorf("%s is not before %s", ascending[i], later)
		}
	}
}

func TestName(t *testing.T) {
	for version, want := range map[string]string{
		"0.0.0-20261201003700-b5963995944a":       "0.1",
		"0.0.0-20261226075557-520b5dbf5489":       "0.4",
		"0.5.0-dev.20261227125233-ba533b9":        "0.5",
		"8bdc121":                                 "0.2",
		"0.0.0-20261226075557-520b5dbf5489+dirty": "0.0.0-20261226075557-520b5dbf5489+dirty",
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
		{"0.4", "0.0.0-20261226075557-520b5dbf5489", true},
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

func TestThrough(t *testing.T) {
	for _, tt := range []struct{ from, to, want string }{
		{"0.9.0", "0.10.0", ""},
		{"0.7.0-dev.20261228201000-1f97544", "0.10.0", ""},
		{"0.7.0-dev.20261228101000-0123456", "0.10.0", "0.9"},
		{"0.6.0", "0.10", "0.9"},
		{"af35d8b", "0.10.0-dev", "0.9"},
		{"0.0.0-20261226075557-520b5dbf5489+dirty", "2.0", "0.9"},
		{"0.6.0", "0.9.0", ""},
		{"0.6.0", "0.9.1", ""},
		{"0.5.0", "29fa757", ""},
		{"dev", "0.10.0", ""},
		{"", "0.10.0", ""},
		{"0.6.0", "dev", ""},
		{"0.10.0", "0.11.0", ""},
		{"0.10.0-dev.20261231050000-e8ec4f4", "0.11.0-dev", ""},
		{"29fa757", "0.11.0-dev", "0.10"},
		{"0.7.0", "0.11.0", "0.10"},
		{"0.6.0", "0.11.0", "0.9"},
		{"0.9.0", "e8ec4f4", ""},
		{"e8ec4f4", "0.12.0-dev", "0.11"},
		{"ef3dd6c", "0.12.0-dev", ""},
		{"ef3dd6c", "0.13.0-dev", "0.12"},
		{"c3776e9", "0.13.0-dev", ""},
		{"c3776e9", "0.14.0-dev", "0.13"},
		{"c316af0", "0.14.0-dev", ""},
		{"c316af0", "0.15.0-dev", "0.14"},
		{"b812b6f", "0.15.0-dev", ""},
	} {
		if got := Through(tt.from, tt.to); got != tt.want {
			t.Errorf("Through(%q, %q) = %q, want %q", tt.from, tt.to, got, tt.want)
		}
	}
}

func TestCutoffsEndWithTheLatestRelease(t *testing.T) {
	last := cutoffs[len(cutoffs)-1].last
	for _, number := range numbers {
		if semver.Compare("v"+number, "v"+last) > 0 {
			t.Errorf("release %s is after %s: add a cutoff, and raise strategy.Oldest", number, last)
		}
	}
}

func TestChangelogHasTheSameReleases(t *testing.T) {
	text, err := os.ReadFile("../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	listed := map[string]string{}
	for _, row := range regexp.MustCompile(`(?m)^\| ([0-9.]+) \| ([0-9a-f]{7}) \|$`).FindAllStringSubmatch(string(text), -1) {
		listed[row[2]] = row[1]
	}
	if !maps.Equal(listed, numbers) {
		t.Errorf("CHANGELOG.md has %v, want %v", listed, numbers)
	}
}
