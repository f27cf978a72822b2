GO    ?= go
BIN   := bin/hedgehog
BENCH ?= .

.DEFAULT_GOAL := help
.PHONY: help build run test check format lint fuzz bench clean

help: ## show this list
	@awk -F':.*## ' '/^[a-z-]+:.*## / {printf "  make %-14s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

build: ## build bin/hedgehog
	$(GO) build -trimpath -buildvcs=auto -o $(BIN) ./cmd/hedgehog

# The built page is committed, so only those who change its sources need npm.
PAGE_MODULES := node/web/node_modules/.package-lock.json
PAGE_BUILD   := npm --prefix node/web run --silent build -- --logLevel warn
.PHONY: page page-modules page-check
page: page-modules ## build the page again after a change of its sources (needs npm)
	$(PAGE_BUILD)

page-modules: $(PAGE_MODULES)

$(PAGE_MODULES): node/web/package.json node/web/package-lock.json
	npm --prefix node/web ci --no-audit --no-fund --loglevel error
	@touch $@

page-check: ## test the page's sources, and check that the built page is current, if npm is installed
	@command -v npm >/dev/null || { echo "npm is not installed: skipping the page's checks" >&2; exit 0; }; \
	$(MAKE) --silent page-modules && npm --prefix node/web run --silent check || exit; \
	built=$$(mktemp -d); trap 'rm -rf "$$built"' EXIT; \
	$(PAGE_BUILD) --outDir "$$built" || exit; \
	diff -rq "$$built" node/web/dist/page || { echo "the built page is out of date: run make page, and commit node/web/dist" >&2; exit 1; }

.PHONY: screenshots
PICTURES ?= docs/pictures
screenshots: page ## make the manual's pictures in PICTURES (docs/pictures), after AFTER (3m) of trading
	$(MAKE) --silent build
	HEDGEHOG=$(abspath bin/hedgehog) $(GO) test -count=1 -timeout 30m -run '^TestScreenshots$$' ./node/web -screenshots $(abspath $(PICTURES)) -screenshots-after $(or $(AFTER),3m)

run: build ## run one node that trades on a simulated exchange
	@deploy/local/run.sh

# In the foreground; the other targets of the cluster are for another terminal.
.PHONY: cluster cluster-kill cluster-start cluster-stop failover
cluster: build ## run three nodes that trade on a simulated exchange
	@deploy/local/cluster.sh up

cluster-kill: ## kill -9 node N of make cluster (N=2)
	@deploy/local/cluster.sh kill $(N)

cluster-start: ## start node N of make cluster again (N=2)
	@deploy/local/cluster.sh start $(N)

cluster-stop: ## stop all that make cluster has started
	@deploy/local/cluster.sh stop

failover: build $(BESIDE:%=bin/hedgehog-%) ## measure takeovers: KILLS (20) of followers and of leaders, DRAINS (20); BESIDE=commit compares with a release
	@RELEASE=$(BESIDE:%=bin/hedgehog-%) deploy/local/failover.sh

# gotestsum ends with a summary: failed tests with their output, and skipped ones with their reasons unless SUMMARY hides them.
TEST = $(GO) tool gotestsum --format pkgname --format-hide-empty-pkg $(SUMMARY) --

# Tests wait half of the time, so there are more packages and tests at a time than processors. With still more, clusters
# and browsers would stall for seconds. The packages that take longest begin first. make lint runs vet's analyzers.
TEST_ALL = $(TEST) -vet=off $(AT_A_TIME) $(PACKAGES)
AT_A_TIME = -p $$(($$(getconf _NPROCESSORS_ONLN) + 1)) -parallel 4
PACKAGES ?= ./node ./cmd/hedgehog/e2e ./node/web ./...
TESTS    ?= .

# Without inlining, debug information and threads, our packages compile in half the time.
QUICK = -l -dwarf=false -c=1

# Property tests draw the same values each time. RAPID_SEED=0 draws new ones.
export RAPID_SEED ?= 1

