# All of CI is in .ci/run, so that it runs alike here and on a developer's machine.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * 0" # the full run, once a week
  workflow_dispatch: # the full run, before a release

permissions:
  contents: read

env:
  EXTENT: ${{ contains(fromJSON('["schedule", "workflow_dispatch"]'), github.event_name) && 'full' || '' }}

defaults:
  run:
    shell: bash # Naming it turns pipefail on.

jobs:
  plan:
    runs-on: ubuntu-24.04
    outputs:
      tiers: ${{ steps.list.outputs.tiers }}
    steps:
      - uses: actions/checkout@v6
      - id: list
        run: .ci/run ${EXTENT:+"$EXTENT"} --list | jq -Rnr '"tiers=\([inputs])"' >>"$GITHUB_OUTPUT"

  tier:
    name: ${{ matrix.tier }}
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        tier: ${{ fromJSON(needs.plan.outputs.tiers) }}
    runs-on: ubuntu-24.04 # Valkey's binaries below are built for it.
    timeout-minutes: 240
    env:
      TIERS: ${{ matrix.tier }}
      # With a machine for each tier, there is time for all of it.
      PART: 1/1
      MINUTES: 5
      # Root runs the tier, and the runner's user saves these.
      GOCACHE: /tmp/ci/go/build
      GOMODCACHE: /tmp/ci/go/modules
      GOLANGCI_LINT_CACHE: /tmp/ci/go/lint
      FLAKES: /tmp/ci/flakes
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # Earlier releases are built from their commits.
      # Given go.mod itself, setup-go would install exactly the patch that it names.
      - id: minor
        run: sed -nE 's/^go ([0-9]+\.[0-9]+).*/version=\1/p' go.mod >>"$GITHUB_OUTPUT"
      - id: go
        uses: actions/setup-go@v6
        with:
          go-version: ${{ steps.minor.outputs.version }}
          check-latest: true
          cache: false # It has one key for all tiers, which compile different things.
      # The full run's tiers borrow the cache of the tests, because a repository may keep only 10 GB.
      - id: cache
        uses: actions/cache/restore@v5
        with:
          path: /tmp/ci/go
          key: go-${{ steps.go.outputs.go-version }}-${{ matrix.tier }}-${{ hashFiles('**/go.sum', 'Makefile') }}
          restore-keys: |
            go-${{ steps.go.outputs.go-version }}-${{ matrix.tier }}-
            go-${{ steps.go.outputs.go-version }}-test-
      # A cache cannot be changed, so each run saves a new one and restores the latest.
      - id: flakes
        uses: actions/cache/restore@v5
        with:
          path: ${{ env.FLAKES }}
          key: flakes-${{ matrix.tier }}.${{ github.run_id }}.${{ github.run_attempt }}
          restore-keys: flakes-${{ matrix.tier }}.
      # The distribution's Valkey is too old to compare with.
      - if: env.EXTENT == 'full'
        name: Get Valkey's released binaries
        working-directory: ${{ runner.temp }}
        env:
          URL: https://download.valkey.io/releases/valkey-9.1.2-noble-x86_64.tar.gz
        run: |
          curl --fail --silent --show-error --location --retry 3 -o valkey.tar.gz "$URL" -o valkey.sha256 "$URL.sha256"
          echo "$(cut -d ' ' -f 1 valkey.sha256)  valkey.tar.gz" | sha256sum --check
          mkdir valkey
          tar -xzf valkey.tar.gz -C valkey --strip-components 1
          [ -e valkey/bin/valkey-sentinel ] || ln -s valkey-server valkey/bin/valkey-sentinel
          echo "VALKEY=$PWD/valkey/bin" >>"$GITHUB_ENV"
      # Root is for packages, network namespaces and control groups.
      - run: >-
          sudo --preserve-env=TIERS,PART,MINUTES,GOCACHE,GOMODCACHE,GOLANGCI_LINT_CACHE,FLAKES,VALKEY
          env "PATH=$PATH" .ci/run ${EXTENT:+"$EXTENT"}
      - if: always()
        run: sudo chown -R "$USER" .logs /tmp/ci
      - if: github.event_name == 'push' && steps.cache.outputs.cache-hit != 'true'
        uses: actions/cache/save@v5
        with:
          path: /tmp/ci/go
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - if: always()
        uses: actions/cache/save@v5
        with:
          path: ${{ env.FLAKES }}
          key: ${{ steps.flakes.outputs.cache-primary-key }}
      - if: always() # A flaky test leaves its logs in a run that passes.
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ matrix.tier }}-${{ github.run_attempt }}
          path: .logs
          include-hidden-files: true
