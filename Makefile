# Every target says what it does after its ##. `make` alone lists those of EVERYDAY, and `make more` the rest.
.DEFAULT_GOAL := help
SHELL := bash
.SHELLFLAGS := -eu -o pipefail -c

# Programs, tests and tools are compiled alike, so that they share the build cache. The linker drops debug
# information from all of them, and a compiler that does not produce it is a sixth faster.
# The first two tags keep the C library out of net and os/user, so that the build with cgo shares the cache, too. The
# others leave out HTTP/2, and urfave/cli's manuals and suggestions, which nothing uses.
TAGS               := netgo,osusergo,nethttpomithttp2,urfave_cli_no_docs,urfave_cli_no_suggest
# Tests and scripts that build with a further tag need these too, since -tags replaces the list.
export VALKEY_TAGS := $(TAGS)
export GOFLAGS     := $(shell go env GOFLAGS 2>/dev/null) -trimpath -gcflags=all=-dwarf=false -tags=$(TAGS)
export CGO_ENABLED := 0

# ./... ends at the modules of the harnesses and the tools, which go.work adds.
MODULES   := . ./testenv ./tools
ALL       := $(MODULES:%=%/...)

LDFLAGS   := -s -w -X valkey/internal/version.linked=$(shell dist/version commit)
BUILD     := go build -ldflags '$(LDFLAGS)'
FUZZTIME  ?= 20000x
SKIPS     ?=
LOGS      ?=
SHORT     ?=
PART      ?=
SEEDS     ?= 200
SEED      ?= 1
FAULTS    ?=
CLUSTERS  ?=
MINUTES   ?= 5
MODE      ?=
FROM      ?=
FOLDER    ?=
ONLY      ?=
STRICT    ?=
EXACTLY_ONCE ?=
PAIR      ?=
SHARDS    ?=
# Only the command line sets this: so common a name may mean something else in the environment.
ARCHIVE   :=
COUNT     ?= 10
BENCH     ?= .
BASE      ?=
PKG       ?= $(ALL)
ARGS      ?=
RUN       ?= .
VULNDB    ?= https://vuln.go.dev
PREFIX    ?= /usr/local
PROGRAMS  := $(notdir $(wildcard cmd/valkey-*))

# The host of modules needs cgo. It is built, tested and packaged where a C compiler for the target exists, unless MODHOST=no.
MODHOST   ?= $(shell dist/has-cc && echo yes)
HOSTED    := ./server/modhost/... ./cmd/valkey-server-modules
hosted     = $(if $(filter yes,$(MODHOST)),$(1),@echo "valkey-server-modules is left out: it needs a C compiler")
# $(call with_cgo,go run TOOL) switches cgo on for what the tool does, without compiling the tool again.
with_cgo   = $(subst go run,go run -exec 'env CGO_ENABLED=1',$(1))

# Pinned tools. `go tool` would ignore the flags above. They compile faster without inlining, and run briefly.
# -modfile works only outside the workspace. $(call in_workspace,TOOL) lets the tool itself see all modules again.
in_workspace = $(subst go run,go run -exec 'env GOWORK=',$(1))
TOOL      := env GOWORK=off go run -modfile=tools/pinned/go.mod '-gcflags=github.com/...=-l -dwarf=false'
GOIMPORTS := $(TOOL) golang.org/x/tools/cmd/goimports
LINTER    := $(TOOL) github.com/golangci/golangci-lint/v2/cmd/golangci-lint
BENCHSTAT := $(TOOL) golang.org/x/perf/cmd/benchstat
VULNCHECK := $(TOOL) golang.org/x/vuln/cmd/govulncheck

# A first build takes minutes. This turns the package names of `go build -v` into a count, and lets other lines through.
PROGRESS = 2>&1 | { n=0; while IFS= read -r line; do case $$line in \
	*[!a-zA-Z0-9./_-]*) printf '%s\n' "$$line" >&2;; \
	*) (( n++ % 25 )) || echo "compiling package $$n: $$line";; esac; done; }

