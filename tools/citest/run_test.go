package citest

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestCommitChoosesTheOrdinaryShares(t *testing.T) {
	c := newClone(t)
	first := c.run(0, "VALKEY=/opt .ci/run").
		has("made lint", `made test beside \[\]`, "made sim SEED=1 ", `made test-race PART=\d/\d`, `crossings +passed +\d+ s`)
	first.lacks("made fuzz")
	seed := first.match(`=== SEED=\d+\n`)[0]
	c.run(0, "TIERS=race .ci/run").has(seed)
	c.write("dist/version", "#!/bin/sh\necho ef01\n")
	c.run(0, "TIERS=race .ci/run").lacks(seed)
}

func TestSeedChoosesTheShares(t *testing.T) {
	c := newClone(t)
	c.run(0, "SEED=7 .ci/run full").has("made fuzz PART=4/4", "made sim SEED=7 ", "made chaos .*SEED=7 ",
		"made crossings .*FROM=bin/last-release SEED=7 ", "made e2e PART= ", "made test-race PART= ")
	c.run(0, "SEED=8 TIERS=fuzz .ci/run full").has("made fuzz PART=1/4")
	c.run(0, "PART=1/1 TIERS=fuzz .ci/run full").has("made fuzz PART=1/1")
}

func TestFailureStopsOnlyWhatNeedsIt(t *testing.T) {
	c := newClone(t)
	c.run(1, "BROKEN=test .ci/run").has("test +FAILED", "crossings +passed")
	c.run(1, "BROKEN=lint TIERS=lint .ci/run").has("lint +FAILED")
	c.run(1, "BROKEN=last-release .ci/run full").
		has("all-faults +BLOCKED by last-release", "dist +passed").lacks("made faults FOLDER")
	c.run(0, "TIERS=all-faults,fuzz .ci/run full").
		has("made build", "made last-release", "made faults FOLDER", "!!! SKIPPED every tier but").lacks("made lint")
	c.run(0, "cat .logs/lint.log .logs/fuzz.log.earlier").has("made lint", "made fuzz")
}

func TestLintRunsBesideTheTests(t *testing.T) {
	c := newClone(t)
	// Each end of the pipe waits for the other.
	c.stub("make", `case $1 in
		lint) timeout 60 cat pipe ;;
		test) timeout 60 tee pipe ;;
		faults-short) grep passed .logs/lint.result ;;
	esac`)
	c.run(0, "mkfifo pipe; TIERS=lint,test,faults .ci/run")
}

func TestFlakesAreCountedAcrossRuns(t *testing.T) {
	c := newClone(t)
	c.stub("make", `[ "$1" != test ] || echo "!!! FLAKY cli TestOne: process $$ failed"`)
	c.run(0, ".ci/run").has("test +passed, flaky", " +1 cli TestOne$")
	c.run(0, "TIERS=race .ci/run").has(" +1 cli TestOne$")
	c.run(0, ".ci/run").has(" +2 cli TestOne$")
}

func TestListNamesTheWorkflowsJobs(t *testing.T) {
	c := newClone(t)
	c.run(0, ".ci/run --list").has("lint$", "crossings$").lacks("made", "build", "dist")
	c.run(0, ".ci/run full --list").has("lint$", "dist$")
}

func TestEveryTierIsATarget(t *testing.T) {
	makefile, err := os.ReadFile("../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	out := newClone(t).run(0, ".ci/run full").has("made faults FOLDER", "made breakages")
	for _, made := range regexp.MustCompile(`(?m)^made (\S+)`).FindAllStringSubmatch(out.text, -1) {
		if !strings.Contains(string(makefile), "\n"+made[1]+":") {
			t.Errorf("the Makefile has no target %s", made[1])
		}
	}
}

func TestWrongRequestKeepsTheLogs(t *testing.T) {
	c := newClone(t)
	c.write(".logs/lint.log", "")
	for _, variables := range []string{"TIERS=none", "TIERS=race,none", "TIERS=,", "SEED=x"} {
		c.run(2, variables+" .ci/run full").has(".ci/run: ")
	}
	c.run(0, "test -e .logs/lint.log")
}

func TestWhatIsMissingIsNamed(t *testing.T) {
	c := newClone(t)
	c.stub("docker", "exit 1")
	c.stub("apt-cache", `printf '%s | %s | source Packages\n' $2 8.1.1-3 $2 9.1.2+release0.6.0`)
	c.run(0, "TIERS=dist .ci/run full").has("!!! SKIPPED .* running valkey", "stock +passed, with skips", "dist +SKIPPED")
}

func TestNamedValkeyIsUsed(t *testing.T) {
	const command = "VALKEY=stubs TIERS=compat .ci/run full"
	c := newClone(t)
	c.run(1, command).has("stock +FAILED")
	c.stub("valkey-server", "")
	c.run(0, command).has(`made compat beside \[/.*/stubs\]`).lacks("!!! SKIPPED .* running valkey")
}

func TestLastReleaseComesFromTheHistory(t *testing.T) {
	const build = ".ci/last-release last; cat last/valkey-server"
	c := newClone(t)
	c.stub("make", `mkdir "$2/bin"; cp "$2/source" "$2/bin/valkey-server"`)
	c.run(0, "git init; git config user.name test; git config user.email test@example.com")
	commit := func(source string) string {
		c.write("source", source)
		return strings.TrimSpace(c.run(0, "git add .; git commit -qm change; git rev-parse --short HEAD").text)
	}
	named := commit("named")
	c.write("internal/version/VERSION", "0.6.0\n")
	c.write("CHANGELOG.md", "## 0.6.0 (2026-12-30, "+named+")\n")
	commit("frozen afterwards")
	c.run(0, build).has("named")

	c.write("internal/version/VERSION", "0.7.0\n")
	c.write("CHANGELOG.md", "## 0.7.0 (2027-01-05)\n## 0.6.0 (2026-12-30, "+named+")\n")
	commit("released")
	commit("unreleased")
	c.run(0, build).has("released")
	c.run(1, "git clone --depth 1 file://$PWD shallow; shallow/.ci/last-release last").has(".*whole history")
}

func TestScanSkipsOnlyWithoutItsDatabase(t *testing.T) {
	c := newClone(t)
	c.stub("scan", "exit 3")
	c.stub("curl", "exit 7")
	c.run(0, ".ci/vulnerabilities off scan").has("!!! SKIPPED .* switched off")
	c.run(0, ".ci/vulnerabilities http://127.0.0.1 scan").has("!!! SKIPPED .* cannot be reached")
	c.run(3, ".ci/vulnerabilities file:///database scan")
	c.stub("curl", "")
	c.run(3, ".ci/vulnerabilities http://127.0.0.1 scan")
}
