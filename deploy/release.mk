# Targets that make a release, and test it with earlier ones. The Makefile includes this file.

.PHONY: release record-release screenshots package-check upgrade-check

PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64
release: ## build archives and Debian packages for PLATFORMS in dist (needs GNU tar)
	deploy/release.sh dist $(PLATFORMS)

record-release: ## record what the commit stores, answers and takes as NAME (its id), for the tests of later releases
	$(GO) test -count=1 -run '^TestReleased' ./node ./cmd/hedgehog/program ./cmd/hedgehog/backtest -record $(or $(NAME),$$(git rev-parse --short=7 HEAD))

PICTURES ?= docs/pictures
screenshots: page ## make the manual's pictures in PICTURES (docs/pictures), after AFTER (3m) of trading
	$(MAKE) --silent build
	HEDGEHOG=$(abspath bin/hedgehog) $(GO) test -count=1 -timeout 30m -run '^TestScreenshots$$' ./node/web -screenshots $(abspath $(PICTURES)) -screenshots-after $(or $(AFTER),3m)

package-check: bin/e2e.test ## build this machine's Debian package and test it, if dpkg-deb is installed
ifneq ($(shell command -v dpkg-deb 2>/dev/null),)
	nice deploy/release.sh bin/package linux/$$($(GO) env GOHOSTARCH)
	$(E2E) -test.v -test.run '^Test(Packaged|Unit)' -package "$(CURDIR)"/bin/package/*.deb
else
	@echo "dpkg-deb is not installed: skipping the package's tests" >&2
endif

# Nodes of each release in RELEASED, which is built from the repository's history, in one cluster with new ones.
# The cluster that is upgraded from the last one runs on until its nodes have compared their replicas twice.
RELEASED ?= 8bdc121 95bd857 520b5db ba533b9 af35d8b 1f97544 19ef931
upgrade-check: $(RELEASED:%=upgrade-check-%) ## run clusters of new nodes and those of each commit in RELEASED that the history has

upgrade-check-%: bin/e2e.test
	@.ci/upgrade-check $* $(if $(filter $*,$(lastword $(RELEASED))),-after-upgrade 25s)

bin/hedgehog-%:
	@.ci/build-commit $*
