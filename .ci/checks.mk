# The parts of make verify, make check and make nightly, and the measurements. The Makefile includes this file.

.PHONY: format lint-modules test-modules vulnerabilities page-modules page-check race race-packages race-0 race-1 race-2 race-3 fuzz \
  simulate simulate-perpetuals simulate-owner matrix twins tight-money takeover chart-runs released-data seeds seeds-binance seeds-okx seeds-owner seeds-pairs \
  seeds-perpetuals seeds-futures matrix-futures seeds-okx-futures matrix-okx-futures seeds-ladders seeds-okx-ladders matrix-ladders \
  seeds-grids seeds-okx-grids matrix-grids matrix-single seeds-faults mutants soak lasting crash lasting-faults faults failover \
  bench bench-age bench-cost bench-peers uncalled nightly-parts release-check mixed-seeds FORCE

# go tool ignores -trimpath, and would compile the standard library again.
bin/tools/gotestsum:   TOOL = gotest.tools/gotestsum
bin/tools/govulncheck: TOOL = golang.org/x/vuln/cmd/govulncheck
bin/tools/lint:        TOOL = ./lint
bin/tools/%: FORCE
	@$(GO) -C .ci/tools build -buildvcs=false -o ../../$@ $(TOOL)

# Several targets run the tests of these two packages. go test would link them each time, which takes seconds.
# Like go test, the rules leave out debug information.
SIMULATE = cd node/simulation && ../../bin/simulation.test -test.v -test.run '^TestSeeds$$' $(DISTANCE:%=-distance %)
E2E      = cd cmd/hedgehog/e2e && ../../../bin/e2e.test -test.timeout 10m
bin/simulation.test: FORCE
	$(GO) test -c -vet=off -ldflags=-w -o $@ ./node/simulation

bin/e2e.test: FORCE
	$(GO) test -c -vet=off -ldflags=-w -o $@ ./cmd/hedgehog/e2e

# A module of its own, so that only a test needs go-binance. Its go.mod follows ours by -mod=mod.
GOBINANCE := exchange/sim/binanceserver/gobinance

format: ## list the Go files that need gofmt -w, and fail if there are any
	@! gofmt -l $$(git ls-files '*.go') | sed 's/$$/: not formatted: run gofmt -w on it/' | grep .

lint-modules:
	@$(GO) -C $(GOBINANCE) list -mod=mod -test -deps ./... >/dev/null

test-modules: ## run the tests of the other Go modules: the checks' own, and that with go-binance
	$(GO) -C .ci/tools test -vet=off ./...
	$(GO) -C $(GOBINANCE) test -mod=mod -vet=off ./...

VULNDB          ?= https://vuln.go.dev
VULNDB_REQUIRED ?= false
vulnerabilities: bin/tools/govulncheck ## fail if the program can reach a known vulnerability; VULNDB_REQUIRED=true: also without the database
	@.ci/vulnerabilities '$(VULNDB)' '$(VULNDB_REQUIRED)' $(or $(PACKAGES),./cmd/hedgehog)

page-modules: node/web/node_modules/.package-lock.json

node/web/node_modules/.package-lock.json: node/web/package.json node/web/package-lock.json
	npm --prefix node/web ci --no-audit --no-fund --loglevel error
	@touch $@

page-check: ## test the page's sources, and check that the built page is current, if npm is installed
	@.ci/page-check

race race-packages race-0 race-1 race-2 race-3: bin/tools/gotestsum
race: ## run the short tests of the cluster, the bus and trading with the race detector, or those of PACKAGES
	.ci/race '$(or $(PACKAGES),./cluster ./data/bus ./node/trading)' $(GOTESTSUM) -- -run '$(TESTS)'

# Other modules are left out, and so are the tests of the whole program, whose nodes do what those of ./node/integration do.
CONCURRENT = git grep -lE '^[[:space:]]*go [a-z]|\.Go\(' -- '*.go' ':!.ci' ':!$(GOBINANCE)' ':!node/integration' ':!node/simulation' \
  ':!cmd/hedgehog/e2e' ':!cmd/hedgehog/integration' | xargs -n 1 dirname | sort -u | sed 's|^|./|'