.PHONY: test-all
test: SUMMARY = --hide-summary skipped
test: PACKAGES = ./cmd/hedgehog ./cmd/hedgehog/exchange ./cmd/hedgehog/backtest $$($(GO) list ./... | grep -vE '^hedgehog/node$$|/(e2e|simulation|checkertest)$$')
test: AT_A_TIME = -p $$(($$(getconf _NPROCESSORS_ONLN) * 2)) -parallel 8
test: export GOGC ?= 400
test: ## run the tests, but for the longest, those of ./node, the simulation and those with real processes
	$(TEST_ALL) -short -gcflags='hedgehog/...=$(QUICK)'

test-all: ## run all tests, or those in PACKAGES that match TESTS
	$(TEST_ALL) -timeout 20m -run '$(TESTS)'
	$(GO) -C $(GOBINANCE) test -mod=mod ./...

.PHONY: record-release
record-release: ## record what the commit stores, answers and takes as NAME (its id), for the tests of later releases
	$(GO) test -count=1 -run '^TestReleased' ./node ./cmd/hedgehog/program ./cmd/hedgehog/backtest -record $(or $(NAME),$$(git rev-parse --short=7 HEAD))

# The first half only computes. The second runs in real time and often waits, so .ci/run has the first one run meanwhile.
.PHONY: check-computed check-timed
check: check-computed check-timed ## everything that has to hold before a commit
check-computed: SEEDS = 10
check-computed: format lint vulnerabilities page-check simulate simulate-okx simulate-lasting simulate-signals
check-timed: build race test-all
	$(MAKE) --jobs 3 faults upgrade-check package-check

.PHONY: nightly
nightly: fuzz mutants ## what takes too long for each commit: fuzzers, mutants and hundreds of seeds
	for okx in false true; do for kind in SEEDS=100 'SEEDS=52 LASTING=true' 'SEEDS=100 SIGNALS=true'; do \
	  $(MAKE) simulate OKX=$$okx $$kind || exit; \
	done; done

# Several targets run the tests of these two packages. go test would link them each time, which takes seconds.
SIMULATE = cd node/simulation && ../../bin/simulation.test -test.v -test.run '^TestSeeds$$'
E2E      = cd cmd/hedgehog/e2e && ../../../bin/e2e.test -test.timeout 10m
.PHONY: bin/simulation.test bin/e2e.test
bin/simulation.test:
	$(GO) test -c -vet=off -o $@ ./node/simulation

bin/e2e.test:
	$(GO) test -c -vet=off -o $@ ./cmd/hedgehog/e2e

format:
	@files=$$(gofmt -l $$(git ls-files '*.go')); \
	if [ -n "$$files" ]; then echo "not formatted (run gofmt -w): $$files" >&2; exit 1; fi

# Modules of their own, so that only a benchmark needs NATS, and only a test go-binance. Their go.mod follow ours by
# -mod=mod.
NATS      := cluster/forward/bench
GOBINANCE := exchange/sim/binanceserver/gobinance

# .ci/lint has the analyzers of go vet and staticcheck. Those in NEW_CHECKS apply to new code only.
NEW_CHECKS := errcheck,errorlint,exhaustive,scannererr
.PHONY: lint-new lint-modules
# The analyzers need compiled packages, and take those of make test.
lint lint-new: export GOFLAGS := $(GOFLAGS) '-gcflags=hedgehog/...=$(QUICK)'
lint lint-new: export GOGC ?= 400
lint-modules:
	@for module in $(NATS) $(GOBINANCE); do $(GO) -C $$module list -mod=mod -test -deps ./... >/dev/null || exit; done

lint-new: lint-modules ## run the linters that apply to new Go, TypeScript and shell code
	.ci/lint-new $(NEW_CHECKS) . $(NATS) $(GOBINANCE)

