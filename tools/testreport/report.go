package main

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"gotest.tools/gotestsum/testjson"
)

// report has the results of one `go test` run, as gotestsum has collected them.
type report struct {
	*testjson.Execution
	out io.Writer
}

// printer shows each package's verdict as it comes, and the output of whatever fails.
type printer struct{ out io.Writer }

func (p printer) Event(e testjson.TestEvent, run *testjson.Execution) error {
	switch {
	case e.Action == testjson.ActionBuild, e.PackageEvent() && strings.HasPrefix(e.Output, "ok "):
		fmt.Fprint(p.out, e.Output)
	case e.Action == testjson.ActionFail && e.PackageEvent():
		fmt.Fprint(p.out, outputOf(run, testjson.TestCase{Package: e.Package}))
	case e.Action == testjson.ActionFail:
		fmt.Fprint(p.out, outputOf(run, run.Package(e.Package).LastFailedByName(e.Test)))
	}
	return nil
}

// Err gets the lines that are not events.
func (p printer) Err(line string) error {
	fmt.Fprintln(p.out, line)
	return nil
}

// readReport consumes the events of `go test -json` until they end.
func readReport(events io.Reader, out io.Writer) (*report, error) {
	config := testjson.ScanConfig{
		Stdout: &withoutArtifacts{in: bufio.NewReader(events)}, Handler: printer{out}, IgnoreNonJSONOutputLines: true,
	}
	run, err := testjson.ScanTestOutput(config)
	return &report{run, out}, err
}

// withoutArtifacts leaves out the events that announce a folder of artifacts. gotestsum takes them for the end of their
// test, and would drop what that has logged before: the reason of its failure.
type withoutArtifacts struct {
	in *bufio.Reader
	// line is the unread rest of the last line.
	line []byte
}

func (r *withoutArtifacts) Read(p []byte) (n int, err error) {
	for len(r.line) == 0 {
		if r.line, err = r.in.ReadBytes('\n'); len(r.line) == 0 {
			return 0, err
		}
		if bytes.Contains(r.line, []byte(`"Action":"artifacts"`)) { // In a test's output, the quotes would be escaped.
			r.line = nil
		}
	}
	n = copy(p, r.line)
	r.line = r.line[n:]
	return n, nil
}

// outputOf returns what a test has logged. Without a test's name, that is its package's output.
func outputOf(run *testjson.Execution, test testjson.TestCase) string {
	isFraming := func(line string) bool { return strings.HasPrefix(line, "=== ") }
	return strings.Join(slices.DeleteFunc(slices.Clone(run.OutputLines(test)), isFraming), "")
}

// failures returns the failed top-level tests. A failed package is one too, unless all its tests finished and the
// failed ones explain the verdict.
func (r *report) failures() (all []failure) {
	for _, pkg := range r.Packages() {
		if r.Package(pkg).Result() != testjson.ActionFail {
			continue
		}
		byTest := map[string]failure{}
		for _, test := range r.Package(pkg).Failed {
			top, _ := test.Test.Split()
			f := byTest[top]
			byTest[top] = failure{pkg, top, f.output + outputOf(r.Execution, test), append(f.failed, test.Test)}
		}
		own := r.OutputLines(testjson.TestCase{Package: pkg})
		whole := failure{pkg: pkg, output: strings.Join(own, "")}
		for _, top := range slices.Sorted(maps.Keys(byTest)) {
			all = append(all, byTest[top])
		}
		if len(byTest) == 0 || !slices.Contains(own, "FAIL\n") || faultIn(whole.output) != "" {
			all = append(all, whole)
		}
	}
	return all
}

// passedAll reports whether each test that had failed has passed now, rather than skipped or not run.
func (r *report) passedAll(f failure) bool {
	for _, name := range f.failed {
		if !slices.ContainsFunc(r.Package(f.pkg).Passed, func(test testjson.TestCase) bool { return test.Test == name }) {
			return false
		}
	}
	return true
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
	skipped := r.Skipped()
	for _, test := range skipped {
		s := skip{strings.TrimPrefix(test.Package, module), test.Test.Name(), lastMessage(r.OutputLines(test))}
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
	passed, failed := 0, 0
	for _, pkg := range r.Packages() {
		passed += len(r.Package(pkg).Passed)
		failed += len(r.Package(pkg).Failed)
	}
	fmt.Fprintf(r.out, "%d passed, %d failed, %d skipped\n", passed, failed, len(skipped))
	return unlisted
}

func abridge(tests []string) string {
	const shown = 3
	if len(tests) <= shown {
		return strings.Join(tests, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(tests[:shown], ", "), len(tests)-shown)
}