race-packages: ## the same for the packages that start goroutines; race-0 to race-3 each have a quarter of the two slowest
	.ci/race "$$($(CONCURRENT))" $(GOTESTSUM) --

race-0 race-1 race-2 race-3: race-%:
	QUARTER=$* .ci/race './node/integration ./node/simulation' $(GOTESTSUM) --

FUZZTIME     ?= 2000x
FUZZREQUESTS ?= 300x
fuzz: ## fuzz every parser of outside bytes for FUZZTIME (2000x)
	@.ci/fuzz $(FUZZTIME) $(FUZZREQUESTS)

# Whole clusters on a virtual clock and network; docs/design/reliability.md.
FROM    ?= 1
SEEDS   ?= 300
OKX     ?= false
PROTOCOL = $(if $(filter true,$(OKX)),okx,binance)
LASTING ?= false
SIGNALS ?= false
simulate simulate-perpetuals simulate-owner mixed-seeds matrix: bin/simulation.test
simulate: ## run clusters in the simulation, of the seeds FROM (1) to SEEDS (300); OKX=true: in OKX's protocol; LASTING=true: with faults that stay; SIGNALS=true: with signals; DISTANCE=350ms: with that round trip to the exchange
	$(SIMULATE) -protocol $(PROTOCOL) -lasting=$(LASTING) -signals=$(SIGNALS) -from $(FROM) -seeds $(SEEDS)
ifneq ($(SIGNALS),true)
	$(SIMULATE) -protocol $(PROTOCOL) -lasting=$(LASTING) -busy -seeds $$(($(SEEDS) / 5))
endif

mixed-seeds: ## run seeds of many kinds for 90 seconds, as make verify does
	@.ci/mixed-seeds 90

OWNER ?= 100
PATIENT ?= 40
simulate-owner: ## let a random owner give commands, in the histories up to OWNER (100), and a patient one up to PATIENT (40)
	$(SIMULATE) -test.timeout 0 -owner -from $(FROM) -seeds $(OWNER)
	$(SIMULATE) -test.timeout 0 -owner -patient -seeds $(PATIENT)
	$(SIMULATE) -test.timeout 0 -owner -moving -seeds $$(($(OWNER) / 10))
	$(SIMULATE) -test.timeout 0 -owner -control -seeds $$(($(OWNER) / 10))
	$(SIMULATE) -test.timeout 0 -owner -control -protocol okx -seeds $$(($(OWNER) / 20))
	$(SIMULATE) -test.timeout 0 -owner -control -protocol binance-futures -seeds $$(($(OWNER) / 20))
	$(SIMULATE) -test.timeout 0 -owner -control -patient -seeds $$(($(PATIENT) / 10))

simulate-perpetuals: ## paper trade perpetuals: SEEDS (300) with failovers, and all their rows of the matrix
	$(SIMULATE) -protocol paper-okx -seeds $(SEEDS)
	$(SIMULATE) -test.run '^TestMatrix$$' -fault '.*' -protocol paper-okx

matrix: ## test every protection under every fault, in both protocols, and some on a single node
	$(SIMULATE) -test.run '^TestMatrix$$' -single -fault '.*' -protocol okx -row 'stop-loss|trailing stop|script exit|max age|daily loss'
	$(SIMULATE) -test.run '^TestMatrix$$' -fault '.*'
	$(SIMULATE) -test.run '^TestMatrix$$' -fault '.*' -protocol okx
	$(SIMULATE) -test.run '^TestMatrix$$' -distance 350ms -fault 'all nodes down and back'
	$(SIMULATE) -test.run '^TestMatrix$$' -distance 350ms -fault 'slow period' -protocol okx
	$(SIMULATE) -test.run '^TestMatrix$$' -fault '.*' -protocol paper-okx -row '.* (stop-loss|trailing stop|script exit|margin stop|liquidation|daily loss)'

# The parts of make nightly. The workflow runs each in a job of its own.
SEED_PARTS := seeds-binance seeds-okx seeds-owner seeds-pairs seeds-perpetuals seeds-futures matrix-futures \
  seeds-okx-futures matrix-okx-futures seeds-ladders seeds-okx-ladders matrix-ladders seeds-grids seeds-okx-grids matrix-grids \
  matrix-single seeds-faults