lint: lint-new ## run all linters
	lint=$$($(GO) tool -n lint) && for module in . $(NATS) $(GOBINANCE); do \
	  (cd $$module && "$$lint" -checks inherit,-$$(echo $(NEW_CHECKS) | sed 's/,/,-/g') ./...) || exit; \
	done
	@if command -v mypy >/dev/null && command -v pyflakes3 >/dev/null; then \
	  pyflakes3 data/backtest/peers && mypy --strict --ignore-missing-imports --cache-dir /dev/null data/backtest/peers; \
	else \
	  echo "mypy or pyflakes3 is not installed: skipping the checks of Python" >&2; \
	fi

# A new report says nothing about the commit, so it does not fail the check. The query fails at once without the database, the
# scan only after half a minute.
.PHONY: vulnerabilities
vulnerabilities: ## report known vulnerabilities that the program can reach, if their database can be
	@$(GO) tool govulncheck -mode query -json hedgehog@v0.1.0 >/dev/null && $(GO) tool govulncheck ./cmd/hedgehog || \
	  echo "see above: a vulnerability was found, or the database was not reached" >&2

# Only packages that start goroutines, themselves or in their tests. Those of other modules are left out, and so are the tests
# of the whole program, whose nodes do what those of ./node do.
CONCURRENT = $$(git grep -lE '^[[:space:]]*go [a-z]|\.Go\(' -- '*.go' ':!$(NATS)' ':!$(GOBINANCE)' ':!cmd/hedgehog/e2e' ':(exclude,glob)cmd/hedgehog/*' | xargs -n 1 dirname | sort -u | sed 's|^|./|')
# -race also checks unsafe pointers. In SQLite and the compressors, that would double the time. SQLite's translated C is not
# instrumented at all: its memory is outside of Go's heap, where the detector sees nothing.
UNCHECKED = $(foreach p,modernc.org/... github.com/klauspost/compress/...,-gcflags=$p=-d=checkptr=0) \
  $(foreach p,modernc.org/sqlite/lib modernc.org/libc,-gcflags='$p=-d=checkptr=0 -race=false')
.PHONY: race
race: export RAPID_CHECKS = 10
race: export GORACE = atexit_sleep_ms=0
race: ## run the tests of concurrent code with the race detector, but for the longest
	CGO_ENABLED=1 $(TEST) -race $(UNCHECKED) -gcflags='hedgehog/...=$(QUICK)' -vet=off -p 3 -parallel 4 -short -count=1 -timeout 20m \
	  -exec "'$(CURDIR)/.ci/race-exec'" ./node ./node/simulation $(CONCURRENT)

