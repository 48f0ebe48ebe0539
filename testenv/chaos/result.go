package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"valkey/testenv/history"
	"valkey/testenv/traffic"
)

const (
	objectCheckMax = 20 * time.Second
	checkMax       = 5 * time.Minute
	picturesMax    = 4
)

// result is what a trial found.
type result struct {
	title, dir string
	faults     int
	// trouble is what ended the run early: a stall, a crash, or a failure of the lab.
	trouble  error
	outcomes map[history.Outcome]int
	// tracked counts the acknowledged writes of unique numbers (the journal), each of which is checked for loss.
	tracked int
	// repeated counts the writes that a client library resent. The earlier attempts have an unknown outcome.
	repeated int
	lossy    []history.Period
	outage   history.Period
	// audited is false if the final state could not be read.
	audited  bool
	findings history.Findings
	verdict  history.Verdict
	// slots is nil unless a strict cluster's slots were checked.
	slots *slotAudit
	// fronts is empty unless the fleet has front ports.
	fronts []frontOutcome
	// wipes is empty unless a pair has lost both copies of some writes. wiped counts the acknowledged ones among them,
	// and unchecked the objects that may have had one.
	wipes            wipes
	wiped, unchecked int
	// forced counts the times that the run has answered sync-lone-lost with FORCE.
	forced int
}

// judge checks the records of a workload, and leaves the evidence in the run's folder.
func (r *result) judge(ctx context.Context, w *workload, final []int64, readable bool) error {
	var operations []history.Operation
	journal := history.Journal{Writes: w.Writes(), Lossy: r.lossy}
	for _, c := range w.clients {
		operations, r.repeated = append(operations, c.operations...), r.repeated+c.repeated
		journal.Lookups = append(journal.Lookups, c.lookups...)
	}
	r.tally(operations, journal, w.from, w.until)
	journal, r.wiped = r.wipes.excuse(journal)
	operations, r.unchecked = r.wipes.spare(operations)
	r.audited = readable
	if readable {
		r.findings = journal.Audit(final)
	}
	ctx, cancel := context.WithTimeout(ctx, checkMax)
	defer cancel()
	r.verdict = history.Check(ctx, operations, objectCheckMax)
	return errors.Join(r.draw(operations), os.WriteFile(filepath.Join(r.dir, "anomalies"), r.anomalies(), 0o644))
}

// tally counts the outcomes, and finds the longest time in which no write was acknowledged.
func (r *result) tally(operations []history.Operation, j history.Journal, from, until time.Duration) {
	r.outcomes = map[history.Outcome]int{}
	moments := []time.Duration{from, until}
	count := func(s history.Span, write bool) {
		r.outcomes[s.Outcome]++
		if write && s.Outcome == history.Acknowledged && s.Return < until {
			moments = append(moments, s.Return)
		}
	}
	for _, o := range operations {
		count(o.Span, o.Action.Writes())
	}
	for _, w := range j.Writes {
		count(w.Span, true)
		if w.Outcome == history.Acknowledged {
			r.tracked++
		}
	}
	for _, l := range j.Lookups {
		count(l.Span, false)
	}
	r.outage = history.LongestGap(moments)
}

