package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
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
	for _, n := range []need{c.feature.needs, c.state.needs, c.event.needs} {
		if err := missing[n]; err != nil {
			if r.skipped == nil {
				r.skipped = map[string]int{}
			}
			r.skipped[fmt.Sprintf("%s: %v", n, err)]++
			return true
		}
	}
	return false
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

// excuse returns the subject under which known.txt lists a failure, or "" if it is not listed.
func (r *report) excuse(c crossing, f failure) string {
	for _, k := range r.known {
		if k.covers(c, f) {
			return k.subject
		}
	}
	return ""
}

func (r *report) newFailures(res result) []failure {
	return slices.DeleteFunc(slices.Clone(res.failures), func(f failure) bool { return r.excuse(res.crossing, f) != "" })
}

// add counts and prints a final result.
func (r *report) add(res result) {
	switch {
	case len(r.newFailures(res)) > 0:
		r.failed++
		r.print("FAIL", res)
		fmt.Fprintf(r.out, "      repeat: %s\n", r.repeatCommand(res.crossing))
	case len(res.failures) > 0:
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
	for _, f := range res.failures {
		if subject := r.excuse(res.crossing, f); subject != "" {
			fmt.Fprintf(r.out, "      %s: known: %s\n", f.check, subject)
		} else {
			fmt.Fprintf(r.out, "      %v\n", f)
		}
	}
	if len(res.failures) > 0 {
		fmt.Fprintf(r.out, "      logs: %s\n", res.folder)
	}
}

func (r *report) repeatCommand(c crossing) string {
	if c.round != 0 {
		return fmt.Sprintf("make breakages SEED=%d ONLY=%q FOLDER=%q ARGS='-round %d'", r.seed, r.only, r.bin, c.round)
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
