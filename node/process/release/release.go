// Package release names the versions of Hedgehog's builds, and knows the number of the last release.
package release

import (
	"strings"

	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"
)

const (
	// next is the version that the next release will have.
	next = "0.17.0"
	// Last is the number of the last release, the only earlier one whose nodes can share a cluster with this one.
	Last = "0.16"
	// lastCommit has the first seven digits of its commit.
	lastCommit = "25d8b00"
)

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

// Number returns Last if the version ends with the commit of that release, as 0.16.0-dev.20270105120000-25d8b00 does.
// It returns "" for other versions, and for builds of modified sources.
func Number(version string) string {
	if strings.Contains(version, "+") || commit(version) != lastCommit {
		return ""
	}
	return Last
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

// Refuses reports whether nodes of the version newer are known to refuse those of the version older, because the last
// release lies between them. It returns false if one of the two is no version number.
func Refuses(newer, older string) bool {
	newer, older = semver.MajorMinor("v"+Name(newer)), "v"+Name(older)
	isBeforeLast := semver.IsValid(older) && semver.Compare(older, "v"+Last) < 0
	return isBeforeLast && semver.Compare(newer, "v"+Last) > 0
}

// commit returns up to seven characters after the version's last hyphen.
func commit(version string) string {
	id := version[strings.LastIndex(version, "-")+1:]
	return id[:min(7, len(id))]
}
