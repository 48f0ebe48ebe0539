package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"
)

// report prints each result as it comes, and a summary.
type report struct {
	options
	out     io.Writer
	known   []knownFailure
	began   time.Time
	planned int

	passed, flaky, excused, failed int
	// skipped counts the skipped trials by the prerequisite that was missing.
	skipped map[string]int
}

// skip reports whether a trial lacks something that it needs, and counts it if so.
func (r *report) skip(c crossing, missing map[need]error) bool {
	for _, n := range r.needsOf(c) {
		if err := missing[n]; err != nil {
			r.countSkipped(fmt.Sprintf("%s: %v", n, err))
			return true
		}
	}
	if r.compare && len(r.referencesFor(c)) == 0 {
		r.countSkipped("other programs that have their mode")
		return true
	}
	return false
}

func (r *report) countSkipped(reason string) {
	if r.skipped == nil {
		r.skipped = map[string]int{}
	}
	r.skipped[reason]++
}

// collect reports results as they come. A trial whose failure is neither in known.txt nor a [grave] one is repeated
// once, alone, after all trials have ended. repeat returns false if the run ends before the repetition does.
func (r *report) collect(results <-chan result, repeat func(first result) (result, bool)) {
	var doubtful []result
	for res := range results {
		isGrave := slices.ContainsFunc(res.failures, func(f failure) bool { return slices.Contains(grave, f.check) })
		if isGrave || len(r.newFailures(res)) == 0 {
			r.add(res)
			continue
		}
		r.print("again", res)
		doubtful = append(doubtful, res)
	}
	for _, first := range doubtful {
		switch again, ended := repeat(first); {
		case !ended:
			r.add(first)
		case len(r.newFailures(again)) > 0:
			r.add(again)
		default:
			r.flaky++
			fmt.Fprintf(r.out, "!!! FLAKY %v: %v\n      logs: %s\n", first.crossing, r.newFailures(first)[0], first.folder)
		}
	}
}

// excuse returns the line that lists a failure, or nil.
func (r *report) excuse(c crossing, f failure) *knownFailure {
	for _, k := range r.known {
		if k.covers(c, f) {
			return &k
		}
	}
	return nil
}

func (r *report) newFailures(res result) []failure {
	return slices.DeleteFunc(slices.Clone(res.failures), func(f failure) bool { return r.excuse(res.crossing, f) != nil })
}

// add counts and prints a final result.
func (r *report) add(res result) {
	unintended := func(f failure) bool { return !r.excuse(res.crossing, f).intended }
	switch {
	case len(r.newFailures(res)) > 0:
		r.failed++
		r.print("FAIL", res)
		fmt.Fprintf(r.out, "      repeat: %s\n", r.repeatCommand(res.crossing))
	case slices.ContainsFunc(res.failures, unintended):
		r.excused++
		r.print("known", res)
	default:
		r.passed++
		r.print("ok", res)
	}
}

func (r *report) print(verdict string, res result) {
	fmt.Fprintf(r.out, "%-5s %3.0f s  %s\n", verdict, res.took.Seconds(), res.label())
	if res.outcome != "" {
		fmt.Fprintf(r.out, "      %s\n", res.outcome)
	}
	for _, h := range res.heats {
		fmt.Fprintf(r.out, "      %s\n", strings.Join(h.lines(), "\n      "))
	}
	for _, f := range res.failures {
		switch k := r.excuse(res.crossing, f); {
		case k == nil:
			fmt.Fprintf(r.out, "      %v\n", f)
		case k.intended:
			fmt.Fprintf(r.out, "      %s: intended: %s\n", f.check, k.subject)
		default:
			fmt.Fprintf(r.out, "      %s: known: %s\n", f.check, k.subject)
		}
	}
	for _, name := range res.uncompared() {
		fmt.Fprintf(r.out, "!!! SKIPPED the comparison with %s, which did not complete %v\n", name, res.crossing)
	}
	if len(res.failures) > 0 || len(res.uncompared()) > 0 {
		fmt.Fprintf(r.out, "      logs: %s\n", res.folder)
	}
}

func (r *report) repeatCommand(c crossing) string {
	if r.compare {
		return fmt.Sprintf("make comparison SEED=%d ONLY=%v FOLDER=%q FROM=%q VALKEY=%q", r.seed, c, r.bin, r.from, r.valkey)
	}
	if c.round != 0 {
		return fmt.Sprintf("make breakages SEED=%d ONLY=%q BREAK=%q LOSE=%q FOLDER=%q ROUND=%d",
			r.seed, r.only, r.broken, r.lost, r.bin, c.round)
	}
	text := fmt.Sprintf("make crossings SEED=%d ONLY=%v FOLDER=%q", r.seed, c, r.bin)
	if c.state.needs == needsRelease {
		text += fmt.Sprintf(" FROM=%q", r.from)
	}
	return text
}

func (r *report) finish() error {
	ended := r.passed + r.flaky + r.excused + r.failed
	unreached := r.planned - ended
	for _, reason := range slices.Sorted(maps.Keys(r.skipped)) {
		fmt.Fprintf(r.out, "!!! SKIPPED %d crossings that need %s\n", r.skipped[reason], reason)
		unreached -= r.skipped[reason]
	}
	fmt.Fprintf(r.out, "%d trials planned: %d passed, %d flaky, %d failed as known, %d failed, %d not reached in %v\n",
		r.planned, r.passed, r.flaky, r.excused, r.failed, unreached, time.Since(r.began).Round(time.Second))
	switch {
	case r.failed > 0:
		return fmt.Errorf("%d trials failed", r.failed)
	case ended == 0 && unreached > 0:
		return errors.New("no trial has ended, so nothing was checked")
	}
	return nil
}
