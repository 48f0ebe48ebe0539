package main

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"valkey/testenv/lab"
	"valkey/testenv/traffic"
)

// This file holds results to the guide's promises, and to those of other programs. It runs nothing.

// harm is a kind of finding.
type harm string

// A client can suffer the first four, the fleet the next five, and the archive an outage or the last three.
const (
	lost      harm = "lost"
	doubled   harm = "doubled"
	failed    harm = "errors"
	paused    harm = "pause"
	notWhole  harm = "not-whole"
	outage    harm = "outage"
	trace     harm = "trace"
	exit      harm = "exit"
	chain     harm = "chain"
	gap       harm = "gap"
	wrong     harm = "wrong"
	overwrite harm = "overwrite"
)

// These stand in a finding in place of a client.
const (
	theFleet   = "fleet"
	theArchive = "archive"
)

const (
	// expiryLag is how long a healthy server may take to find an expired key, at the default hz.
	expiryLag = 150 * time.Millisecond

	// Ours is clearly worse beyond worseFactor times the other's figure, plus a margin for chance.
	worseFactor = 2
	// A connection that breaks may or may not catch a command, or each worker's job, on its way.
	doubledMargin = 1
	lostMargin    = workerCount
	// hiddenErrors is how many errors in a row the retries of the Sentinel-aware client may have hidden.
	hiddenErrors = 3
)

// outOfMemory matches how Go's runtime ends a program when the system refuses it memory. Valkey ends there too.
var outOfMemory = regexp.MustCompile(`fatal error: .*(out of memory|cannot allocate memory)`)

// finding is one reason for which a cell fails.
type finding struct {
	who    string
	harm   harm
	detail string
}

func (f finding) name() string   { return f.who + "/" + string(f.harm) }
func (f finding) String() string { return f.name() + ": " + f.detail }

// findingNames returns every name that a finding can have.
func findingNames() (names []string) {
	add := func(who string, harms ...harm) {
		for _, h := range harms {
			names = append(names, finding{who: who, harm: h}.name())
		}
	}
	for _, client := range clientNames {
		add(client, lost, doubled, failed, paused)
	}
	add(theFleet, notWhole, outage, trace, exit, chain)
	add(theArchive, outage, gap, wrong, overwrite)
	return names
}

// isFinal reports whether no stall of this machine can explain the finding.
func (f finding) isFinal() bool {
	return slices.Contains([]harm{lost, doubled, trace, exit, gap, wrong, overwrite}, f.harm)
}

func (r result) stalled() bool { return r.Stall > lab.StallMax }

// allowance is the most that a client may suffer.
type allowance struct {
	lost, doubled, errors int
	pause                 time.Duration
}

const unlimited = 1 << 62

// judge knows the recovery time, which is the promised pause, and the margin of a compared one.
type judge struct{ recoveryTime time.Duration }

// broken returns the promises that a result breaks.
func (j judge) broken(c cell, r result) (found []finding) {
	for _, o := range r.Clients {
		found = append(found, j.promised(c, o).exceededBy(o, func(harm) string { return "" })...)
	}
	add := func(h harm, details ...string) {
		for _, detail := range details {
			if detail != "" && (c.fault.name != noMemory || !outOfMemory.MatchString(detail)) {
				found = append(found, finding{theFleet, h, detail})
			}
		}
	}
	add(notWhole, r.NotWhole)
	add(outage, r.Outage)
	add(trace, r.Traces...)
	add(exit, r.Exits...)
	if r.Failovers > 1 {
		add(chain, fmt.Sprint(r.Failovers, " failovers"))
	}
	if r.Restores.Outage != "" {
		found = append(found, finding{theArchive, outage, r.Restores.Outage})
	}
	if len(r.Restores.Refused) > 0 && !r.Restores.AllRestarted {
		found = append(found, finding{theArchive, gap, r.Restores.Refused[0]})
	}
	if len(r.Restores.Overwritten) > 0 {
		found = append(found, finding{theArchive, overwrite, r.Restores.Overwritten[0]})
	}
	if len(r.Restores.Wrong) > 0 {
		found = append(found, finding{theArchive, wrong, r.Restores.Wrong[0]})
	}
	return found
}

func (j judge) promised(c cell, o traffic.Outcome) allowance {
	switch {
	case o.Client == sentinelAware: // Its library repeats commands without telling.
		return allowance{doubled: unlimited, errors: unlimited, pause: unlimited}
	case c.isOnlyAPause() && o.Client == expiries:
		return allowance{pause: j.recoveryTime + expiryLag}
	case c.isOnlyAPause():
		return allowance{pause: j.recoveryTime}
	}
	// Each error leaves one command in doubt. What was on its way to a closed connection is gone, as with stock.
	a := allowance{doubled: len(o.Errors), errors: unlimited, pause: unlimited}
	switch {
	case o.Client == workers:
		a.lost = len(o.Errors)
	case len(o.Errors) > 0 && (o.Client == gateway || o.Client == expiries):
		a.lost = unlimited
	}
	return a
}

// worse returns where a result is clearly worse than the worst of a reference's results.
func (j judge) worse(r result, reference string, theirs []result) (found []finding) {
	for i, o := range r.Clients {
		var worst traffic.Outcome
		for _, other := range theirs {
			worst.Lost = max(worst.Lost, other.Clients[i].Lost)
			worst.Doubled = max(worst.Doubled, other.Clients[i].Doubled)
			worst.Pause = max(worst.Pause, other.Clients[i].Pause)
			worst.Errors = append(worst.Errors, other.Clients[i].Errors...)
		}
		a := allowance{
			lost: worseFactor * worst.Lost, doubled: worseFactor * worst.Doubled,
			pause: worseFactor*worst.Pause + j.recoveryTime,
		}
		if len(worst.Errors) > 0 {
			a.errors = unlimited // Their number says only how quickly a client was refused.
		} else if o.Client == sentinelAware {
			a.errors = hiddenErrors
		}
		if a.errors > 0 {
			a.lost += lostMargin
			a.doubled += doubledMargin
		}
		found = append(found, a.exceededBy(o, func(h harm) string {
			return fmt.Sprintf("; %s has %s", reference, figure(worst, h))
		})...)
	}
	return found
}

func (a allowance) exceededBy(o traffic.Outcome, remark func(harm) string) (found []finding) {
	add := func(h harm, exceeded bool) {
		if exceeded {
			found = append(found, finding{o.Client, h, figure(o, h) + remark(h)})
		}
	}
	add(lost, o.Lost > a.lost)
	add(doubled, o.Doubled > a.doubled)
	add(failed, len(o.Errors) > a.errors)
	add(paused, o.Pause > a.pause)
	return found
}

// figure describes how much of a harm a client has suffered.
func figure(o traffic.Outcome, h harm) string {
	switch {
	case h == lost:
		return fmt.Sprint(o.Lost)
	case h == doubled:
		return fmt.Sprint(o.Doubled)
	case h == paused:
		return fmt.Sprintf("%.2f s", o.Pause.Seconds())
	case len(o.Errors) == 0:
		return "none"
	default:
		return fmt.Sprintf("%d, first %.80q", len(o.Errors), o.Errors[0])
	}
}