# One more than the cores, because many tests wait.
PACKAGES_AT_ONCE := $(shell echo $$(($$(nproc) + 1)))
# A fleet mostly waits, but too many on one core stall each other into failovers.
FLEETS_AT_ONCE   := $(shell cores=$$(nproc); echo $$((cores < 4 ? 3 * cores : 12)))

# PART=k/n runs the k-th of n shares of a tier. $(call pick,WHAT) keeps that share of its input's lines, and reports the rest.
pick = go run ./testenv/part/pick -part '$(PART)' -what '$(1)'
# $(call pick_tests,TAG,PACKAGES) sets the shell's variable run to a pattern for that share of the tests that RUN matches.
pick_tests = run=$(if $(PART),"^($$(go test -vet=off -pgo=off -tags $(TAGS),$(1) -list '$(RUN)' $(2) | \
	grep -E '^(Test|Fuzz|Example)' | LC_ALL=C sort -u | $(call pick,$(1) tests) | paste -sd '|'))\$$",'$(RUN)')

# $(call tests,TIER) is `go test`, and names the tests that skipped. With SKIPS=listed, an unlisted skip fails.
# With LOGS=<folder>, failed tests leave the logs of their processes there, and no result comes from the cache.
# For each set of build tags, vet would analyse every package again, and the server's profile would compile it again.
tests = go run ./tools/testreport -tier $(1) $(if $(filter listed,$(SKIPS)),-strict) -logs '$(LOGS)' -- \
	-vet=off -pgo=off -p $(PACKAGES_AT_ONCE)

# SHORT=1 narrows the tiers of invariants and races to what CI has time for: the two planes, without the tools that
# drive them, and without the tests that take longest under the race detector. It leaves LONG_E2E out of e2e, too.
CHECKED    := $(if $(SHORT),./frontend/... ./frontport/... ./protocol/... ./internal/... ./quorum/... ./sentinel/... ./server/... ./store/... ./testenv/sim,$(ALL))
TESTED     := go list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' -tags $(TAGS),invariants $(CHECKED)
LONG_RACES := $(if $(SHORT),|SameData|LoopAllocatesNothing|CopyOfTablesStandsAlone|TheAdvisedRulesRestoreEveryUser|Scripts)
LONG_E2E   := InstallFromGit|FleetToolKeepsItsArchiver|ResidentMemory|FleetGrowsToThreeShardsAndBack

# The race tier leaves out the pure packages of tools/tidy/floors.go, and the tests that only drive or read them.
SEQUENTIAL := go run ./tools/sequential; go list ./testenv/sim ./testenv/mutants ./tools/tidy
# Long tests without goroutines, in packages that have others.
SEQUENTIAL_TESTS := Sim|SimForming|SlowDisks|FairDraws|DeclarationsAreHonest|ReplaySurvivesEverything|FirstWriteOfASnapshot|HugeValuesInOrder
CONCURRENT  = $(TESTED) | grep -vxFf <($(SEQUENTIAL))
END_TO_END := ./testenv/ha ./testenv/e2e ./testenv/monitoring
SLOTTED    := ./store/... ./server/engine/... ./server/commands/... ./server/snapshot

# The compiler and the linter spend much of their time collecting. The tests keep the default, which the programs are tuned for.
build lint check-files: export GOGC := 400

EVERYDAY := build run up status down crash-demo test check e2e packages install clean more
TARGETS   = $(shell sed -nE 's/^([a-z0-9-]+):.*\#\# .*/\1/p' Makefile)
describe  = for target in $(1); do printf '  %-16s ' $$target; sed -n "s/^$$target:.*\#\# //p" Makefile; done

.PHONY: help more
help:
	@$(call describe,$(EVERYDAY))
more: ## list the other targets: images, demos, longer tests, benchmarks and releases
	@$(call describe,$(filter-out $(EVERYDAY),$(TARGETS)))

.PHONY: build
# All but valkey-server-modules are static. A default.pgo beside a main is used.
build: ## compile the programs into bin/
	@mkdir -p bin
	@$(BUILD) -v -o bin/ ./cmd/... $(PROGRESS)
	$(call hosted,@CGO_ENABLED=1 $(BUILD) -v -o bin/ ./cmd/valkey-server-modules $(PROGRESS))