NIGHTLY_PARTS := race-packages race-0 race-1 race-2 race-3 fuzz twins tight-money takeover chart-runs matrix $(SEED_PARTS) \
  faults lasting-faults released-data vulnerabilities
# These run before a release, and if their own files have changed since BASE.
RELEASE_PARTS := mutants uncalled upgrade-check package-check systemd-check image-check
PARTS          = $(NIGHTLY_PARTS) $(if $(filter true,$(FOR_RELEASE)),$(RELEASE_PARTS),$(shell .ci/release-parts '$(BASE)'))
nightly-parts: ## list the parts of make nightly; FOR_RELEASE=true: those of make release-check
	@echo $(PARTS)

release-check: FOR_RELEASE = true
release-check: nightly ## run make nightly with mutants, uncalled, upgrades and packaging

released-data: ## trade on with the recorded data of every release, and after 10,000 orders since a backup; make check has less
	$(GO) test -count=1 -vet=off -timeout 30m ./node/integration -run '^TestReleased' -all-releases
	$(GO) test -count=1 -vet=off -timeout 30m ./node/integration -run '^TestRestoredGridCatchesUp' -later-orders 10000

chart-runs: ## send a cluster every run of up to three orders of a chart, in every order of arrival; make check has 20
	$(GO) test -count=1 -vet=off -timeout 0 ./node/integration -run '^TestLinksReachDifferentNodes' -all-runs

seeds: $(SEED_PARTS) ## run the seeds of make nightly: the next seventeen targets

# Each batch has other seeds: $(call batch,40) runs 1 to 40 in the first, and 41 to 80 in the second. The simulation judges the use of
# its rules only from 40 seeds, and the coverage of stop-losses from 100.
BATCH ?= 1
ifeq ($(shell echo '$(BATCH)' | grep -xE '[1-9][0-9]{0,5}'),)
$(error BATCH is "$(BATCH)": want a number from 1 to 999999)
endif
first = $$((($(BATCH) - 1) * $(1) + 1))
batch = $(SIMULATE) -from $(call first,$(1)) -seeds $$(($(BATCH) * $(1)))
$(filter-out seeds-faults,$(SEED_PARTS)): bin/simulation.test

seeds-binance: ## seeds in Binance's protocol: ordinary ones, busy ones, with lasting faults, with signals, with charts, and with a crash
seeds-okx: ## the same in OKX's protocol
seeds-binance seeds-okx: seeds-%:
	$(call batch,100) -protocol $*
	$(call batch,5) -protocol $* -busy
	$(call batch,40) -protocol $* -lasting
	$(call batch,5) -protocol $* -lasting -busy
	$(call batch,40) -protocol $* -signals
	$(call batch,40) -protocol $* -chart
	$(call batch,3) -protocol $* -crash 30

seeds-owner: ## histories of the random owner, and of the patient one
	$(call batch,100) -owner
	$(call batch,40) -owner -patient
	$(call batch,40) -owner -moving
	$(call batch,40) -owner -deals
	$(call batch,40) -owner -grids
	$(call batch,40) -owner -own
	$(call batch,20) -owner -own -deals
	$(call batch,20) -owner -own -grids
	$(call batch,10) -owner -own -patient
	$(call batch,40) -owner -control
	$(call batch,40) -owner -control -protocol okx
	$(call batch,40) -owner -control -protocol binance-futures
	$(call batch,10) -owner -control -patient

seeds-pairs: ## seeds in each protocol, with protections under two faults
	$(call batch,50) -pairs
	$(call batch,50) -pairs -protocol okx

seeds-perpetuals: ## seeds with perpetuals, and all their rows of the matrix
	$(call batch,40) -protocol paper-okx
	$(SIMULATE) -test.run '^TestMatrix$$' -fault '.*' -protocol paper-okx

seeds-futures: ## seeds with an account at Binance's futures
	$(call batch,40) -protocol binance-futures
	$(call batch,40) -protocol binance-futures -chart

