GO  ?= go
BIN := bin/hedgehog

# The program, tests and tools are compiled with the settings of a release, so they share the build cache. The tag
# makes Arrow use the standard library's JSON package instead of a large one of its own. Debug information would take a
# tenth of the compiler's time; stack traces and profiles do not need it.
BUILD_FLAGS := -trimpath -tags=arrow_json_stdlib -gcflags=all=-dwarf=false
export GOFLAGS := $(BUILD_FLAGS) $(filter-out $(BUILD_FLAGS),$(shell $(GO) env GOFLAGS 2>/dev/null))
export CGO_ENABLED := 0
export GO

.PHONY: help help-all build run cluster cluster-kill cluster-start cluster-stop test test-slow test-all lint verify check nightly page \
  install clean

HELP = awk -F':.*\#\# ' '/^[a-z-]+:.*\#\# / {printf "  make %-16s %s\n", $$1, $$2}'
help:
	@$(HELP) Makefile

build: ## build bin/hedgehog
	$(GO) build -buildvcs=auto -o $(BIN) ./cmd/hedgehog

run: build ## run one node that trades on a simulated exchange
	@deploy/local/run.sh

# In the foreground; the other targets of the cluster are for another terminal.
cluster: build ## run three nodes that trade on a simulated exchange; DISTANCE=250ms makes it a far one
	@deploy/local/cluster.sh up

cluster-kill: ## kill -9 node N of make cluster (N=2)
	@deploy/local/cluster.sh kill $(N)

cluster-start: ## start node N of make cluster again (N=2)
	@deploy/local/cluster.sh start $(N)

cluster-stop: ## stop all that make cluster has started
	@deploy/local/cluster.sh stop

# Tests wait half of the time, so more of them run at once than there are processors. With still more, clusters and browsers
# stall for seconds. The slowest packages start first. make lint runs vet.
GOTESTSUM  = bin/tools/gotestsum --format pkgname --format-hide-empty-pkg
TEST_FLAGS = -vet=off -timeout 90m -p $$(($$(getconf _NPROCESSORS_ONLN) + 1)) -parallel 4 -run '$(TESTS)'
SLOWEST    = ./node/integration ./cmd/hedgehog/e2e ./node/web
PACKAGES  ?=
TESTS     ?=
# Compilers, linters and tests are faster if they collect garbage less often.
build test test-slow test-all race race-packages race-0 race-1 race-2 race-3 lint verify: export GOGC ?= 400
# Property tests draw the same values each time. RAPID_SEED=0 draws new ones.
export RAPID_SEED ?= 1
# With -short, rapid runs a fifth of its checks and half of its steps. These values make up for that.
test: export RAPID_CHECKS ?= 500
test: export RAPID_STEPS ?= 60

# With an empty build cache, go test would be silent for minutes. It reports any error of the compiler.
PROGRESS = { n=0; while read -r _; do n=$$((n + 1)); [ $$((n % 25)) != 0 ] || echo "  $$n packages"; done; }
test: ## run the quick tests, including a cluster of real processes
	@echo "Compiling the program"
	@$(GO) build -v ./cmd/hedgehog/program 2>&1 | $(PROGRESS)
	@echo "Compiling the test runner"
	@$(MAKE) --silent bin/tools/gotestsum
	@echo "Running the quick tests; make test-slow has the others"
	@packages=$(if $(PACKAGES)$(TESTS),'$(or $(PACKAGES),./...)',$$(.ci/tier quick)) && \
	  $(GOTESTSUM) --hide-summary skipped -- -short $(TEST_FLAGS) $$packages

test-slow: bin/tools/gotestsum ## run the tests that make test leaves out or shortens
	slow=$$(.ci/tier slow) && $(GOTESTSUM) -- $(TEST_FLAGS) -exec "'$(CURDIR)/.ci/tier' rest" $(SLOWEST) $$slow

test-all: bin/tools/gotestsum $(if $(PACKAGES)$(TESTS),,test-modules) ## run all tests, or those in PACKAGES that match TESTS
	$(GOTESTSUM) -- $(TEST_FLAGS) $(or $(PACKAGES),$(SLOWEST) ./...)

lint: bin/tools/lint lint-modules ## run all linters; SINCE=commit: only on what has changed
	@.ci/lint $(SINCE)

BASE ?= main
verify: ## check what has changed since BASE (main), within ten minutes
	@.ci/verify '$(BASE)'

check: format build lint page-check test test-slow test-modules race ## check everything, as CI does

nightly: ## run the long checks, or continue them; BATCH (1) chooses the seeds, and PARTS the parts
	@.ci/nightly $(BATCH) $(PARTS)

# The built page is committed, so only those who change its sources need npm.
page: page-modules ## rebuild the page after a change of its sources (needs npm)
	npm --prefix node/web run --silent build -- --logLevel warn

# Only a missing program is built: a user who may write to PREFIX need not be able to build. RUN is the
# program for this machine, where BIN is for another one.
PREFIX ?= /usr/local
SHARE   = $(DESTDIR)$(PREFIX)/share
RUN     = $(BIN)
install: ## install the program, its manual pages and completions below PREFIX (/usr/local)
	@[ -x $(BIN) ] || $(MAKE) --no-print-directory build
	install -d $(DESTDIR)$(PREFIX)/bin
	install -m 755 $(BIN) $(DESTDIR)$(PREFIX)/bin/hedgehog
	$(RUN) man --dir $(SHARE)/man/man1
	install -d $(SHARE)/bash-completion/completions $(SHARE)/zsh/site-functions $(SHARE)/fish/vendor_completions.d
	$(RUN) completion bash > $(SHARE)/bash-completion/completions/hedgehog
	$(RUN) completion zsh > $(SHARE)/zsh/site-functions/_hedgehog
	$(RUN) completion fish > $(SHARE)/fish/vendor_completions.d/hedgehog.fish

clean: ## remove what was built and the data of local runs
	@if deploy/local/cluster.sh running; then echo "the cluster runs; stop it first: make cluster-stop" >&2; exit 1; fi
	rm -rf bin dist .hedgehog .hedgehog-* .cluster node/web/node_modules

help-all: ## also list the targets for single checks, measurements and releases
	@$(HELP) $(MAKEFILE_LIST)

include .ci/checks.mk deploy/release.mk