// draw writes HTML diagrams of the histories of the first objects that did not pass. If all passed, it draws one of
// them.
func (r *result) draw(operations []history.Operation) error {
	objects := slices.Concat(r.verdict.Illegal, r.verdict.Undecided)
	if len(objects) == 0 && len(operations) > 0 {
		objects = []string{objectName(kinds[0], r.outage.Until)}
	}
	for _, object := range objects[:min(len(objects), picturesMax)] {
		var page bytes.Buffer
		if err := history.Draw(&page, operations, object, objectCheckMax); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(r.dir, object+".html"), page.Bytes(), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// anomalies lists every finding, with times in seconds since the start of the run, as in the timeline.
func (r *result) anomalies() []byte {
	var b bytes.Buffer
	list := func(what string, s history.Span, n int64) {
		fmt.Fprintf(&b, "%s: number %d, client %d, from %.3f s to %.3f s\n", what, n, s.Client, s.Call.Seconds(),
			s.Return.Seconds())
	}
	for _, w := range r.findings.Lost {
		list("lost write", w.Span, w.Number)
	}
	for _, w := range r.findings.Twice {
		list("executed twice", w.Span, w.Number)
	}
	for _, w := range r.findings.Repeated {
		list("executed twice under a fault that loses replies (no violation)", w.Span, w.Number)
	}
	for _, l := range r.findings.Stale {
		list("stale read", l.Span, l.Number)
	}
	for _, l := range r.findings.Undone {
		list("undone read", l.Span, l.Number)
	}
	for _, n := range r.findings.Phantoms {
		fmt.Fprintf(&b, "refused write that took effect: number %d\n", n)
	}
	for _, object := range r.verdict.Illegal {
		fmt.Fprintf(&b, "not linearizable: %s\n", object)
	}
	for _, object := range r.verdict.Undecided {
		fmt.Fprintf(&b, "undecided, the check ran out of time: %s\n", object)
	}
	for _, finding := range r.slots.found() {
		fmt.Fprintln(&b, finding)
	}
	for _, o := range r.fronts {
		if !o.Flawless() {
			fmt.Fprintf(&b, "behind a front port in fault %s (violation: %t): %s has %d lost, %d doubled, errors %q\n",
				o.fault, o.isViolation(), o.Client, o.Lost, o.Doubled, slices.Compact(slices.Clone(o.Errors)))
		}
	}
	return b.Bytes()
}

// word returns the verdict as one word. Every word but "pass" means failure.
func (r *result) word() string {
	f := r.findings
	switch {
	case len(f.Lost)+len(f.Twice)+len(f.Stale)+len(f.Undone)+len(f.Phantoms)+len(r.verdict.Illegal) > 0,
		len(r.slots.found()) > 0, slices.ContainsFunc(r.fronts, frontOutcome.isViolation):
		return "VIOLATION"
	case r.trouble != nil:
		return "INCOMPLETE"
	case len(r.verdict.Undecided) > 0:
		return "UNDECIDED"
	}
	return "pass"
}

func (r *result) failure() error {
	if r.word() == "pass" {
		return nil
	}
	return errors.Join(fmt.Errorf("%s: %s; the evidence is in %s", r.title, r.word(), r.dir), r.trouble)
}

// rows returns the label and value of each row in the result's column of the summary table.
func (r *result) rows() [][2]string {
	audit := func(n int) string {
		if !r.audited {
			return "not checked"
		}
		return fmt.Sprint(n)
	}
	rows := [][2]string{
		{"", r.title},
		{"faults", fmt.Sprint(r.faults)},
		{"operations acknowledged", fmt.Sprint(r.outcomes[history.Acknowledged])},
		{"operations refused or not sent", fmt.Sprint(r.outcomes[history.Refused])},
		{"operations of unknown outcome", fmt.Sprint(r.outcomes[history.Unknown])},
		{"of these, writes that a client repeated", fmt.Sprint(r.repeated)},
		{"acknowledged writes lost", fmt.Sprintf("%s of %d tracked", audit(len(r.findings.Lost)), r.tracked)},
		{"refused writes that took effect", audit(len(r.findings.Phantoms))},
		{"writes executed twice, no reply lost", audit(len(r.findings.Twice))},
		{"writes executed twice under other faults", audit(len(r.findings.Repeated))},
		{"calls through a front port", r.frontSummary()},
		{"stale reads", audit(len(r.findings.Stale))},
		{"undone reads", audit(len(r.findings.Undone))},
		{"histories linearizable", fmt.Sprint(r.verdict.Linearizable)},
		{"histories not linearizable", fmt.Sprint(len(r.verdict.Illegal))},
		{"histories undecided in time", fmt.Sprint(len(r.verdict.Undecided))},
		{"longest time without a writable primary", fmt.Sprintf("%.1f s, until %.0f s", r.outage.Length().Seconds(),
			r.outage.Until.Seconds())},
	}
	if r.slots != nil {
		rows = append(rows, [2]string{"moves completed", fmt.Sprintf("%d of %d begun", r.slots.completed, r.slots.begun)},
			[2]string{"misplaced slots and keys", fmt.Sprint(len(r.slots.findings))})
	}
	if r.title == pair {
		rows = append(rows, [2]string{"tracked writes that no disk kept", fmt.Sprint(r.wiped)},
			[2]string{"histories not checked for that", fmt.Sprint(r.unchecked)},
			[2]string{"times that FORCE was needed", fmt.Sprint(r.forced)})
	}
	return append(rows, [2]string{"verdict", r.word()})
}

func (r *result) frontSummary() string {
	if len(r.fronts) == 0 {
		return "none"
	}
	var sum traffic.Outcome
	forbidden := 0
	for _, o := range r.fronts {
		sum = traffic.Sum(sum, o.Outcome)
		if o.onlyPause {
			forbidden += len(o.Errors)
		}
	}
	return fmt.Sprintf("%d: %d lost, %d doubled, %d errors (%d against the promise)",
		sum.Calls, sum.Lost, sum.Doubled, len(sum.Errors), forbidden)
}

// table formats the summary table, with a column for each result.
func table(results ...*result) string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 3, ' ', 0)
	for i, row := range results[0].rows() {
		fmt.Fprint(w, "\n", row[0])
		for _, r := range results {
			fmt.Fprint(w, "\t", r.rows()[i][1])
		}
	}
	fmt.Fprintln(w)
	_ = w.Flush() // Writes to a strings.Builder cannot fail.
	return b.String()
}
