package main

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"gotest.tools/gotestsum/testjson"

	"valkey/testenv"
)

// module begins the import path of each of our packages.
const module = "valkey/"

// processPackages are the packages whose tests run real processes, which a stalled machine can fail. Every other test
// is deterministic, so its failure is a fault.
var processPackages = []string{
	"cli/benchmark", "cli/clusters", "cli/console", "cli/sentinels", "cli/syntax", "server/modhost", "testenv",
	"testenv/compat", "testenv/e2e", "testenv/ha", "testenv/installed", "testenv/interop", "testenv/monitoring",
	"testenv/runbooks",
}

// faults lists the failures that a stalled machine cannot explain, so that they are never repeated. Each has a pattern
// that matches the test's output or a process's log.
var faults = []struct {
	name string
	sign *regexp.Regexp
}{
	{"a data race", regexp.MustCompile(`WARNING: DATA RACE|race detected during execution`)},
	{"a panic", regexp.MustCompile(`\bpanic: |\bfatal error: `)},
	// A test message with the word "lost" counts too, in case its check lacks the testenv.LostData marker.
	{"lost data", regexp.MustCompile(testenv.LostData + `|(?m:^\s+\S+\.go:\d+: .*\blost\b)`)},
}

// faultIn names the first of the faults that an output shows, or returns "".
func faultIn(output string) string {
	for _, fault := range faults {
		if fault.sign.MatchString(output) {
			return fault.name
		}
	}
	return ""
}

// failure is a top-level test that failed, or a package that failed outside its tests.
type failure struct {
	pkg string
	// test is empty if the package itself failed.
	test string
	// output includes the output of the failed subtests.
	output string
	// failed names the test, and those subtests.
	failed []testjson.TestName
}

func (f failure) String() string {
	return strings.TrimSpace(strings.TrimPrefix(f.pkg, module) + " " + f.test)
}

// whyFinal says why a failure must not be repeated. It returns "" if it may be.
func (f failure) whyFinal() string {
	switch fault := faultIn(f.output); {
	case fault != "":
		return "its output shows " + fault
	case f.test == "":
		return "it did not build, or failed outside a finished test"
	case !slices.Contains(processPackages, strings.TrimPrefix(f.pkg, module)):
		return "it is no test of real processes"
	}
	return ""
}

// repeat runs each failed test of a report once more, alone. It returns nil if all of them pass.
func (t *tier) repeat(first *report) error {
	failures := first.failures()
	if len(failures) == 0 {
		return errors.New("no test is named as the cause")
	}
	for _, f := range failures {
		if why := f.whyFinal(); why != "" {
			return fmt.Errorf("%v is not repeated, because %s", f, why)
		}
	}
	for _, f := range failures {
		fmt.Fprintf(t.out, "repeating %v alone\n", f)
		again, err := t.goTest("-count=1", "-run", "^"+regexp.QuoteMeta(f.test)+"$", f.pkg)
		if err != nil {
			return fmt.Errorf("%v has failed twice", f)
		}
		if !again.passedAll(f) {
			return fmt.Errorf("%v skipped in its repeat what had failed", f)
		}
		fmt.Fprintf(t.out, "!!! FLAKY %v: it failed as shown above, and passed alone\n", f)
	}
	return nil
}
