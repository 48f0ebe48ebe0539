package main

import (
	"fmt"
	"time"

	"valkey/testenv/traffic"
)

// This file holds the roamers and the crowds to docs/reference/front-port-contract.md. Nothing here is compared with
// other programs: a client that the last release has trapped had no errors, and is no better off for that.

const (
	// waitSlack is the time to notice an outage before the wait, and to be served elsewhere after it.
	waitSlack = 5 * time.Second

	// linksMax is a tenth of the idle crowd, so that links cannot keep in step with sessions.
	linksMax = idleCrowdSize / 10
	// The cost after a fault may be costFactor times that before it, plus coresMargin, since other fleets share the CPU.
	costFactor  = 1.5
	coresMargin = 0.03
)

// breaches returns the clauses that a result breaks.
func (j judge) breaches(c cell, r result) (found []finding) {
	for _, o := range r.Roamers {
		found = append(found, j.promisedToRoamer(c, o).exceededBy(o, func(harm) string { return "" })...)
		if c.fault.strandsRoamers && o.Pause > j.wait+waitSlack {
			found = append(found, finding{o.Client, trapped, int64(o.Pause), figure(o, paused)})
		}
		if o.Late > 0 {
			found = append(found, finding{o.Client, late, int64(o.Late), "a write that was given up has replaced a newer one"})
		}
	}
	return append(found, crowdFindings(r.Crowd)...)
}

func (j judge) promisedToRoamer(c cell, o traffic.Outcome) allowance {
	if !c.fault.strandsRoamers {
		return j.promised(c, o)
	}
	// Each closed connection leaves one command in doubt, and takes with it what was on its way.
	closed := len(o.Errors)
	a := allowance{errors: unlimited, pause: unlimited}
	switch o.Client {
	case roamingCounter:
		a.doubled = closed
	case roamingWorker:
		a.lost = closed
	case roamingSubscriber:
		a.lost = closed * (int(o.Pause/slowPace) + 1)
	}
	return a
}

func crowdFindings(r crowdResult) (found []finding) {
	if r.Closed != "" {
		found = append(found, finding{theCrowd, failed, 1, r.Closed})
	}
	if r.Refused != "" {
		detail := fmt.Sprintf("until %.2f s after the fault; %s", r.Moved.Seconds(), r.Refused)
		found = append(found, finding{theCrowd, refused, int64(r.Moved), detail})
	}
	if r.LinksMax > linksMax {
		detail := fmt.Sprintf("%d, and %d before the fault", r.LinksMax, r.Before.Links)
		found = append(found, finding{theCrowd, links, int64(r.LinksMax), detail})
	}
	if r.After.Cores > costFactor*r.Before.Cores+coresMargin {
		detail := fmt.Sprintf("%v, and %v before the fault", r.After, r.Before)
		found = append(found, finding{theCrowd, costlier, int64(100 * r.After.Cores), detail})
	}
	return found
}