matrix-futures: ## the whole matrix, and histories of the random owner with such an account
	$(SIMULATE) -test.run '^TestMatrix$$' -fault '.*' -protocol binance-futures
	$(call batch,40) -protocol binance-futures -owner
	$(call batch,4) -protocol binance-futures -owner -patient

seeds-okx-futures: ## seeds, charts and histories of the random owner with an account at OKX's futures
	$(call batch,100) -protocol okx-futures
	$(call batch,50) -protocol okx-futures -chart
	$(call batch,50) -protocol okx-futures -owner

matrix-okx-futures: ## the whole matrix with such an account
	$(SIMULATE) -test.run '^TestMatrix$$' -fault '.*' -protocol okx-futures

seeds-ladders: LADDERS = binance-futures
seeds-okx-ladders: LADDERS = okx-futures
seeds-ladders: ## seeds and histories of the random owner with dca and dca-short at Binance's futures
seeds-okx-ladders: ## the same at OKX's
seeds-ladders seeds-okx-ladders:
	$(call batch,160) -deals -protocol $(LADDERS)
	$(call batch,40) -deals -protocol $(LADDERS) -owner

matrix-ladders: ## the exits of these strategies under every fault, at both exchanges
	$(SIMULATE) -test.run '^TestMatrix$$' -fault '.*' -deals -protocol binance-futures
	$(SIMULATE) -test.run '^TestMatrix$$' -fault '.*' -deals -protocol okx-futures

seeds-grids: GRIDS = binance-futures
seeds-okx-grids: GRIDS = okx-futures
seeds-grids: ## seeds with grid-long and grid-short at Binance's futures, of which some have a random owner
seeds-okx-grids: ## the same at OKX's
seeds-grids seeds-okx-grids:
	$(call batch,160) -grids -protocol $(GRIDS)
	$(call batch,40) -grids -protocol $(GRIDS) -owner

matrix-grids: ## the exits and limits of these strategies under every fault, at both exchanges
	$(SIMULATE) -test.run '^TestMatrix$$' -fault '.*' -grids -protocol binance-futures
	$(SIMULATE) -test.run '^TestMatrix$$' -fault '.*' -grids -protocol okx-futures
	$(GO) test -count=1 -vet=off -timeout 0 ./strategy/trader -run '^TestPerpetualGridsAgree' -seeds 6000

matrix-single: ## every protection on a single node, with a full, slow or locked disk and repeated restarts
	$(SIMULATE) -test.run '^TestMatrix$$' -single -fault '.*'
	$(SIMULATE) -test.run '^TestMatrix$$' -single -fault '.*' -protocol okx

seeds-faults: ## seeds with the real Raft and gossip, under faults of ports, links and disks
	$(GO) test -vet=off ./node/integration -run '^TestRandomFaults$$' -timeout 30m -first-fault-seed $(call first,20) -fault-seeds 20

twins: ## compare the twins of 1,000 stories; make test has 100
	$(GO) test -count=1 -vet=off ./strategy/trader -run TwinsAgree -first $$((($(BATCH) - 1) * 1000)) -stories 1000

tight-money: ## run 400 seeds of backtests with tight money, and 60 of whole nodes; make check has 50 and 8
	$(GO) test -count=1 -vet=off ./data/backtest -run 'TightMoney|LosesMore' -tight-first $$((($(BATCH) - 1) * 400)) -tight-runs 400
	$(GO) test -count=1 -vet=off -timeout 30m ./node/integration -run TightMoney -tight-first $$((($(BATCH) - 1) * 60)) -tight-runs 60

takeover: ## let prices crash while the owner of 100 deals or 30 grids is gone; make check has 25 deals
	$(GO) test -count=1 -vet=off -timeout 2h ./node/integration -run '^TestCrashDuringATakeover$$' -full-crash

mutants: ## show that the simulation finds deliberate faults in the code
	$(GO) test -count=1 -timeout 0 -run '^TestEveryMutantIsFound$$' -v ./strategy/trader ./node/simulation -mutants .

uncalled: ## update .ci/uncalled.tsv, the trading functions that no random test calls; fails if it changes or lacks a reason
	.ci/uncalled

