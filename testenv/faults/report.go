package main

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"valkey/testenv/traffic"
)

var subjectNames = []string{ours, stock, lastRelease, threeCopies, direct, quickStock}

func (v verdict) word() string {
	switch {
	case v.fails():
		return "FAIL"
	case len(v.causes) > 0:
		return "known"
	default:
		return "ok"
	}
}

// summary describes a subject's last trial. Its figures leave out the Sentinel-aware client, which has other promises.
func (v verdict) summary(subject string) string {
	results := v.results[subject]
	if len(results) == 0 {
		return ""
	}
	r := results[len(results)-1]
	sum := traffic.Sum(v.outcomes(subject, isFronted)...)
	whole := fmt.Sprintf("whole in %.1f s", r.Whole.Seconds())
	if r.NotWhole != "" {
		whole = "not whole"
	}
	text := fmt.Sprintf("pause %.2f s (%s), %d errors, %d lost, %d doubled; %d failovers; %s; noticed by %s",
		sum.Pause.Seconds(), sum.Client, len(sum.Errors), sum.Lost, sum.Doubled, r.Failovers, whole,
		cmp.Or(strings.Join(r.Noticed, " and "), "nothing"))
	if v.cell.place.keepsMoving() {
		text += fmt.Sprintf("; %d moves", r.Moves)
	}
	if len(r.Roamers) > 0 {
		sum := traffic.Sum(r.Roamers...)
		text += fmt.Sprintf("; roamers: pause %.2f s (%s), %d errors, %d lost, %d doubled, %d late",
			sum.Pause.Seconds(), sum.Client, len(sum.Errors), sum.Lost, sum.Doubled, sum.Late)
	}
	switch crowd := r.Crowd; v.cell.fault.crowd {
	case noCrowd:
	case idleCrowd:
		text += fmt.Sprintf("; crowd: %v before, %v after, up to %d links", crowd.Before, crowd.After, crowd.LinksMax)
	case movingCrowd:
		text += fmt.Sprintf("; the crowd's move ended after %.1f s", crowd.Moved.Seconds())
	}
	if got := r.Restores; got.Tried > 0 {
		text += fmt.Sprintf("; of %d archived seconds %d in a gap, %d wrong", got.Tried, len(got.Refused), len(got.Wrong))
	}
	return text
}

// reasons says why the cell fails.
func (v verdict) reasons() (reasons []string) {
	for _, f := range v.unlisted {
		reasons = append(reasons, f.String()+v.known.remarkOn(f))
	}
	for _, k := range v.absent {
		reasons = append(reasons, fmt.Sprintf("%s did not show; take it out of known.txt:%d, and of any other line of %s",
			k.findings, k.line, k.cause))
	}
	if v.err != nil {
		reasons = append(reasons, v.err.Error())
	}
	return reasons
}

func (v verdict) print(out io.Writer) {
	fmt.Fprintln(out, strings.TrimSpace(fmt.Sprintf("%-5s %v  %s", v.word(), v.cell, strings.Join(v.causes, ", "))))
	for _, name := range subjectNames {
		if summary := v.summary(name); summary != "" {
			fmt.Fprintf(out, "      %-7s %s\n", name, summary)
		}
	}
	for _, reason := range v.reasons() {
		fmt.Fprintln(out, "    >", reason)
	}
	if own := v.results[ours]; v.fails() && len(own) > 0 {
		fmt.Fprintln(out, "      logs:", own[len(own)-1].Folder) // A cached result has them in an earlier run's folder.
	}
	if len(v.unjudged) > 0 {
		fmt.Fprintf(out, "!!! SKIPPED the pauses of %v, since this machine stalled: %v\n", v.cell, v.unjudged)
	}
}

var inTable = strings.NewReplacer("\n", " ", "|", `\|`, "*", `\*`, "<", `\<`)

// markdown returns the table of all verdicts.
func markdown(verdicts []verdict) []byte {
	text := fmt.Appendf(nil, "| cell | verdict | %s | findings | why |\n|---|---|%s---|---|\n",
		strings.Join(subjectNames, " | "), strings.Repeat("---|", len(subjectNames)))
	for _, v := range verdicts {
		var summaries, names []string
		for _, name := range subjectNames {
			summaries = append(summaries, v.summary(name))
		}
		for _, f := range v.found {
			names = append(names, f.name())
		}
		why := inTable.Replace(strings.Join(slices.Concat(v.reasons(), v.causes), "; "))
		text = fmt.Appendf(text, "| %v | %s | %s | %s | %s |\n", v.cell, v.word(),
			strings.Join(summaries, " | "), strings.Join(names, " "), why)
	}
	return text
}

// conclude prints the totals, and returns an error if any cell fails.
func conclude(out io.Writer, o options, verdicts []verdict) error {
	byWord, byCause := map[string][]string{}, map[string]int{}
	for _, v := range verdicts {
		byWord[v.word()] = append(byWord[v.word()], v.cell.String())
		for _, cause := range v.causes {
			byCause[cause]++
		}
	}
	for _, cause := range slices.Sorted(maps.Keys(byCause)) {
		fmt.Fprintf(out, "!!! KNOWN %s, in %d of the cells\n", cause, byCause[cause])
	}
	failing := byWord["FAIL"]
	fmt.Fprintf(out, "cells: %d ok, %d known, %d failed\n", len(byWord["ok"]), len(byWord["known"]), len(failing))
	if len(failing) > 0 {
		return fmt.Errorf("to repeat the failed cells: make faults FOLDER=%q VALKEY=%q FROM=%q ONLY=%q",
			o.bin, o.valkey, o.from, strings.Join(failing, " "))
	}
	return nil
}
