# Every target says what it does after its ##; `make` alone lists them.
.DEFAULT_GOAL := help
SHELL := bash
.SHELLFLAGS := -eu -o pipefail -c

# Programs, tests and tools are compiled alike, so that they share the build cache.
export GOFLAGS     := $(shell go env GOFLAGS 2>/dev/null) -trimpath
export CGO_ENABLED := 0

VERSION   ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo unknown)
LDFLAGS   := -s -w -X main.version=$(VERSION)
BUILD     := go build -ldflags '$(LDFLAGS)'
TOOL      := go tool -modfile=tools/go.mod
FUZZTIME  ?= 20000x
SEEDS     ?= 200
SEED      ?= 1
FAULTS    ?=
MINUTES   ?= 5
MODE      ?=
FROM      ?=
STRICT    ?=
COUNT     ?= 10
BENCH     ?= .
BASE      ?=
PKG       ?= ./...
ARGS      ?=
RUN       ?= .
PREFIX    ?= /usr/local
PROGRAMS  := $(notdir $(wildcard cmd/valkey-*))

# A first build takes minutes. This turns the package names of `go build -v` into a count, and lets other lines through.
PROGRESS = 2>&1 | { n=0; while IFS= read -r line; do case $$line in \
	*[!a-zA-Z0-9./_-]*) printf '%s\n' "$$line" >&2;; \
	*) (( n++ % 25 )) || echo "compiling package $$n: $$line";; esac; done; }

# Pure packages, families of commands, simulations and the repository's rules.
SEQUENTIAL := /store/[^m]|/(core|ledger|monitor|lua|resp|acl|command|tidy|sim|mutants)$$
SEQUENTIAL := $(SEQUENTIAL)|/engine/(bitmaps|geo|hashes|hyperloglog|keys|lists|sets|sorting|streams|strings|zsets)$$
SEQUENTIAL := $(SEQUENTIAL)|/engine/(bloom|json)$$|/search/(aggregate|numeric|plan|query|schema|tag)$$

.PHONY: help
help: ## list the targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## /{printf "  %-16s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: build
build: ## binaries in bin/, static, version stamped; a default.pgo beside a main is used
	@mkdir -p bin
	@$(BUILD) -v -o bin/ ./cmd/... $(PROGRESS)

.PHONY: run
run: build ## start the server in the foreground, its data in .run/ (ARGS="--port 7000")
	@mkdir -p .run
	cd .run && ../bin/valkey-server $(ARGS)