# A cluster in network namespaces while faults befall it; it skips without root. The
# same SEED draws the same faults.
MINUTES ?= 30
NODES   ?= 3
SYMBOLS ?= 0
SEED    ?= 1
PROFILE ?= local
FAULTS   = $(E2E) -test.v -test.run '^TestSoak$$' -okx=$(OKX) -profile $(PROFILE) $(DISTANCE:%=-distance %)
LAST     = $(E2E) -test.v -test.run '^TestLastingFaults$$'
CRASH    = $(E2E) -test.v -test.run '^TestCrashDuringFailover$$' -okx=$(OKX) -distance $(or $(DISTANCE),250ms)
soak lasting crash faults: bin/e2e.test
soak: DISTANCE = 250ms
soak: ## run a cluster under faults for MINUTES (30) with NODES (3; also 1 or 5) and SYMBOLS (up to 20), drawn from SEED (1), with PROFILE (local or lan) and DISTANCE (250ms) to the exchange; OKX=true as above
	$(FAULTS) -test.timeout $$(($(MINUTES) + 15))m -soak $(MINUTES)m -nodes $(NODES) -symbols $(SYMBOLS) -seed $(SEED)

lasting: ## check progress and truth under faults that stay, for MINUTES with NODES (3 or 5) and SEED as above; FAULT=regexp runs each matching fault once instead
	$(LAST) -test.timeout $$(($(MINUTES) + 15))m -lasting $(MINUTES)m -nodes $(NODES) -seed $(SEED) -fault '$(FAULT)'

DEALS ?= 100
GRIDS ?= false
crash: ## kill the owner of DEALS (100) deals as all prices fall through their stops, with NODES and OKX as above; GRIDS=true has 3 grids for each 10
	$(CRASH) -test.timeout 40m -crash $(DEALS) -grids=$(GRIDS) -nodes $(NODES)

lasting-faults: ## the part of make nightly with these: four minutes with three nodes, and three with five
	$(MAKE) lasting MINUTES=4 NODES=3 SEED=$$((2 * $(BATCH) - 1))
	$(MAKE) lasting MINUTES=3 NODES=5 SEED=$$((2 * $(BATCH)))

faults: PROFILE = lan
faults: ## a short soak with the profile lan, one fault that stays, and a crash: about seven minutes
	$(FAULTS) -soak 45s
	$(LAST) -lasting 1m -fault 'leader: disk hung'
	$(CRASH) -crash 25 -nodes 1

failover: build $(BESIDE:%=bin/hedgehog-%) ## measure takeovers: KILLS (20) of followers and of leaders, DRAINS (20), with PROFILE and DISTANCE as above; BESIDE=commit compares with a release
	@CLUSTER_PROFILE=$(PROFILE) RELEASE=$(BESIDE:%=bin/hedgehog-%) deploy/local/failover.sh

BENCH ?= .
bench: ## measure; BENCH=regexp chooses
	$(GO) test -run '^$$' -bench '$(BENCH)' -benchmem ./...

# AGED=directory keeps the generated data directories (1.5 GB), and uses them again. The node inherits GOGC, so a high value breaks its limit.
bench-age: ## measure a node on a data directory of five years; fails beyond 300 MB
	$(GO) test -run '^$$' -bench '^BenchmarkAge$$' -benchtime 1x -timeout 0 ./cmd/hedgehog/e2e $(if $(AGED),-aged $(abspath $(AGED)))

# In a network namespace of its own, the loopback device counts only the benchmark's packets.
COST ?= .
bench-cost: bin/e2e.test ## measure disk writes, traffic, signals and orders beside the last release (Linux); COST=regexp chooses
	$(MAKE) bin/hedgehog-$(RELEASED)
	unshare --map-root-user --net sh -c 'ip link set lo up && exec "$$@"' - \
		bin/e2e.test -test.run '^$$' -test.bench '^BenchmarkCost.*($(COST))' -test.benchtime 1x -released $(abspath bin/hedgehog-$(RELEASED))

PYTHON ?= bin/peers/bin/python
bench-peers: build ## measure scripts beside vectorbt and the last release, RUNS (3) times each
	@.ci/bench-peers $(BIN) $(PYTHON) $(or $(RUNS),3) $(RELEASED)
