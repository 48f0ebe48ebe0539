package main

import (
	"fmt"
	"slices"
	"strings"

	"valkey/testenv/traffic"
)

// This file condenses the cells into the tables of docs/bench.md, which have one row for each fault.

var summaryTables = []struct {
	heading string
	places  []place
	// reference is the subject of the last column, and column its heading.
	reference, column string
}{
	{"one machine of the fleet", []place{primary, replica, leader}, stock, "Valkey"},
	{"the application's machine", []place{application}, stock, "Valkey"},
	{"all servers", []place{allServers}, stock, "Valkey"},
	{"one machine of a pair", inThePair, threeCopies, "three copies, through the front port"},
}

// summarize returns those tables. A row adds up all lengths and places of a fault, and each cell counts with its last
// trial.
func summarize(verdicts []verdict) (text []byte) {
	for _, t := range summaryTables {
		text = fmt.Appendf(text, "| fault of %s | ours, through the front port | ours, by asking the sentinels | %s |\n",
			t.heading, t.column)
		text = append(text, "|---|---|---|---|\n"...)
		for _, f := range faults {
			var front, aware, theirs []traffic.Outcome
			for _, v := range verdicts {
				if v.cell.fault == f && slices.Contains(t.places, v.cell.place) {
					front = append(front, v.outcomes(ours, isFronted)...)
					aware = append(aware, v.outcomes(ours, isAware)...)
					theirs = append(theirs, v.outcomes(t.reference, isFronted)...)
				}
			}
			if len(front) > 0 {
				text = fmt.Appendf(text, "| %s | %s | %s | %s |\n", f.name, suffered(front), suffered(aware), suffered(theirs))
			}
		}
		text = append(text, '\n')
	}
	return text
}

// isAware selects the client that asks the sentinels in any fleet. isFronted selects the others, which use our front
// port, and ask stock's sentinels.
func isAware(o traffic.Outcome) bool   { return o.Client == sentinelAware }
func isFronted(o traffic.Outcome) bool { return !isAware(o) }

// outcomes returns what the wanted clients have noticed in a subject's last trial.
func (v verdict) outcomes(subject string, wanted func(traffic.Outcome) bool) (outcomes []traffic.Outcome) {
	results := v.results[subject]
	if len(results) == 0 {
		return nil
	}
	for _, o := range results[len(results)-1].Clients {
		if wanted(o) {
			outcomes = append(outcomes, o)
		}
	}
	return outcomes
}

// suffered gives the longest pause, and those counts that are not zero.
func suffered(outcomes []traffic.Outcome) string {
	if len(outcomes) == 0 {
		return "–"
	}
	sum := traffic.Sum(outcomes...)
	parts := []string{fmt.Sprintf("%.1f s", sum.Pause.Seconds())}
	add := func(count int, what string) {
		if count > 0 {
			parts = append(parts, fmt.Sprint(count, " ", what))
		}
	}
	add(len(sum.Errors), "failed")
	add(sum.Lost, "lost")
	add(sum.Doubled, "doubled")
	return strings.Join(parts, ", ")
}
