// Package release has the numbers of Hedgehog's releases, and names the versions of its builds.
package release

import (
	"strings"

	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"
)

// next is the version that the next release will have.
const next = "0.15.0"

// cutoff records that the nodes of releases after last refuse those of releases before oldest.
type cutoff struct{ last, oldest string }

// cutoffs has an entry for each release since 0.9, in order. The oldest release is the first with the cluster version of last.
var cutoffs = []cutoff{
	{last: "0.9", oldest: "0.7"},
	{last: "0.10", oldest: "0.10"},
	{last: "0.11", oldest: "0.11"},
	{last: "0.12", oldest: "0.12"},
	{last: "0.13", oldest: "0.13"},
	{last: "0.14", oldest: "0.14"},
}

// numbers has the number of each release by the first seven digits of its commit.
var numbers = map[string]string{
	"b596399": "0.1",
	"8bdc121": "0.2",
	"95bd857": "0.3",
	"520b5db": "0.4",
	"ba533b9": "0.5",
	"af35d8b": "0.6",
	"1f97544": "0.7",
	"19ef931": "0.8",
	"29fa757": "0.9",
	"e8ec4f4": "0.10",
	"ef3dd6c": "0.11",
	"c3776e9": "0.12",
	"c316af0": "0.13",
	"b812b6f": "0.14",
}

// Version returns the version of a build, given the one that Go has recorded for its module. A tag such as v0.5.0
// gives 0.5.0. Other commits give prereleases of the next release, which sort by the time of the commit:
// 0.5.0-dev.20261227093000-1a2b3c4. A build that does not know its commit is 0.5.0-dev.
func Version(moduleVersion string) string {
	if moduleVersion == "" || moduleVersion == "(devel)" {
		return next + "-dev"
	}
	committed, err := module.PseudoVersionTime(moduleVersion)
	if err != nil {
		return strings.TrimPrefix(moduleVersion, "v")
	}
	rest, metadata, modified := strings.Cut(moduleVersion, "+")
	version := next + "-dev." + committed.Format(module.PseudoVersionTimestampFormat) + "-" + commit(rest)
	if modified {
		version += "+" + metadata
	}
	return version
}

// Number returns the number of the release whose commit the version ends with, such as 0.4 for
// 0.0.0-20261226075557-520b5dbf5489. It returns "" for other versions, and for builds of modified sources.
func Number(version string) string {
	if strings.Contains(version, "+") {
		return ""
	}
	return numbers[commit(version)]
}

// Name returns a version as users read it: its Number if it has one, and otherwise the version itself.
func Name(version string) string {
	if number := Number(version); number != "" {
		return number
	}
	return version
}

// Same reports whether a and b name the same version. 0.5 and 0.5.0 do.
func Same(a, b string) bool {
	a, b = Name(a), Name(b)
	return a == b || a+".0" == b || a == b+".0"
}

// Through returns the latest release that a cluster of the version from can be upgraded to node by node, if nodes of the
// version to are known to refuse it. It returns "" if they accept it, or if one of the two is no version number.
func Through(from, to string) string {
	from, to = "v"+Name(from), semver.MajorMinor("v"+Name(to))
	for _, c := range cutoffs {
		if semver.IsValid(from) && semver.Compare(from, "v"+c.oldest) < 0 && semver.Compare(to, "v"+c.last) > 0 {
			return c.last
		}
	}
	return ""
}

// commit returns up to seven characters after the version's last hyphen.
func commit(version string) string {
	id := version[strings.LastIndex(version, "-")+1:]
	return id[:min(7, len(id))]
}