.PHONY: install
install: $(if $(shell command -v go),build) ## copy programs and manual to $(PREFIX); without Go, the binaries that are in bin/
	install -d $(DESTDIR)$(PREFIX)/bin
	install $(PROGRAMS:%=bin/%) $(DESTDIR)$(PREFIX)/bin/
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/man/man1 dist/man/*.1

.PHONY: uninstall
uninstall: ## remove what install copied to $(PREFIX); configuration and data stay
	rm -f $(PROGRAMS:%=$(DESTDIR)$(PREFIX)/bin/%) $(PROGRAMS:%=$(DESTDIR)$(PREFIX)/share/man/man1/%.1)

.PHONY: packages image compose-demo
packages: build ## .deb and .rpm packages in bin/packages
	dist/packages/build
image: ## the container image IMAGE=valkey-go; BASE=<image> builds on another image, such as one with a shell
	LDFLAGS='$(LDFLAGS)' BASE='$(BASE)' dist/image/build
compose-demo: image ## a fleet of containers: write, kill the primary, and tell what happens when
	dist/compose-demo

.PHONY: fmt
fmt: ## gofmt and goimports over every Go file
	gofmt -w $$(git ls-files '*.go')
	$(TOOL) goimports -local valkey -w $$(git ls-files '*.go')

.PHONY: tidy
tidy: ## go mod tidy
	go mod tidy

.PHONY: generate
generate: ## go generate: docs/compat.md and whatever else is derived
	go generate ./...

.PHONY: lint
lint: ## golangci-lint, go vet's own checks and the repository's manners
	@# golangci-lint sees the files of one set of build tags; the other runs are for the rest.
	go vet -tags invariants,e2e,compat,dist,image ./...
	$(TOOL) golangci-lint run ./...
	$(TOOL) golangci-lint run --build-tags image ./cmd/valkey-server
	go test ./internal/tidy

.PHONY: check
check: ## fmt, tidy, generate and lint; fails when they changed a file
	@before=$$(git status --porcelain; git diff); \
	$(MAKE) --no-print-directory fmt tidy generate lint; \
	after=$$(git status --porcelain; git diff); \
	[ "$$before" = "$$after" ] || { git status --short; echo "check: fmt, tidy or generate changed files" >&2; exit 1; }

.PHONY: test
test: ## unit tests and scripts
	go test ./...

.PHONY: test-race race
race: test-race ## the same as test-race
test-race: ## the tests under the race detector
	@# Left out: what runs in one goroutine, and so has nothing to race.
	CGO_ENABLED=1 go test -race -skip '^TestSim$$' $$(go list ./... | grep -vE '$(SEQUENTIAL)')

.PHONY: test-invariants invariants
invariants: test-invariants ## the same as test-invariants
test-invariants: ## the tests with assertions that are real, in shuffled order
	go test -tags invariants -shuffle=on ./...

.PHONY: test-slots
test-slots: ## the tests of store and engine with a hash table for each slot, as in a cluster
	@# Left out: three scripts that show the order of keys, and a test that would count the tables as buffers.
	go test -tags slots -skip 'TestScripts/^(scan|held|tracking)$$|TestScratchBuffersShrink' \
		./store/... ./server/engine/... ./server/snapshot

.PHONY: rewrite
rewrite: ## rewrite the recorded outputs of PKG=./path, then show what changed
	go test $(PKG) -rewrite
	git diff --stat -- $(PKG)

.PHONY: fuzz
fuzz: ## every fuzz target in turn, FUZZTIME each (a number of runs, 20000x, or a time)
	@git grep -hoE --untracked '^func Fuzz\w+' -- '*_test.go' >/dev/null || { echo "fuzz: no target" >&2; exit 1; }
	@git grep -oE --untracked '^func Fuzz\w+' -- '*_test.go' | while IFS=: read -r file decl; do \
		echo "fuzz $${file%/*} $${decl#func }"; \
		go test -run '^$$' -fuzz "^$${decl#func }\$$" -fuzztime $(FUZZTIME) "./$${file%/*}"; \
	done

.PHONY: sim
sim: ## sentinels and clusters in virtual time: SEEDS of each, from SEED on (FAULTS=a,b: mostly these)
	go test -tags invariants -count=1 -timeout 0 ./quorum -run TestSim -seeds $(SEEDS) -seed $(SEED)
	go test -tags invariants -count=1 -timeout 0 ./testenv/sim -run TestSeeds -v -seeds $(SEEDS) -seed $(SEED) -faults "$(FAULTS)"
	go test -tags invariants -count=1 -timeout 0 ./server/cluster/core -run TestSeeds -seeds $(SEEDS) -seed $(SEED)

.PHONY: mutants
mutants: ## break the code on purpose, and want a test to fail for each (ARGS="part of a description")
	go run ./testenv/mutants $(ARGS)

.PHONY: e2e
e2e: ## real processes on loopback
	go test -tags e2e -count=1 ./testenv/e2e ./testenv/ha ./testenv/monitoring

.PHONY: dist-test
dist-test: packages image ## packages and image as users install them (RUN=Image: some); needs root, Docker and debootstrap
	go test -tags dist -count=1 -timeout 30m -v -run '$(RUN)' ./testenv/installed

.PHONY: compat
compat: ## beside a real Valkey (VALKEY=<its folder>) and Redis: replies, links, files; REWRITE=1 records replies
	VALKEY=$(abspath $(VALKEY)) go test -count=1 ./testenv/compat $(if $(REWRITE),-run TestScripts -rewrite)
	$(if $(REWRITE),,VALKEY=$(abspath $(VALKEY)) go test -tags compat -count=1 ./testenv/interop)

.PHONY: bench
bench: build ## Go benchmarks, then the server under load, beside an empty one, VALKEY=<its folder> and REDIS=<its folder>
	go test -run '^$$' -bench '$(BENCH)' -benchmem -benchtime 200ms $(PKG)
	go run ./testenv/bench -ours bin $(if $(VALKEY),-theirs $(abspath $(VALKEY))) $(if $(REDIS),-redis $(abspath $(REDIS))) $(ARGS)

# What a fleet runs: ours, or the programs in VALKEY=<folder>.
FLEET := go run ./testenv/fleet -bin $(if $(VALKEY),$(abspath $(VALKEY)),bin -http) $(if $(filter-out 0,$(STRICT)),-strict) $(ARGS)

.PHONY: fleet-tool up down status failover-demo
fleet-tool:
	@go build -v -o /dev/null ./testenv/fleet $(PROGRESS)
up: $(if $(VALKEY),,build) fleet-tool ## start a primary, two replicas and three sentinels here, in .fleet/ (STRICT=1: in strict mode)
	@$(FLEET) up
status: ## say who is what in the fleet
	@$(FLEET) status
failover-demo: $(if $(VALKEY),,build) fleet-tool ## kill the fleet's primary under a writing client, and tell what happens when
	@$(FLEET) failover-demo
down: ## stop the fleet; the data stays (ARGS=-clean removes it)
	@$(FLEET) down

CLUSTER := go run ./testenv/fleet -bin $(if $(VALKEY),$(abspath $(VALKEY)),bin) -dir .cluster -port 7001 $(ARGS)

.PHONY: cluster-up cluster-demo cluster-down
cluster-up: $(if $(VALKEY),,build) fleet-tool ## start a cluster of three primaries and three replicas here, in .cluster/
	@$(CLUSTER) cluster-up
cluster-demo: $(if $(VALKEY),,build) fleet-tool ## kill a primary of that cluster and move slots, under a writing client
	@$(CLUSTER) cluster-demo
cluster-down: ## stop the cluster; the data stays (ARGS=-clean removes it)
	@$(CLUSTER) down

CHAOS := go run ./testenv/chaos -seed $(SEED)

.PHONY: chaos partition-demo
chaos: $(if $(VALKEY),,build) ## a fleet of containers under faults, its history checked (MINUTES=5 SEED=1 MODE=strict|async|cluster, VALKEY=<folder>)
	@$(CHAOS) -minutes $(MINUTES) -mode '$(MODE)' -faults '$(FAULTS)' -valkey '$(VALKEY)' -from '$(FROM)' $(ARGS)
partition-demo: build ## cut a primary off with its clients: async mode loses writes, strict mode none; needs root and Docker
	@$(CHAOS) -demo $(ARGS)

.PHONY: bench-ha
bench-ha: build ## failover times of a fleet, beside another one when VALKEY=<its folder> is given (ARGS="-n 5 -only crash")
	go run ./testenv/benchha -ours bin $(if $(VALKEY),-theirs $(abspath $(VALKEY))) $(ARGS)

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
	$(TOOL) benchstat "$$base/old" "$$base/new"

.PHONY: cover
cover: ## coverage by package
	go test -coverprofile=cover.out -coverpkg=./... ./... >/dev/null
	go tool cover -func=cover.out | tail -n 1

.PHONY: ci
ci: ## what continuous integration runs
	.ci/run

.PHONY: clean
clean: ## remove bin/ and profiles
	rm -rf bin cover.out
