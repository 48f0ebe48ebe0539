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

	passed, excused, failed int
	// skipped counts trials by what they lacked.
	skipped map[string]int
}

// skip reports whether a trial lacks something that it needs, and counts it if so.
func (r *report) skip(c crossing, missing map[need]error) bool {
	for _, n := range []need{c.feature.needs, c.state.needs} {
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

func (r *report) add(res result) {
	var details strings.Builder
	isNew := false
	for _, f := range res.failures {
		i := slices.IndexFunc(r.known, func(k knownFailure) bool { return k.covers(res.crossing, f) })
		text := strings.ReplaceAll(f.err.Error(), "\n", "; ")
		if i >= 0 {
			text = "known: " + r.known[i].subject
		} else {
			isNew = true
		}
		fmt.Fprintf(&details, "      %s: %s\n", f.check, text)
	}
	verdict := "ok"
	switch {
	case isNew:
		verdict = "FAIL"
		r.failed++
		fmt.Fprintf(&details, "      logs: %s\n      repeat: %s\n", r.folderOf(res.crossing), r.repeatCommand(res.crossing))
	case len(res.failures) > 0:
		verdict = "known"
		r.excused++
	default:
		r.passed++
	}
	fmt.Fprintf(r.out, "%-5s %3.0f s  %v\n%s", verdict, res.took.Seconds(), res.crossing, details.String())
}

func (r *report) repeatCommand(c crossing) string {
	text := fmt.Sprintf("make crossings SEED=%d ONLY=%v FOLDER=%q", r.seed, c, r.bin)
	if c.state.needs == needsRelease {
		text += fmt.Sprintf(" FROM=%q", r.from)
	}
	return text
}

func (r *report) finish() error {
	ended := r.passed + r.excused + r.failed
	unreached := r.planned - ended
	for _, reason := range slices.Sorted(maps.Keys(r.skipped)) {
		fmt.Fprintf(r.out, "!!! SKIPPED %d crossings that need %s\n", r.skipped[reason], reason)
		unreached -= r.skipped[reason]
	}
	fmt.Fprintf(r.out, "%d trials planned: %d passed, %d failed as known, %d failed, %d not reached in %v\n",
		r.planned, r.passed, r.excused, r.failed, unreached, time.Since(r.began).Round(time.Second))
	switch {
	case r.failed > 0:
		return fmt.Errorf("%d trials failed", r.failed)
	case ended == 0 && unreached > 0:
		return errors.New("no trial has ended, so nothing was checked")
	}
	return nil
}