.PHONY: run
run: build ## start the server in the foreground, its data in .run/ (ARGS="--port 7000")
	@mkdir -p .run
	cd .run && ../bin/valkey-server $(ARGS)

.PHONY: install
install: $(if $(shell command -v go),build) ## copy programs and man pages to PREFIX=/usr/local; without Go, those in bin/
	install -d $(DESTDIR)$(PREFIX)/bin
	install $(filter-out %-modules,$(PROGRAMS:%=bin/%)) $$(find bin -maxdepth 1 -name valkey-server-modules) $(DESTDIR)$(PREFIX)/bin/
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/man/man1 dist/man/*.1

.PHONY: uninstall
uninstall: ## remove what install copied to PREFIX; configuration and data stay
	rm -f $(PROGRAMS:%=$(DESTDIR)$(PREFIX)/bin/%) $(PROGRAMS:%=$(DESTDIR)$(PREFIX)/share/man/man1/%.1)

.PHONY: packages image compose-demo
packages: build ## .deb and .rpm packages in bin/packages, with SHA256SUMS
	MODHOST='$(MODHOST)' dist/packages/build
image: ## the images IMAGE=valkey-go, -minimal (no shell), -bundle, -stack and -modules; BASE=<image> builds on another image
	LDFLAGS='$(LDFLAGS)' BASE='$(BASE)' MODHOST='$(MODHOST)' dist/image/build
compose-demo: image ## a fleet of containers: write, kill the primary, and tell what happens when
	dist/compose-demo

.PHONY: release
release: ## freeze formats and surface as VERSION=x.y.z, date the changelog, commit, and build packages with checksums
	go run ./tools/release '$(VERSION)'

.PHONY: fmt
fmt: ## goimports, which includes gofmt, over every Go file
	$(call in_workspace,$(GOIMPORTS)) -local valkey -w $$(git ls-files '*.go')

.PHONY: tidy
tidy: ## go mod tidy in each module, with the same versions in all
	go work sync
	for module in $(MODULES); do go -C $$module mod tidy; done

.PHONY: generate
generate: ## go generate: docs/reference/compat.md and whatever else is derived
	go generate $(ALL)

.PHONY: lint
lint: ## golangci-lint, which includes go vet, and the repository's manners
	@# golangci-lint sees the files of one set of build tags; the other runs are for the rest.
	$(call in_workspace,$(LINTER)) run $(ALL)
	$(call in_workspace,$(LINTER)) run --build-tags invariants $$(git grep -l '^//go:build invariants' | xargs dirname | sed 's|^|./|')
	@# cgo's cached output names its source by the full path, which linters open. The flag keeps each clone's apart.
	$(call hosted,CGO_CPPFLAGS='"-I$(CURDIR)"' $(call with_cgo,$(LINTER)) run $(HOSTED))
	$(LINTER) run --build-tags image ./cmd/valkey-server ./cmd/internal/program
	go test -vet=off -count=1 -timeout 0 ./tools/tidy

.PHONY: vulnerabilities
vulnerabilities: ## govulncheck: known vulnerabilities in code that the programs call (VULNDB=<URL of the database>, or off)
	@.ci/vulnerabilities '$(VULNDB)' $(if $(filter yes,$(MODHOST)),$(call with_cgo,$(VULNCHECK)),$(VULNCHECK)) -db '$(VULNDB)' ./cmd/...

.PHONY: check check-files
check: check-files lint ## format, generate and lint; run it before a commit
check-files: ## fmt, tidy and generate; fails when they changed a file
	@before=$$(git status --porcelain; git diff); \
	$(MAKE) --no-print-directory fmt tidy generate; \
	after=$$(git status --porcelain; git diff); \
	[ "$$before" = "$$after" ] || { git status --short; echo "check: fmt, tidy or generate changed files" >&2; exit 1; }

.PHONY: test
test: ## unit tests and scripts; about five minutes
	@# Go's test cache ignores files outside a test's module, and the harnesses and the tools read the whole repository.
	$(call tests,test) -count=1 $(ALL)
	$(call hosted,$(call with_cgo,$(call tests,test)) $(HOSTED))

.PHONY: test-race race
race: test-race
test-race: ## the tests under the race detector
	@# Left out: what runs in one goroutine, and so has nothing to race.
	@# By default each program would sleep for a second before it exits.
	packages=$$(CGO_ENABLED=1 $(CONCURRENT) | $(call pick,packages under the race detector)); \
	CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 $(call tests,race) -race -skip '^Test($(SEQUENTIAL_TESTS)$(LONG_RACES))$$' $$packages

.PHONY: test-invariants invariants
invariants: test-invariants
test-invariants: ## the tests with assertions that are real, in shuffled order
	@# cgo adds the host of modules, whose tests mostly wait, to the same run.
	packages=$$($(if $(filter yes,$(MODHOST)),CGO_ENABLED=1) $(TESTED) | $(call pick,packages with invariants)); \
	$(if $(filter yes,$(MODHOST)),$(call with_cgo,$(call tests,invariants)),$(call tests,invariants)) \
		-tags $(TAGS),invariants -shuffle=on $$packages

.PHONY: test-slots
test-slots: ## the tests of store and engine with a hash table for each slot, as in a cluster
	@# Left out: three scripts that show the order of keys, and a test that would count the tables as buffers.
	$(call tests,slots) -tags $(TAGS),slots -skip 'TestScripts/^(scan|held|tracking)$$|TestScratchBuffersShrink' $(SLOTTED)

.PHONY: rewrite
rewrite: ## rewrite the recorded outputs of PKG=./path, then show what changed
	go test $(PKG) -rewrite
	git diff --stat -- $(PKG)

.PHONY: fuzz
fuzz: ## every fuzz target, FUZZTIME each (runs, as 20000x, or a time)
	@tools/fuzz '$(FUZZTIME)' '$(PART)'

SIMULATE    := go test -vet=off -tags $(TAGS),invariants -count=1 -timeout 0
SIMULATIONS := sim-fleets sim-operated sim-kept sim-pair sim-front sim-raft sim-cluster
# $(call fleets,N) simulates fleets for one in N of the seeds, since some kinds take several times as long.
fleets = $(SIMULATE) ./testenv/sim -run TestSeeds -v -seeds $$((($(SEEDS) + $(1) - 1) / $(1))) -seed $(SEED) -faults '$(FAULTS)'

.PHONY: sim $(SIMULATIONS)
sim: ## sentinels, front ports and clusters in virtual time: SEEDS of each from SEED on, fewer with an operator, kept sessions or a pair (FAULTS=a,b: mostly these; CLUSTERS=1: front ports with --cluster in every seed)
	@# Each simulation uses one core.
	@$(MAKE) --no-print-directory --keep-going --output-sync -j $$(nproc) $(SIMULATIONS)
sim-fleets:
	$(call fleets,1)
sim-operated:
	$(call fleets,8) -operated
sim-kept:
	$(call fleets,16) -kept
sim-pair:
	$(call fleets,8) -pair
sim-front:
	$(SIMULATE) ./testenv/frontsim -run TestSeeds -v -seeds $(SEEDS) -seed $(SEED) $(if $(CLUSTERS),-clusters $(CLUSTERS))
sim-raft:
	$(SIMULATE) ./quorum -run TestSim -seeds $(SEEDS) -seed $(SEED)
sim-cluster:
	$(SIMULATE) ./server/cluster/core -run TestSeeds -seeds $(SEEDS) -seed $(SEED)
	$(SIMULATE) ./server/cluster/slotmap -run TestMoves -seeds $(SEEDS) -seed $(SEED)

.PHONY: mutants
mutants: ## break the code on purpose, and want a test to fail for each (ARGS="part of a description")
	go run ./testenv/mutants -part '$(PART)' -seed $(SEED) $(ARGS)

.PHONY: e2e
e2e: LOGS := $(or $(LOGS),.logs)
e2e: build ## tests of real processes on loopback (RUN=<pattern>)
	export VALKEY_BIN=$(abspath bin); $(call pick_tests,e2e,$(END_TO_END)); \
	$(call tests,e2e) -tags $(TAGS),e2e -count=1 -timeout 20m -p 2 -parallel $(FLEETS_AT_ONCE) -run "$$run" \
		$(if $(SHORT),-skip '^Test($(LONG_E2E))$$') $(END_TO_END)

.PHONY: runbooks
runbooks: LOGS := $(or $(LOGS),.logs)
runbooks: $(if $(FOLDER),,build) ## the recipes of docs/ on fleets and a strict cluster (ONLY=flushall-on-cluster FOLDER=<programs>); needs root
	RUNBOOKS='$(ONLY)' VALKEY_BIN=$(abspath $(or $(FOLDER),bin)) $(call tests,runbooks) -tags $(TAGS),e2e -count=1 \
		-timeout 60m -parallel $(FLEETS_AT_ONCE) ./testenv/runbooks

.PHONY: dist-test
dist-test: packages image ## packages and image as users install them (RUN=Image: some); needs root, Docker and debootstrap
	$(call pick_tests,dist,./testenv/installed); \
	$(call tests,dist) -tags $(TAGS),dist -count=1 -timeout 150m -run "$$run" ./testenv/installed

.PHONY: swift
swift: ## the archive's storage against a real S3 service; needs Debian's python3-swift
	$(call tests,swift) -count=1 ./archive/place -run Swift -swift

.PHONY: compat
compat: ## beside a real Valkey (VALKEY=<its folder>) and Redis: replies, links, files; REWRITE=1 records replies
	VALKEY=$(abspath $(VALKEY)) $(call tests,compat) -count=1 ./testenv/compat $(if $(REWRITE),-run TestScripts -rewrite)
	$(if $(REWRITE),,VALKEY=$(abspath $(VALKEY)) $(call tests,compat) -tags $(TAGS),compat -count=1 ./testenv/interop)

.PHONY: bench
bench: build ## Go benchmarks; the server under load, beside an empty one, VALKEY=<its folder> and REDIS=<its folder>; without ARGS, whole fleets and the front port
	go test -run '^$$' -bench '$(BENCH)' -benchmem -benchtime 200ms $(PKG)
	go run ./tools/bench -ours bin $(if $(VALKEY),-theirs $(abspath $(VALKEY))) $(if $(REDIS),-redis $(abspath $(REDIS))) $(ARGS)
	$(if $(ARGS),,go run ./tools/benchha -ours bin $(if $(VALKEY),-theirs $(abspath $(VALKEY))) -only primary-cpu,fleets,front -n 3)
	$(if $(ARGS),,go run ./tools/benchha -ours bin -only undo,archive-restore -n 3 -keys 5000000 -sessions 100 -megabytes 2000 -rate 1)
	$(if $(ARGS),,@if [ $$EUID = 0 ]; then $(MAKE) bench-faults ONLY=Absences; else echo "!!! SKIPPED the installed fleet: it needs root"; fi)

# What a fleet runs: ours, or the programs in VALKEY=<folder>.
FLEET := go run ./tools/fleet -bin $(if $(VALKEY),$(abspath $(VALKEY)),bin -http -shipped) $(if $(filter-out 0,$(STRICT)),-strict) \
	$(if $(filter-out 0,$(EXACTLY_ONCE)),-exactly-once) $(if $(filter-out 0,$(PAIR)),-pair) $(if $(SHARDS),-shards $(SHARDS)) $(ARGS)

.PHONY: fleet-tool up down status failover-demo maintenance-demo crash-demo
fleet-tool:
	@go build -v -o /dev/null ./tools/fleet $(PROGRESS)
# STRICT=1 gives strict mode alone, with quick detection. ARCHIVE=<folder or s3://bucket/prefix> adds an archive to that.
up: $(if $(VALKEY),,build) fleet-tool ## start a fleet here, in .fleet/ (EXACTLY_ONCE=1, STRICT=1, PAIR=1, SHARDS=3, ARCHIVE=<folder>)
	@$(FLEET) -archive '$(ARCHIVE)' up
status: ## say who is what in the fleet
	@$(FLEET) status
failover-demo: $(if $(VALKEY),,build) fleet-tool ## kill the fleet's primary under a writing client, and tell what happens when
	@$(FLEET) failover-demo
maintenance-demo: build fleet-tool ## restart each of the fleet's servers under ordinary clients, and count their errors
	@$(FLEET) maintenance
crash-demo: build fleet-tool ## kill a temporary fleet's primary under clients, and count errors, losses and doubles
	@go run ./tools/fleet -bin bin $(ARGS) crash-demo
down: ## stop the fleet and the cluster; the data stays (ARGS=-clean removes it)
	@$(FLEET) down
	@$(if $(wildcard .cluster),go run ./tools/fleet -dir .cluster $(ARGS) down)

CLUSTER := go run ./tools/fleet -bin $(if $(VALKEY),$(abspath $(VALKEY)),bin) -dir .cluster -port 7001 $(ARGS)

.PHONY: cluster-up cluster-demo cluster-down
cluster-up: $(if $(VALKEY),,build) fleet-tool ## start a cluster of three primaries and three replicas here, in .cluster/
	@$(CLUSTER) cluster-up
cluster-demo: $(if $(VALKEY),,build) fleet-tool ## kill a primary of that cluster and move slots, under a writing client
	@$(CLUSTER) cluster-demo
cluster-down: ## stop the cluster; the data stays (ARGS=-clean removes it)
	@$(CLUSTER) down

CHAOS := go run ./testenv/chaos -seed $(SEED) $(if $(LOGS),-dir '$(LOGS)/chaos')

.PHONY: chaos partition-demo
chaos: $(if $(VALKEY),,build) ## a fleet of containers under faults, its history checked (MINUTES=5 SEED=1 MODE=strict|pair|async|cluster|strict-cluster, VALKEY=<folder>)
	@$(CHAOS) -minutes $(MINUTES) -mode '$(MODE)' -faults '$(FAULTS)' -valkey '$(VALKEY)' -from '$(FROM)' $(ARGS)
partition-demo: build ## cut a primary off with its clients: async mode loses writes, strict mode none; needs root and Docker
	@$(CHAOS) -demo $(ARGS)

CROSSED = -seed $(SEED) -part '$(PART)' -only '$(ONLY)' -bin '$(or $(FOLDER),bin)' -from '$(FROM)' -valkey '$(VALKEY)' $(if $(LOGS),-dir '$(LOGS)/$@')
MOVES = go run ./testenv/crossings/moves -part '$(PART)' -bin '$(or $(FOLDER),bin)' -old '$(VALKEY)' $(if $(LOGS),-dir '$(LOGS)/$@')

.PHONY: breakages crossings crossings-short last-release move-breakages
last-release: ## build the last release from the history into bin/last-release, for FROM=
	.ci/last-release bin/last-release
crossings: $(if $(FOLDER),,build) ## every pair of mode, feature, state, event and manner on real processes (SEED=1 ONLY=strict,crash FOLDER=<programs> FROM=<last release>); needs root
	@go run ./testenv/crossings $(CROSSED) $(ARGS)
breakages: $(if $(FOLDER),,build) ## break a fleet, ask its checks, kill the primary or a machine, and compare (TRIALS=200 SEED=1 ONLY=tls BREAK=link-cut LOSE=machine-1 ROUND=7); needs root
	@go run ./testenv/crossings $(CROSSED) -breakages $(or $(TRIALS),200) -break '$(BREAK)' -lose '$(LOSE)' \
		-round $(or $(ROUND),0) -parallel $(FLEETS_AT_ONCE) $(ARGS)
	$(if $(BREAK)$(LOSE)$(ROUND)$(ONLY)$(ARGS),,@$(MOVES))
move-breakages: $(if $(FOLDER),,build) ## only the last part of that: break a move from VALKEY=<folder>, and hold the dry run to the task (BREAK=in-tls); needs root
	@$(MOVES) -break '$(BREAK)' $(ARGS)
crossings-short: $(if $(FOLDER),,build) ## the fixed list of crossings that CI runs; needs root
	@go run ./testenv/crossings -trials testenv/crossings/ci.txt -parallel 3 -bin '$(or $(FOLDER),bin)' \
		$(if $(LOGS),-dir '$(LOGS)/crossings') $(ARGS)

FAULTED = go run ./testenv/faults -bin '$(or $(FOLDER),bin)' $(if $(LOGS),-dir '$(LOGS)/$@')
COMPARED = go run ./testenv/crossings -compare $(CROSSED) $(if $(LOGS),-dir '$(LOGS)/comparison')

.PHONY: faults comparison faults-short
faults: $(if $(FOLDER),,build) ## the shipped fleet under every single fault, beside VALKEY=<folder> and FROM=<last release> (ONLY=disk-full); needs root
	@failed=0; $(FAULTED) -only '$(ONLY)' -part '$(PART)' -valkey '$(VALKEY)' -from '$(FROM)' $(ARGS) || failed=1; \
	$(if $(ONLY)$(ARGS),,$(if $(VALKEY)$(FROM),$(COMPARED) || failed=1;)) exit $$failed
comparison: $(if $(FOLDER),,build) ## only the last part of that: crossings on ours, VALKEY and FROM; fails where ours is clearly worse; needs root
	@$(COMPARED) $(ARGS)
faults-short: $(if $(FOLDER),,build) ## the cells of that table that CI runs; needs root
	@$(FAULTED) -only 'killed,frozen,disk-full/primary/3s cut/replica/3s power-cut/leader/3s killed/all/3s thrice-killed/primary isolated/replica/6s frozen/shards-primary/3s' -parallel 3 $(ARGS)

.PHONY: bench-ha
bench-ha: build ## failover times of a fleet, beside another one when VALKEY=<its folder> is given (ARGS="-n 5 -only crash")
	go run ./tools/benchha -ours bin $(if $(VALKEY),-theirs $(abspath $(VALKEY))) $(ARGS)

.PHONY: bench-faults
bench-faults: packages ## fleets of the role with "exactly once", under faults and heavy work (ONLY=Faults|QuickFaults|HeavyWork|Absences, ARGS="-faults 10"); needs root and Docker
	@mkdir -p .logs
	go test -C testenv/installed -vet=off -tags $(TAGS),dist -v -timeout 0 -artifacts -outputdir '$(abspath .logs)' \
		-run '^TestRoleUnder$(ONLY)' -timed -seed $(SEED) -faults 100 -quick-faults 30 -minutes 30 -megabytes 2048 -away 2m $(ARGS)

.PHONY: pgo
pgo: ## record cmd/valkey-server/default.pgo, which the build optimises for, under load over a Unix socket
	profile=$$(mktemp -d); trap 'rm -rf "$$profile"' EXIT; \
	go test ./server -run '^$$' -bench Server -benchtime 3s -o "$$profile/test" -cpuprofile "$$profile/cpu"; \
	go tool pprof -proto -focus 'netloop|engine|store' "$$profile/test" "$$profile/cpu" >cmd/valkey-server/default.pgo

.PHONY: bench-compare
bench-compare: ## Go benchmarks of this tree against BASE=<ref> (HEAD~1), by benchstat
	@base=$$(mktemp -d); trap 'git worktree remove --force "$$base/tree"; rm -rf "$$base"' EXIT; \
	git worktree add --detach --quiet "$$base/tree" $(or $(BASE),HEAD~1); \
	(cd "$$base/tree" && go test -run '^$$' -bench '$(BENCH)' -benchmem -count $(COUNT) $(PKG)) >"$$base/old" || true; \
	go test -run '^$$' -bench '$(BENCH)' -benchmem -count $(COUNT) $(PKG) >"$$base/new"; \
	$(BENCHSTAT) "$$base/old" "$$base/new"

.PHONY: cover
cover: ## coverage by package
	go test -coverprofile=cover.out -coverpkg=work $(ALL) >/dev/null
	go tool cover -func=cover.out | tail -n 1

.PHONY: ci ci-full
ci: ## what continuous integration runs on every change
	.ci/run
ci-full: ## that, and the tiers that take hours, with new seeds (TIERS=a,b runs only those, SEED= repeats a run, PART=1/1 leaves nothing out)
	.ci/run full

.PHONY: clean
clean: ## remove bin/, logs and profiles
	rm -rf bin .logs cover.out