# Every fuzz target for a moment: its seeds and some thousand more. A number of runs, since a
# target whose time ends in the wrong moment is reported as failed. Only the coverage of our own code guides the
# fuzzer: go test -fuzz would compile all libraries again.
FUZZTIME ?= 2000x
# Of whole requests to a node and of processes, each of which takes as long as a hundred of the others.
FUZZREQUESTS ?= 300x
fuzz: ## fuzz every parser of outside bytes for FUZZTIME (2000x)
	@mkdir -p bin; binary=$$PWD/bin/fuzz.test; cache=$$($(GO) env GOCACHE)/fuzz/hedgehog; log=$$(mktemp); \
	trap 'rm -f "$$binary" "$$log"' EXIT; \
	for dir in $$(git grep -l '^func Fuzz' -- '*_test.go' | xargs -n 1 dirname | sort -u); do \
	  $(GO) test -c -vet=off -gcflags='hedgehog/...=$(QUICK) -d=libfuzzer' -o "$$binary" "./$$dir" || exit 1; \
	  for target in $$(cat "$$dir"/*_test.go | grep -o '^func Fuzz[A-Za-z0-9_]*' | cut -c6-); do \
	    echo "fuzz $$target"; \
	    runs=$(FUZZTIME); case $$target in FuzzRequests|FuzzScript) runs=$(FUZZREQUESTS) ;; esac; \
	    (cd "$$dir" && "$$binary" -test.run '^$$' -test.fuzz "^$$target\$$" -test.fuzztime $$runs \
	      -test.fuzzcachedir "$$cache/$$dir") >"$$log" 2>&1 || { cat "$$log"; exit 1; }; \
	  done; \
	done

# Whole clusters on a virtual clock and network; docs/reliability.md.
SEEDS   ?= 300
OKX     ?= false
LASTING ?= false
SIGNALS ?= false
.PHONY: simulate simulate-okx simulate-lasting simulate-signals mutants
simulate simulate-okx simulate-lasting simulate-signals: bin/simulation.test
simulate: ## run clusters in the simulation, of the seeds 1 to SEEDS (300); OKX=true: in OKX's protocol; LASTING=true: with faults that stay; SIGNALS=true: with signals
	$(SIMULATE) -okx=$(OKX) -lasting=$(LASTING) -signals=$(SIGNALS) -seeds $(SEEDS)
ifneq ($(SIGNALS),true)
	$(SIMULATE) -okx=$(OKX) -lasting=$(LASTING) -busy -seeds $$(($(SEEDS) / 5))
endif

simulate-okx:
	$(SIMULATE) -okx -seeds 5

# Each lasting fault alone, and in Binance's protocol also with a second one.
simulate-lasting:
	$(SIMULATE) -lasting -seeds 26
	$(SIMULATE) -lasting -okx -seeds 13

simulate-signals:
	$(SIMULATE) -signals -seeds 3
	$(SIMULATE) -signals -okx -seeds 3

mutants: ## show that the simulation finds deliberate faults in the code
	$(GO) test -count=1 -timeout 0 -run '^TestEveryMutantIsFound$$' -v ./strategy/trader ./node/simulation -mutants .

# A cluster in network namespaces while faults befall it; it skips without root. The
# same SEED draws the same faults. The run of make check is short and its seed fixed.
MINUTES ?= 30
NODES   ?= 3
SYMBOLS ?= 0
SEED    ?= 1
PROFILE ?= local
FAULTS   = $(E2E) -test.v -test.run '^TestSoak$$' -okx=$(OKX) -profile $(PROFILE)
.PHONY: soak faults
soak faults: bin/e2e.test
soak: ## run a cluster under faults for MINUTES (30) with NODES (3 or 5) and SYMBOLS (up to 20), drawn from SEED (1), with PROFILE (local or lan); OKX=true as above
	$(FAULTS) -test.timeout $$(($(MINUTES) + 15))m -soak $(MINUTES)m -nodes $(NODES) -symbols $(SYMBOLS) -seed $(SEED)

faults: PROFILE = lan
faults: ## the same for two to three minutes, with the profile lan
	$(FAULTS) -soak 45s

# Nodes of each release in RELEASED, which is built from the repository's history, in one cluster with new ones.
# The cluster that is upgraded from the last one runs on until its nodes have compared their replicas twice.
RELEASED ?= 8bdc121 95bd857 520b5db ba533b9
.PHONY: upgrade-check
upgrade-check: $(RELEASED:%=upgrade-check-%) ## run clusters of new nodes and those of each commit in RELEASED that the history has

upgrade-check-%: bin/e2e.test
	@git cat-file -e '$*^{commit}' 2>/dev/null || \
	  { echo "the history has no commit $*: skipping the test of its nodes with new ones" >&2; exit 0; }; \
	$(MAKE) --silent bin/hedgehog-$* && \
	$(E2E) -test.run '^TestReleasedAndNewNodes' -released "$(CURDIR)/bin/hedgehog-$*" $(if $(filter $*,$(lastword $(RELEASED))),-after-upgrade 25s)

# The program of a commit, built with the current Raft libraries. Some module proxies do not serve those of the releases.
RAFT = $$($(GO) list -m -f '-require={{.Path}}@{{.Version}}' $(addprefix github.com/hashicorp/,raft raft-wal go-metrics)) \
  $$(sed -n 's/^exclude \(.*\) /-exclude=\1@/p' go.mod)
bin/hedgehog-%:
	@source=$$(mktemp -d); trap 'rm -rf "$$source"' EXIT; \
	git archive $* | tar x -C "$$source" && cat go.sum >>"$$source/go.sum" && $(GO) -C "$$source" mod edit $(RAFT) && \
	nice $(GO) -C "$$source" build -trimpath -buildvcs=false \
	  -ldflags '-X hedgehog/cmd/hedgehog/program.release=$*' -o "$(CURDIR)/$@" ./cmd/hedgehog

bench: ## measure; BENCH=regexp chooses
	$(GO) test -run '^$$' -bench '$(BENCH)' -benchmem ./...
	$(GO) -C $(NATS) test -mod=mod -run '^$$' -bench '$(BENCH)' -benchmem ./...

# AGED=directory keeps the generated data directories (1.5 GB), and uses them again.
.PHONY: bench-age
bench-age: ## measure a node on a data directory of five years; fails beyond 300 MB
	$(GO) test -run '^$$' -bench '^BenchmarkAge$$' -benchtime 1x -timeout 0 ./cmd/hedgehog/e2e $(if $(AGED),-aged $(abspath $(AGED)))

# Installs vectorbt in bin/peers with micromamba, unless PYTHON names an interpreter that has it. Release 0.4 is left out
# if the history does not have it.
PYTHON ?= bin/peers/bin/python
.PHONY: bench-peers
bench-peers: build ## measure scripts beside vectorbt and release 0.4, RUNS (3) times each
	@command -v $(PYTHON) >/dev/null || { \
	  command -v micromamba >/dev/null || { echo "install micromamba, or name a Python that has vectorbt: make bench-peers PYTHON=python3" >&2; exit 1; }; \
	  micromamba create -y -q -p $(CURDIR)/bin/peers -c conda-forge vectorbt=0.28; }
	@! git cat-file -e '520b5db^{commit}' 2>/dev/null || $(MAKE) --silent bin/hedgehog-520b5db
	$(GO) run ./data/backtest/peers -program $(BIN) -released "$$(command -v bin/hedgehog-520b5db)" -python $(PYTHON) -runs $(or $(RUNS),3)

# Only a missing program is built: a user who may write to PREFIX need not be able to build. RUN is the
# program for this machine, where BIN is for another one.
PREFIX ?= /usr/local
SHARE   = $(DESTDIR)$(PREFIX)/share
RUN     = $(BIN)
.PHONY: install
install: ## install the program, its manual pages and completions below PREFIX (/usr/local)
	@[ -x $(BIN) ] || $(MAKE) --no-print-directory build
	install -d $(DESTDIR)$(PREFIX)/bin
	install -m 755 $(BIN) $(DESTDIR)$(PREFIX)/bin/hedgehog
	$(RUN) man --dir $(SHARE)/man/man1
	install -d $(SHARE)/bash-completion/completions $(SHARE)/zsh/site-functions $(SHARE)/fish/vendor_completions.d
	$(RUN) completion bash > $(SHARE)/bash-completion/completions/hedgehog
	$(RUN) completion zsh > $(SHARE)/zsh/site-functions/_hedgehog
	$(RUN) completion fish > $(SHARE)/fish/vendor_completions.d/hedgehog.fish

PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64
.PHONY: release
release: ## build archives and Debian packages for PLATFORMS in dist (needs GNU tar)
	deploy/release.sh dist $(PLATFORMS)

.PHONY: package-check
package-check: bin/e2e.test ## build this machine's Debian package and test it, if dpkg-deb is installed
	@if command -v dpkg-deb >/dev/null; then \
	  nice deploy/release.sh bin/package linux/$$($(GO) env GOHOSTARCH) && \
	  $(E2E) -test.v -test.run '^Test(Packaged|Unit)' -package "$(CURDIR)"/bin/package/*.deb; \
	else \
	  echo "dpkg-deb is not installed: skipping the package's tests" >&2; \
	fi

clean: ## remove what was built and the data of local runs
	@if deploy/local/cluster.sh running; then echo "the cluster runs; stop it first: make cluster-stop" >&2; exit 1; fi
	rm -rf bin dist .hedgehog .hedgehog-* .cluster node/web/node_modules
