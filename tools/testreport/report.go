package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// event is a line of `go test -json`.
type event struct {
	Action, Package, Test, Output string
}

// report collects the results of one `go test` run from its events.
type report struct {
	out io.Writer
	// pending is the output of running tests, by package and test. The empty name is the package itself.
	pending map[string]map[string][]string
	skips   []skip
	// passed and failed include subtests.
	passed, failed []testName
	failures       []failure
}

// testName names a test or a subtest of a package.
type testName struct {
	pkg, test string
}

func newReport(out io.Writer) *report {
	return &report{out: out, pending: map[string]map[string][]string{}}
}

// read consumes events until the input ends. A line that is not an event is printed as it is.
func (r *report) read(events io.Reader) error {
	in := bufio.NewReader(events)
	for {
		line, err := in.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) == nil {
			r.handle(e)
		} else {
			fmt.Fprintf(r.out, "%s", line)
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

func (r *report) handle(e event) {
	switch e.Action {
	case "build-output":
		fmt.Fprint(r.out, e.Output)
	case "output":
		if r.pending[e.Package] == nil {
			r.pending[e.Package] = map[string][]string{}
		}
		if !strings.HasPrefix(e.Output, "=== ") {
			r.pending[e.Package][e.Test] = append(r.pending[e.Package][e.Test], e.Output)
		}
	case "pass", "fail", "skip":
		if e.Test == "" {
			r.endPackage(e)
		} else {
			r.endTest(e)
		}
	}
}

func (r *report) endTest(e event) {
	output := r.pending[e.Package][e.Test]
	delete(r.pending[e.Package], e.Test)
	switch e.Action {
	case "pass":
		r.passed = append(r.passed, testName{e.Package, e.Test})
	case "fail":
		r.failed = append(r.failed, testName{e.Package, e.Test})
		r.fail(e.Package, topLevel(e.Test), strings.Join(output, ""))
	case "skip":
		r.skips = append(r.skips, skip{strings.TrimPrefix(e.Package, module), e.Test, lastMessage(output)})
	}
}

// endPackage prints a package's verdict. After a panic or a timeout some tests never end, and their output has the
// cause.
func (r *report) endPackage(e event) {
	tests := r.pending[e.Package]
	delete(r.pending, e.Package)
	switch own := tests[""]; {
	case e.Action == "fail":
		var output strings.Builder
		for _, name := range slices.Backward(slices.Sorted(maps.Keys(tests))) {
			output.WriteString(strings.Join(tests[name], ""))
		}
		r.failPackage(e.Package, output.String(), tests)
	case e.Action == "pass" && len(own) > 0:
		fmt.Fprint(r.out, own[len(own)-1])
	}
}

// failPackage prints the output of a failed package. The package itself is recorded as a failure, unless all its tests
// finished and the failed ones explain the verdict.
func (r *report) failPackage(pkg, output string, unfinished map[string][]string) {
	own := unfinished[""]
	ranToEnd := len(unfinished) == 1 && slices.Contains(own, "FAIL\n")
	explained := slices.ContainsFunc(r.failures, func(f failure) bool { return f.pkg == pkg })
	if ranToEnd && explained && faultIn(output) == "" {
		fmt.Fprint(r.out, output)
		return
	}
	r.fail(pkg, "", output)
}

// fail prints the output of a failure, and records it under the top-level test, or under the package if test is "".
func (r *report) fail(pkg, test, output string) {
	fmt.Fprint(r.out, output)
	for i, f := range r.failures {
		if f.pkg == pkg && f.test == test {
			r.failures[i].output += output
			return
		}
	}
	r.failures = append(r.failures, failure{pkg, test, output})
}

// failedTests returns the test of a failure, and those of its subtests that failed.
func (r *report) failedTests(f failure) (names []testName) {
	for _, name := range r.failed {
		if name.pkg == f.pkg && topLevel(name.test) == f.test {
			names = append(names, name)
		}
	}
	return names
}

// passedAll reports whether each of the tests has passed, rather than skipped or not run.
func (r *report) passedAll(names []testName) bool {
	return !slices.ContainsFunc(names, func(name testName) bool { return !slices.Contains(r.passed, name) })
}

func topLevel(test string) string {
	name, _, _ := strings.Cut(test, "/")
	return name
}

var loggedLine = regexp.MustCompile(`^\s+\S+\.go:\d+: (.*)`)

// lastMessage returns the first line of the last message that a test logged, which is the reason given to Skip.
func lastMessage(output []string) string {
	for _, line := range slices.Backward(output) {
		if m := loggedLine.FindStringSubmatch(line); m != nil {
			return m[1]
		}
	}
	return "no reason given"
}

// summarize prints the skipped tests, one line for each package and reason, and the totals. It returns how many skips
// are not listed.
func (r *report) summarize(listed allowances) (unlisted int) {
	groups := map[string][]string{}
	for _, s := range r.skips {
		mark := "SKIPPED"
		if !listed.allow(s) {
			mark = "SKIPPED, NOT LISTED"
			unlisted++
		}
		heading := fmt.Sprintf("!!! %s in %s: %s", mark, s.pkg, strings.TrimPrefix(s.reason, "SKIPPED: "))
		groups[heading] = append(groups[heading], s.test)
	}
	for _, heading := range slices.Sorted(maps.Keys(groups)) {
		fmt.Fprintf(r.out, "%s (%s)\n", heading, abridge(groups[heading]))
	}
	fmt.Fprintf(r.out, "%d passed, %d failed, %d skipped\n", len(r.passed), len(r.failed), len(r.skips))
	return unlisted
}

func abridge(tests []string) string {
	const shown = 3
	if len(tests) <= shown {
		return strings.Join(tests, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(tests[:shown], ", "), len(tests)-shown)
}
