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

// [possibleFindings] says who can suffer which.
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
	wrongOne  harm = "wrong-server"
	gap       harm = "gap"
	wrong     harm = "wrong"
	overwrite harm = "overwrite"
	collector harm = "collector-crash"
	trapped   harm = "trapped"
	late      harm = "late"
	refused   harm = "refused"
	links     harm = "links"
	costlier  harm = "cost"
)

// isTime reports whether the harm's amount is a duration.
func (h harm) isTime() bool { return h == paused || h == trapped || h == refused }

// These stand in a finding in place of a client.
const (
	theFleet   = "fleet"
	theArchive = "archive"
	theCrowd   = "crowd"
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
	who  string
	harm harm
	// amount is a count, a [time.Duration], or for a cost the hundredths of a core.
	amount int64
	detail string
}

func (f finding) name() string   { return f.who + "/" + string(f.harm) }
func (f finding) String() string { return f.name() + ": " + f.detail }

// possibleFindings returns a finding of every name.
func possibleFindings() (all []finding) {
	add := func(who string, harms ...harm) {
		for _, h := range harms {
			all = append(all, finding{who: who, harm: h})
		}
	}
	for _, client := range slices.Concat(clientNames, shardClientNames()) {
		add(client, lost, doubled, failed, paused)
	}
	for _, client := range roamerNames {
		add(client, lost, doubled, failed, paused, trapped)
	}
	add(roamingWriter, late)
	add(theCrowd, failed, refused, links, costlier)
	add(theFleet, notWhole, outage, trace, collector, exit, chain, wrongOne)
	add(theArchive, outage, gap, wrong, overwrite)
	return all
}

// isFinal reports whether no stall of this machine can explain the finding.
func (f finding) isFinal() bool {
	return slices.Contains([]harm{lost, doubled, late, links, trace, collector, exit, gap, wrong, overwrite}, f.harm)
}

func (r result) stalled() bool { return r.Stall > lab.StallMax }

// allowance is the most that a client may suffer.
type allowance struct {
	lost, doubled, errors int
	pause                 time.Duration
}

const unlimited = 1 << 62

type judge struct {
	// recoveryTime is the promised pause, and the margin of a compared one.
	recoveryTime time.Duration
	// wait is how long a front port without a primary may hold a client of another machine.
	wait time.Duration
}

// broken returns the promises that a result breaks.
func (j judge) broken(c cell, r result) (found []finding) {
	for _, o := range r.Clients {
		found = merge(found, j.promised(c, o).exceededBy(o, func(harm) string { return "" }))
	}
	found = append(found, j.breaches(c, r)...)
	add := func(who string, h harm, details ...string) {
		if len(details) > 0 && details[0] != "" {
			found = append(found, finding{who, h, int64(len(details)), details[0]})
		}
	}
	traces, collectorCrashes := sortTraces(c, r.Traces)
	add(theFleet, notWhole, r.NotWhole)
	add(theFleet, outage, r.Outage)
	add(theFleet, trace, traces...)
	add(theFleet, collector, collectorCrashes...)
	add(theFleet, exit, r.Exits...)
	if r.Failovers > max(c.failoversMax(), crashedServers(r.Traces)) {
		found = append(found, finding{theFleet, chain, int64(r.Failovers), fmt.Sprint(r.Failovers, " failovers")})
	}
	if c.blamesOneServer() && len(r.Alone) > 0 {
		add(theFleet, wrongOne, r.Alone[0]+" was struck, and became the only member")
	}
	add(theArchive, outage, r.Restores.Outage)
	if !r.Restores.AllRestarted {
		add(theArchive, gap, r.Restores.Refused...)
	}
	add(theArchive, overwrite, r.Restores.Overwritten...)
	add(theArchive, wrong, r.Restores.Wrong...)
	return found
}

// sortTraces sets the collector's crashes apart, and drops the ends that a refusal of memory explains.
func sortTraces(c cell, all []string) (traces, collectorCrashes []string) {
	for _, text := range all {
		switch {
		case isCollectorCrash(text):
			collectorCrashes = append(collectorCrashes, text)
		case c.fault.name != noMemory || !outOfMemory.MatchString(text):
			traces = append(traces, text)
		}
	}
	return traces, collectorCrashes
}

func (j judge) promised(c cell, o traffic.Outcome) allowance {
	switch {
	case c.place.hasShards():
		return j.promisedWithShards(c, o)
	case o.Client == sentinelAware: // Its library repeats commands without telling.
		return allowance{doubled: unlimited, errors: unlimited, pause: unlimited}
	case c.fault.name == slowCall:
		return allowance{pause: c.length + j.recoveryTime}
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
	add := func(h harm, amount, allowed int64) {
		if amount > allowed {
			found = append(found, finding{o.Client, h, amount, figure(o, h) + remark(h)})
		}
	}
	add(lost, int64(o.Lost), int64(a.lost))
	add(doubled, int64(o.Doubled), int64(a.doubled))
	add(failed, int64(len(o.Errors)), int64(a.errors))
	add(paused, int64(o.Pause), int64(a.pause))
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
